// What a developer waits for: the start of a cluster from nothing, the start and end of pods that
// do little; and what the cluster takes when nobody asks for anything. `--against REV` runs that
// build in turns with this one. Run by bench.mjs; alone: `node bench/start.mjs [--against REV]`,
// with `--rounds N`. `--only-start` measures the start of the cluster and nothing else.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import {
  createClient,
  createHttpTransport,
  loadKubeconfig,
  openCluster,
  pods,
  silentLogger,
  statefulSets,
  systemClock,
} from '../dist/index.js';
import { buildsToMeasure, comparison } from './support/against.mjs';
import { cpuSeconds, median, residentMiB, row } from './support/measures.mjs';
import { bareShells, smallSet } from './support/small-pods.mjs';

const PODS = 60;
const IDLE_PODS = 100;
const IDLE_SECONDS = 20;
const { values } = parseArgs({
  options: {
    against: { type: 'string' },
    rounds: { type: 'string', default: '5' },
    'only-start': { type: 'boolean' },
  },
});
const builds = buildsToMeasure();
const seconds = (count) => new Promise((resolve) => setTimeout(resolve, count * 1000));

function millisecondsOf(command, words) {
  const startMs = performance.now();
  const { stdout } = spawnSync(command, words, { encoding: 'utf8' });
  return { elapsedMs: performance.now() - startMs, stdout };
}

/** Calls `use` with a new cluster: how long its start took, and what `up` said. */
async function withCluster({ command }, use) {
  const data = mkdtempSync(join(tmpdir(), 'ordinal-bench-'));
  const place = ['--data-dir', data];
  try {
    const words = ['up', ...place, '--port', '0', '--detach', '--output', 'json'];
    const { elapsedMs, stdout } = millisecondsOf(process.execPath, [command, ...words]);
    return await use({ elapsedMs, ...JSON.parse(stdout) });
  } finally {
    spawnSync(process.execPath, [command, 'down', ...place, '--wipe']);
    rmSync(data, { recursive: true, force: true });
  }
}

/** Milliseconds from the command to its end, to the first answer, and to a first ready pod. */
async function firstTimes({ elapsedMs, kubeconfig }) {
  const startMs = performance.now() - elapsedMs;
  const { client } = openCluster({ kubeconfig });
  const sets = client.resource(statefulSets);
  await sets.list({ namespace: 'default' });
  const answeredMs = performance.now() - startMs;
  const { metadata } = await sets.create(smallSet(1));
  while ((await sets.get(metadata)).status?.readyReplicas !== 1) await seconds(0.01);
  return [elapsedMs, answeredMs, performance.now() - startMs];
}

async function start() {
  const bare = [];
  const times = builds.map(() => []);
  // The first round fills the caches of compiled code.
  for (let round = -1; round < Number(values.rounds); round++) {
    for (const [index, build] of builds.entries()) {
      const taken = await withCluster(build, firstTimes);
      if (round >= 0) times[index].push(taken);
    }
    bare.push(millisecondsOf(process.execPath, ['-e', '0']).elapsedMs);
  }
  const names = ['ordinal up --detach, from nothing', '  and a first request', '  and a first pod'];
  for (const [step, name] of names.entries()) {
    const [ours, theirs] = times.map((rounds) => median(rounds.map((each) => each[step])));
    const ratio = `${(ours / median(bare)).toFixed(1)} × a bare Node.js start`;
    const share = theirs ? `, ${(ours / theirs).toFixed(2)} × the time of ${builds[1].name}` : '';
    row(name, `${ours.toFixed(0)} ms = ${ratio}${share}`);
  }
}

async function idle() {
  await withCluster(builds[0], async ({ pid }) => {
    await seconds(IDLE_SECONDS);
    const before = cpuSeconds(pid);
    await seconds(IDLE_SECONDS);
    const share = (100 * (cpuSeconds(pid) - before)) / IDLE_SECONDS;
    row('idle, with a node', `${residentMiB(pid).toFixed(0)} MiB, ${share.toFixed(1)} % of a core`);
  });
}

/** Two minutes, in each of which the node brings the volumes of its pods up to date. */
async function idleWithPods() {
  await withCluster(builds[0], async ({ pid, kubeconfig }) => {
    const { client } = openCluster({ kubeconfig });
    const sets = client.resource(statefulSets);
    const { metadata } = await sets.create(smallSet(IDLE_PODS));
    while ((await sets.get(metadata)).status?.readyReplicas !== IDLE_PODS) await seconds(1);
    // Until then the JavaScript engine still gives back memory.
    await seconds(180);
    const before = cpuSeconds(pid);
    await seconds(120);
    const share = (100 * (cpuSeconds(pid) - before)) / 120;
    const text = `${residentMiB(pid).toFixed(0)} MiB, ${share.toFixed(2)} % of a core`;
    row(`idle, with ${IDLE_PODS} pods`, text);
  });
}

/** Milliseconds until so many pods are ready, and until none is left. */
async function podTimes({ kubeconfig }) {
  const transport = { userAgent: 'ordinal-bench', clock: systemClock, logger: silentLogger };
  const client = createClient(
    createHttpTransport({ ...loadKubeconfig({ path: kubeconfig }), ...transport }),
  );
  const names = new Set();
  let check = () => {};
  const isReady = ({ status }) =>
    status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True');
  const stream = await client.resource(pods).watch(
    { namespace: 'default' },
    {
      event({ type, object }) {
        if (type === 'DELETED') names.delete(object.metadata.name);
        else if (isReady(object)) names.add(object.metadata.name);
        check();
      },
      end() {},
    },
  );
  const until = (count) =>
    new Promise((resolve) => {
      check = () => names.size === count && resolve();
      check();
    });
  const startMs = performance.now();
  await client.resource(statefulSets).create(smallSet(PODS));
  await until(PODS);
  const upMs = performance.now();
  await client.resource(statefulSets).delete({ namespace: 'default', name: 'small' });
  await until(0);
  stream.stop();
  return { start: upMs - startMs, end: performance.now() - upMs };
}

async function smallPods() {
  const times = builds.map(() => []);
  for (let round = 0; round < Math.min(3, Number(values.rounds)); round++) {
    for (const [index, build] of builds.entries()) {
      times[index].push(await withCluster(build, podTimes));
    }
  }
  for (const phase of ['start', 'end']) {
    const medians = times.map((rounds) => median(rounds.map((each) => each[phase])));
    const rate = `${((PODS * 1000) / medians[0]).toFixed(0)} a second`;
    row(`${phase} of ${PODS} small pods`, rate + comparison(builds, medians));
  }
  const shells = bareShells();
  if (shells) row('start and end of a shell by `unshare`', `${shells.toFixed(0)} a second`);
}

await start();
if (!values['only-start']) {
  await idle();
  await idleWithPods();
  await smallPods();
}
process.exit();
