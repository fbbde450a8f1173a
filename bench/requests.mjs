// Requests of each kind from many clients at once, over HTTPS from another process. `--against REV`
// measures that build in turns with this one, `--kubeconfig FILE` a control plane of yours. Run by
// bench.mjs; alone: `node bench/requests.mjs [--against REV | --kubeconfig FILE] [--rounds N]`.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { buildsToMeasure } from './support/against.mjs';
import { createAccount, environmentWith, targetOf } from './support/load-target.mjs';
import { median, row } from './support/measures.mjs';
import { withServer } from './support/played-cluster.mjs';

const CLIENTS = 32;
const COUNT = 4000;
/** Requests until it is another's turn. */
const SLICE = 1000;
const WORKS = {
  create: 'creates of 2 KiB pods',
  get: 'gets of them',
  patch: 'patches of them',
  delete: 'deletes of them',
  'create-map': 'creates of 2 KiB ConfigMaps',
  update: 'updates of them',
};
const { values } = parseArgs({
  options: {
    against: { type: 'string' },
    kubeconfig: { type: 'string' },
    rounds: { type: 'string', default: '3' },
  },
});
const directory = mkdtempSync(join(tmpdir(), 'ordinal-requests-'));

const client = fileURLToPath(new URL('support/load-client.mjs', import.meta.url));

/** Seconds that a target takes for some requests of a kind. */
function secondsFor(target, work, first) {
  const env = environmentWith({ ...target, work, first, count: SLICE, clients: CLIENTS });
  const { stdout } = spawnSync(process.execPath, [client], {
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
    encoding: 'utf8',
  });
  return SLICE / JSON.parse(stdout).perSecond;
}

/** In the next object's name: a control plane of yours keeps some, also of other runs. */
let used = Date.now();

/**
 * Requests a second of each kind, for each of the control planes. They take turns after few
 * requests: so what else the machine does concerns all of them.
 */
async function measure(kubeconfigs) {
  const targets = await Promise.all(kubeconfigs.map(targetOf));
  for (const target of targets) await createAccount(target);
  const rates = targets.map(() => ({}));
  for (const work of Object.keys(WORKS)) {
    const seconds = targets.map(() => 0);
    for (let first = 0; first < COUNT; first += SLICE) {
      const turns = [...targets.entries()];
      if ((first / SLICE) % 2 === 1) turns.reverse();
      for (const [index, target] of turns) {
        seconds[index] += secondsFor(target, work, used + first);
      }
    }
    for (const [index, each] of seconds.entries()) rates[index][work] = COUNT / each;
  }
  used += COUNT;
  return rates;
}

/** What the disk and the store allow: writes a second without a server. */
function storeWrites() {
  const program = fileURLToPath(new URL('support/store-writes.mjs', import.meta.url));
  return Number(spawnSync(process.execPath, [program, directory], { encoding: 'utf8' }).stdout);
}

const given = values.kubeconfig ? [values.kubeconfig] : [];

/** New servers for each round: none is warm. */
function round([build, ...others], kubeconfigs = []) {
  if (!build) return measure([...kubeconfigs, ...given]);
  return withServer(build, '', ({ kubeconfig }) => round(others, [...kubeconfigs, kubeconfig]));
}

try {
  const builds = buildsToMeasure();
  const other = builds[1]?.name ?? 'the other control plane';
  const rounds = [];
  for (let count = 0; count < Number(values.rounds); count++) rounds.push(await round(builds));
  for (const [work, title] of Object.entries(WORKS)) {
    const [ours, theirs] = [0, 1].map((index) => median(rounds.map((all) => all[index]?.[work])));
    const ratio = theirs ? `, ${(ours / theirs).toFixed(2)} × as many as ${other}` : '';
    row(`${title}, ${CLIENTS} clients`, `${ours.toFixed(0)}/s${ratio}`);
    if (work === 'create')
      row('such writes of the store alone', `${(storeWrites() / ours).toFixed(1)} × as many`);
  }
} finally {
  rmSync(directory, { recursive: true, force: true });
}
process.exit();
