// `ordinal controller --kinds ordinalset` and kube-controller-manager's StatefulSet controller, in
// turns on a real API server with played nodes. docs/reference/performance.md has the method.
// Usage: K8S_BIN=FOLDER node bench/shared-cluster.mjs [--parts sets,limited,members,foreign]
//          [--sets 100] [--rounds 5] [--foreign 20000] [--peers 20] [--against REV] [--busy]
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { buildsToMeasure } from './support/against.mjs';
import { cpuSeconds, median, row, stop } from './support/measures.mjs';
import { playNodes } from './support/played-nodes.mjs';
import { watchSets } from './support/played-sets.mjs';
import { until } from './support/real-api-server.mjs';
import { applicationPod, databaseSpec } from './support/shared-cluster-pods.mjs';
import { withCluster } from './support/shared-cluster-setup.mjs';
import { setOf } from './support/stateful-set.mjs';

const { values: options } = parseArgs({
  options: {
    parts: { type: 'string', default: 'sets,limited,members,foreign' },
    sets: { type: 'string', default: '100' },
    rounds: { type: 'string', default: '5' },
    peers: { type: 'string', default: '20' },
    against: { type: 'string' },
    busy: { type: 'boolean', default: false },
    foreign: { type: 'string', default: '20000' },
  },
});
if (!process.env.K8S_BIN) {
  console.error('Set K8S_BIN to a folder with etcd, kube-apiserver and kube-controller-manager.');
  process.exit(2);
}

let namespaces = 0;

/** A new namespace with `count` sets. Each step resolves when all sets have reached its spec. */
async function setsOf({ type, api, target }, count) {
  const namespace = `bench-${++namespaces}`;
  await api.call('POST', '/api/v1/namespaces', { metadata: { name: namespace } });
  const path = `/apis/${type.apiVersion}/namespaces/${namespace}/${type.kind.toLowerCase()}s`;
  const watched = await watchSets(target, count, path);
  const names = Array.from({ length: count }, (_, index) => `db${index}`);
  let generation = 0;
  const step = async (nodes, requestFor) => {
    await Promise.all(names.map((name) => nodes.run(requestFor(name))));
    await watched.settled(++generation);
  };
  return {
    create: (nodes, more) =>
      step(nodes, (name) => {
        const set = { ...setOf(name, databaseSpec('db:1'), more), ...type };
        return { method: 'POST', path, body: { ...set, metadata: { name, namespace } } };
      }),
    change: (nodes, spec) =>
      step(nodes, (name) => {
        const merge = 'application/merge-patch+json';
        return { method: 'PATCH', path: `${path}/${name}`, type: merge, body: { spec } };
      }),
    stop: watched.stop,
    async remove() {
      watched.stop();
      const collections = [
        path,
        `/api/v1/namespaces/${namespace}/pods`,
        `/apis/apps/v1/namespaces/${namespace}/controllerrevisions`,
      ];
      // A controller may recreate an object until it has seen that its set is gone.
      await until(`the objects in ${namespace} are deleted`, async () => {
        for (const one of collections) await api.call('DELETE', one, { gracePeriodSeconds: 0 });
        const lists = await Promise.all(collections.map((one) => api.call('GET', one)));
        return lists.every(({ items }) => items.length === 0);
      });
    },
  };
}

function peakMiB({ pid }) {
  return Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) / 1024;
}

/** Runs `work` once the controller has filled its caches. Throws if the controller exits. */
async function withController(controller, work) {
  const running = controller.start();
  const exited = once(running.child, 'exit').then(() => {
    throw new Error(`the controller of ${controller.name} has exited`);
  });
  const whenWorking = async () => {
    const first = await setsOf(controller, 1);
    const direct = { run: ({ method, path, body }) => controller.api.call(method, path, body) };
    await first.create(direct, { replicas: 0 });
    await first.remove();
    return await work(running.child);
  };
  const result = await Promise.race([whenWorking(), exited]);
  await stop(running);
  return result;
}

/** The requests of all clients so far, and those that wrote the status of a set. */
async function requestCounts(api) {
  const lines = (await api.call('GET', '/metrics')).match(/^apiserver_request_total\{.*/gm);
  const sum = (some) => some.reduce((total, line) => total + Number(line.split(' ').at(-1)), 0);
  const ofStatus = lines.filter((line) => /resource="\w+sets".*subresource="status"/.test(line));
  return { requests: sum(lines), statusWrites: sum(ofStatus) };
}

/** The share of a core below which a process counts as idle, and for how long it must be. */
const IDLE = { share: 0.1, seconds: 0.5 };

/** Waits until no work of an earlier run is left, because this run would pay for it. */
function untilIdle(pids) {
  const used = () => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  return until('the API server and the controller are idle', async () => {
    const before = used();
    await sleep(IDLE.seconds * 1000);
    return used() - before < IDLE.share * IDLE.seconds;
  });
}

/** Occupies each core until this process exits, and returns a function that ends that. */
function startBusyLoops() {
  const loops = Array.from({ length: availableParallelism() }, () =>
    spawn(process.execPath, ['-e', 'for (;;);'], { stdio: 'ignore' }),
  );
  const end = () => loops.forEach((loop) => loop.kill('SIGKILL'));
  process.on('exit', end);
  return () => (process.off('exit', end), end());
}

function upUpdateDown(controller) {
  const { api, target } = controller;
  return withController(controller, async ({ pid }) => {
    const sets = await setsOf(controller, Number(options.sets));
    const nodes = await playNodes(target);
    const read = () => ({
      seconds: performance.now() / 1000,
      ownCpu: cpuSeconds(pid),
      serverCpu: cpuSeconds(api.pid),
    });
    const counts = await requestCounts(api);
    await untilIdle([api.pid, pid]);
    const endLoops = options.busy ? startBusyLoops() : () => {};
    const before = { ...counts, ...read() };
    await sets.create(nodes, { replicas: 3 });
    await sets.change(nodes, { template: { spec: databaseSpec('db:2') } });
    await sets.change(nodes, { replicas: 0 });
    const after = { ...read(), ...(await requestCounts(api)) };
    endLoops();
    nodes.stop();
    await sets.remove();
    return Object.fromEntries(Object.keys(after).map((key) => [key, after[key] - before[key]]));
  });
}

function reportSets({ name }, rounds) {
  const of = (key) => median(rounds.map((round) => round[key]));
  const all = rounds.map(({ seconds }) => seconds.toFixed(1)).join(', ');
  const perSet = (key) => (of(key) / Number(options.sets)).toFixed(2);
  row(`${options.sets} sets of 3: ${name}`, `${of('seconds').toFixed(1)} s (rounds: ${all})`);
  row(
    '  requests of all clients for a set; its status writes',
    `${perSet('requests')}; ${perSet('statusWrites')}`,
  );
  row(
    '  CPU of the controller; of the API server',
    `${of('ownCpu').toFixed(1)} s; ${of('serverCpu').toFixed(1)} s`,
  );
}

async function compareSets({ ordinal, ordinalOf, peerWithWorkers }) {
  const ours = [ordinal, ...buildsToMeasure().slice(1).map(ordinalOf)];
  const peers = options.peers === 'none' ? [] : options.peers.split(',').map(peerWithWorkers);
  const turns = [...ours, ...peers];
  const results = new Map(turns.map((controller) => [controller, []]));
  for (let round = 0; round < Number(options.rounds); round++) {
    for (const controller of turns) results.get(controller).push(await upUpdateDown(controller));
    // Each controller is first in turn.
    turns.push(turns.shift());
  }
  for (const [controller, rounds] of results) reportSets(controller, rounds);
  row('Node.js', process.versions.node);
  for (const [one, peer] of ours.flatMap((own) => peers.map((other) => [own, other]))) {
    const ratios = ['seconds', 'ownCpu', 'serverCpu'].map((key) => {
      const ofRounds = results.get(one).map((own, at) => own[key] / results.get(peer)[at][key]);
      return `${median(ofRounds).toFixed(2)} ×`;
    });
    row(`${one.name}, relative to ${peer.name}`, '');
    row('  time; CPU of the controller; of the API server', ratios.join('; '));
  }
}

/** The controller exits if it loses its Lease, so a result means that one leader did it all. */
async function measureMembers() {
  for (const [count, replicas] of [
    [10, 100],
    [1000, 1],
    [20, 100],
  ]) {
    await withCluster(({ ordinal }) =>
      withController(ordinal, async (child) => {
        const sets = await setsOf(ordinal, count);
        const nodes = await playNodes(ordinal.target);
        const startMs = performance.now();
        await sets.create(nodes, { replicas, podManagementPolicy: 'Parallel', storage: '1Gi' });
        const seconds = (performance.now() - startMs) / 1000;
        const running = await ordinal.api.call(
          'GET',
          '/api/v1/pods?fieldSelector=status.phase=Running',
        );
        assert.equal(running.items.length, count * replicas);
        row(
          `${count} Parallel sets of ${replicas} under one leader`,
          `ready in ${seconds.toFixed(0)} s, peak memory ${peakMiB(child).toFixed(0)} MiB`,
        );
        nodes.stop();
        sets.stop();
      }),
    );
  }
}

/** Time for a start's last allocations, after the first set has been reconciled. */
const SETTLE_MS = 2000;
const CREATORS = 8;

async function compareMemory({ ordinal, peerWithWorkers }) {
  const peer = peerWithWorkers(5);
  const { api } = ordinal;
  const peakOf = (controller) =>
    withController(controller, (child) => sleep(SETTLE_MS).then(() => peakMiB(child)));
  const peaks = async () => [await peakOf(ordinal), await peakOf(peer)];
  const empty = await peaks();
  await api.call('POST', '/api/v1/namespaces', { metadata: { name: 'others' } });
  const path = '/api/v1/namespaces/others/pods';
  let created = 0;
  const create = async () => {
    while (created < Number(options.foreign))
      await api.call('POST', path, applicationPod(created++));
  };
  await Promise.all(Array.from({ length: CREATORS }, create));
  const bytes = JSON.stringify(await api.call('GET', `${path}/app-0`)).length;
  const beside = await peaks();
  for (const [index, name] of ['Ordinal', 'Kubernetes'].entries()) {
    const few = empty[index];
    const many = beside[index];
    row(
      `peak memory beside ${created} pods of ${(bytes / 1000).toFixed(1)} KB: ${name}`,
      `${many.toFixed(0)} MiB, ${(many / few).toFixed(2)} × the ${few.toFixed(0)} MiB without them`,
    );
  }
}

// Exit handlers stop the servers, and a signal alone would not run them.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

const PARTS = {
  sets: () => withCluster(compareSets),
  limited: () =>
    withCluster(async ({ limitedPeer }) =>
      reportSets(limitedPeer, [await upUpdateDown(limitedPeer)]),
    ),
  members: measureMembers,
  foreign: () => withCluster(compareMemory),
};
for (const name of options.parts.split(',')) {
  if (!Object.hasOwn(PARTS, name)) throw new Error(`--parts takes ${Object.keys(PARTS).join()}`);
  await PARTS[name]();
}
process.exit();
