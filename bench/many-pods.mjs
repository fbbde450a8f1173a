// A thousand real pods on ten nodes of this machine: until all are ready, what they take, `kubectl
// get pods`, and `ordinal down`. Run by bench.mjs; alone: `node bench/many-pods.mjs [--pods N]`.
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { openCluster, statefulSets } from '../dist/index.js';
import { buildsToMeasure } from './support/against.mjs';
import { targetOf } from './support/load-target.mjs';
import { cpuSeconds, median, residentMiB, row } from './support/measures.mjs';
import { NODE } from './support/played-cluster.mjs';
import { headersOf, tlsOf } from './support/raw-client.mjs';
import { bareShells, smallSet } from './support/small-pods.mjs';

const NODES = 10;
const { values } = parseArgs({ options: { pods: { type: 'string', default: '1000' } } });
const count = Number(values.pods);
const [{ command }] = buildsToMeasure();
const data = mkdtempSync(join(tmpdir(), 'ordinal-bench-'));

function timed(program, ...words) {
  const startMs = performance.now();
  const { status, stdout } = spawnSync(program, words, { encoding: 'utf8', maxBuffer: 1 << 28 });
  return { ms: performance.now() - startMs, isDone: status === 0, stdout };
}

/** What the kernel takes for namespaces and mounts counts, too. */
const availableMiB = () =>
  Number(/MemAvailable:\s+(\d+)/.exec(readFileSync('/proc/meminfo', 'utf8'))[1]) / 1024;

function kubectl(kubeconfig) {
  const ms = (...words) => {
    const runs = [1, 2, 3, 4, 5].map(() => timed('kubectl', '--kubeconfig', kubeconfig, ...words));
    return runs.every(({ isDone }) => isDone) ? median(runs.map((run) => run.ms)) : undefined;
  };
  const pods = ms('get', 'pods');
  const nothing = ms('get', 'pods', '-n', 'kube-public');
  if (pods === undefined) return;
  const text = `${pods.toFixed(0)} ms = ${(pods / nothing).toFixed(1)} × that of an empty namespace`;
  row('kubectl get pods', text);
}

/** Without what kubectl takes to start, to decode it and to print it. */
async function tableMs(kubeconfig) {
  const { server, ...target } = await targetOf(kubeconfig);
  const headers = { ...headersOf(target), accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' };
  const times = [];
  for (let round = 0; round < 5; round++) {
    const startMs = performance.now();
    const asked = get(`${server}/api/v1/namespaces/default/pods`, { ...tlsOf(target), headers });
    const [reply] = await once(asked, 'response');
    await once(reply.resume(), 'end');
    times.push(performance.now() - startMs);
  }
  return median(times);
}

try {
  const shells = bareShells();
  const beforeMiB = availableMiB();
  const options = ['--data-dir', data, '--port', '0', '--nodes', `${NODES}`, '--output', 'json'];
  const { pid, kubeconfig } = JSON.parse(
    timed(...NODE, command, 'up', '--detach', ...options).stdout,
  );
  const sets = openCluster({ kubeconfig }).client.resource(statefulSets);
  const startMs = performance.now();
  const startSeconds = cpuSeconds(pid);
  const { metadata } = await sets.create(smallSet(count));
  while ((await sets.get(metadata)).status?.readyReplicas !== count) await sleep(250);
  const seconds = (performance.now() - startMs) / 1000;
  const cpu = `${(cpuSeconds(pid) - startSeconds).toFixed(0)} s of the server's CPU time`;
  const bare = shells
    ? ` = ${((seconds * shells) / count).toFixed(1)} × as many shells by \`unshare\``
    : '';
  row(
    `${count} pods on ${NODES} nodes, until all are ready`,
    `${seconds.toFixed(1)} s${bare}, ${cpu}`,
  );
  const server = `${residentMiB(pid).toFixed(0)} MiB of it the server`;
  row(
    'memory of the machine that they take',
    `${(beforeMiB - availableMiB()).toFixed(0)} MiB, ${server}`,
  );
  kubectl(kubeconfig);
  row('the table for it, from the server', `${(await tableMs(kubeconfig)).toFixed(0)} ms`);
} finally {
  const { ms } = timed(process.execPath, command, 'down', '--data-dir', data, '--wipe');
  row('ordinal down --wipe', `${(ms / 1000).toFixed(1)} s`);
  rmSync(data, { recursive: true, force: true });
}
process.exit();
