// `ordinal backup` and `restore` of a running set with data in eight files, in turns with restic
// on the same files. restic takes no snapshot and starts no pod; it always encrypts.
// Usage: node bench/backup.mjs [--rounds 3] [--mebibytes 512] [--encrypt] [--against REV]
//   [--steps same,line,restore] [--repeats 3]
import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  closeSync,
  mkdirSync,
  openSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { execInPod, loadKubeconfig, namespaces, statefulSets } from '../dist/index.js';
import { buildsToMeasure } from './support/against.mjs';
import { median, row } from './support/measures.mjs';
import { podOf, withServer } from './support/pod-server.mjs';
import { setOf } from './support/stateful-set.mjs';

const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    mebibytes: { type: 'string', default: '512' },
    encrypt: { type: 'boolean' },
    against: { type: 'string' },
    steps: { type: 'string', default: 'same,line,restore' },
    repeats: { type: 'string', default: '3' },
  },
});
const MEBIBYTES = Number(options.mebibytes);
const STEPS = {
  first: 'first backup',
  same: 'backup, nothing changed',
  line: 'backup, one line appended to one file',
  restore: 'restore',
};
const steps = Object.keys(STEPS).filter((step) =>
  ['first', ...options.steps.split(',')].includes(step),
);
/** In each round, of the steps that can be repeated without a new first backup. */
const REPEATS = Number(options.repeats);
/** More than either tool's compression looks back. */
const PATTERN_MEBIBYTES = 16;
/** A backup trusts the change time of a file only if it is a few seconds old, as at night. */
const SETTLE_MS = 3000;
const namespace = 'default';
const name = 'rows';
const builds = buildsToMeasure();

const hasRestic = spawnSync('restic', ['version']).status === 0;
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

await withServer(measure);
process.exit();

async function measure({ client, data }) {
  const source = join(data, 'bench-source');
  writeRows(source);
  await createSet(client, source);
  const tools = [];
  for (const [index, build] of builds.entries())
    tools.push(await ordinalIn(client, data, build, index));
  if (hasRestic) tools.push(resticIn(data, source));
  const times = new Map(
    tools.map((tool) => [tool, { first: [], same: [], line: [], restore: [] }]),
  );
  const turns = steps.flatMap((step) =>
    Array(['same', 'restore'].includes(step) ? REPEATS : 1).fill(step),
  );
  const loads = [];
  for (let round = 0; round < Number(options.rounds); round++) {
    await pause(SETTLE_MS);
    for (const [turn, step] of turns.entries()) {
      if (step === 'first') for (const tool of tools) tool.init?.();
      if (step === 'line') for (const tool of tools) await tool.append();
      // Nobody is always the first.
      for (const tool of (round + turn) % 2 ? tools.toReversed() : tools) {
        // No tool pays for another's dirty pages.
        spawnSync('sync', ['-f', data]);
        times.get(tool)[step].push(step === 'restore' ? tool.restore() : tool.backup());
        if (step === 'restore') await tool.removeCopy();
        loads.push(loadavg()[0]);
      }
    }
    for (const tool of tools) tool.clear();
  }
  for (const step of steps) report(step, times);
  row('load average meanwhile', `${median(loads).toFixed(1)} on ${availableParallelism()} cores`);
}

/** Each ratio is the median over the pairs of runs, which were next to each other in time. */
function report(step, times) {
  const seconds = (all) => `${(median(all) / 1000).toFixed(2)} s`;
  const [[, ours], ...others] = [...times].map(([tool, all]) => [tool.name, all[step]]);
  const ratios = others.map(([other, theirs]) => {
    const ratio = median(ours.map((ms, index) => ms / theirs[index]));
    return ` = ${ratio.toFixed(2)} × ${other} (${seconds(theirs)})`;
  });
  row(`${STEPS[step]}, ${MEBIBYTES} MiB`, seconds(ours) + ratios.join(''));
}

async function ordinalIn(client, data, { name: title, command }, index) {
  const [target, kubeconfig, key] = [`bench-backups-${index}`, 'kubeconfig', `key-${index}`].map(
    (file) => join(data, file),
  );
  const identity = await generateIdentity();
  writeFileSync(key, identity);
  const recipient = options.encrypt ? ['--recipient', await identityToRecipient(identity)] : [];
  const run = (verb, ...words) =>
    timed(process.execPath, command, verb, target, name, '--kubeconfig', kubeconfig, ...words);
  return {
    name: title,
    backup: () => run('backup', ...recipient),
    restore: () =>
      run('restore', '--new-namespace', 'copy', ...(options.encrypt ? ['--identity', key] : [])),
    async append() {
      if (index > 0) return; // the builds share one volume
      const append = {
        namespace,
        pod: `${name}-0`,
        command: ['sh', '-c', 'echo row >>/data/table-3'],
      };
      const { exitCode } = await execInPod(loadKubeconfig({ path: kubeconfig }), append);
      if (exitCode !== 0) throw new Error(`appending a line: exit code ${exitCode}`);
    },
    clear: () => rmSync(target, { recursive: true }),
    async removeCopy() {
      const api = client.resource(namespaces);
      await api.delete({ name: 'copy' });
      while (await api.get({ name: 'copy' }).catch(() => undefined)) await pause(200);
    },
  };
}

function resticIn(data, source) {
  const folder = join(data, 'bench-restic');
  const common = ['--quiet', '--password-command', 'echo bench', '--repo', join(folder, 'repo')];
  const run = (...words) =>
    timed('restic', ...common, '--cache-dir', join(folder, 'cache'), ...words);
  return {
    name: 'restic',
    init: () => run('init'),
    backup: () => run('backup', source),
    restore: () => run('restore', 'latest', '--target', join(folder, 'restored')),
    append: () => appendFileSync(join(source, 'table-3'), 'row\n'),
    removeCopy: () => rmSync(join(folder, 'restored'), { recursive: true }),
    clear: () => rmSync(folder, { recursive: true }),
  };
}

function timed(program, ...args) {
  const startMs = performance.now();
  // The variable slows the start of Node.js, and most users do not have it.
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: undefined };
  const { status, stderr } = spawnSync(program, args, { env, encoding: 'utf8' });
  if (status !== 0) throw new Error(`${program} ${args.join(' ')}: exit code ${status}\n${stderr}`);
  return performance.now() - startMs;
}

/** As databases have them: a third is left when they are compressed. */
function writeRows(folder) {
  mkdirSync(folder);
  let seed = 7;
  let text = '';
  while (text.length < PATTERN_MEBIBYTES * 2 ** 20) {
    seed = (seed * 48_271) % 2_147_483_647;
    text += `${text.length >> 20}-${text.length % 2 ** 20} customer ${seed} ${(seed % 1_000_003).toString(36)} order ok\n`;
  }
  const pattern = Buffer.from(text);
  for (let file = 0; file < 8; file++) {
    const descriptor = openSync(join(folder, `table-${file}`), 'w');
    for (let part = 0; part < MEBIBYTES / 8; part++) {
      const start = (part % PATTERN_MEBIBYTES) * 2 ** 20;
      const rows = pattern.subarray(start, start + 2 ** 20);
      // Every page is different, so that neither tool finds duplicates.
      for (let at = 0; at < rows.length; at += 8192) rows.write(`page ${file}-${part} `, at);
      writeSync(descriptor, rows);
    }
    closeSync(descriptor);
  }
}

async function createSet(client, source) {
  const { spec } = podOf(name, []);
  spec.restartPolicy = 'Always';
  const [main] = spec.containers;
  // The restored copy finds its data, and writes nothing.
  const fill = '[ -e /data/table-7 ] || { cp /source/* /data && sync -f /data; }';
  main.command = ['sh', '-c', `${fill} && touch /tmp/full && sleep 10000`];
  main.volumeMounts = [
    { name: 'data', mountPath: '/data' },
    { name: 'source', mountPath: '/source', readOnly: true },
  ];
  main.readinessProbe = { exec: { command: ['test', '-e', '/tmp/full'] }, periodSeconds: 1 };
  spec.volumes = [{ name: 'source', hostPath: { path: source } }];
  await client
    .resource(statefulSets)
    .create(setOf(name, spec, { storage: `${Math.max(2 * MEBIBYTES, 1024)}Mi` }));
  for (;;) {
    const { status } = await client.resource(statefulSets).get({ namespace, name });
    if (status?.readyReplicas === 1) return;
    await pause(200);
  }
}
