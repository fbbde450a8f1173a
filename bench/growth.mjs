// What a pod costs the control plane beside 100 to 50,000 others, and in a set of 10 to 1,000:
// CPU time of the server, on nodes that are only played. Run by bench.mjs; alone:
// `node bench/growth.mjs [--pods N,N…] [--sizes N,N…] [--rounds N] [--plot FILE]`.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { decode, encode } from 'dns-packet';
import { buildsToMeasure } from './support/against.mjs';
import { drawGrowth } from './support/growth-plot.mjs';
import { cpuSeconds, median, residentMiB, row } from './support/measures.mjs';
import { CONTROLLERS, withControlPlane } from './support/played-cluster.mjs';
import { watch } from './support/played-nodes.mjs';
import { setObject, SETS } from './support/played-sets.mjs';

const { values } = parseArgs({
  options: {
    against: { type: 'string' },
    pods: { type: 'string', default: '100,1000,10000,50000' },
    sizes: { type: 'string', default: '10,100,1000' },
    rounds: { type: 'string', default: '3' },
    plot: { type: 'string' },
  },
});
const numbers = (text) => text.split(',').map(Number);
const PROBE = 200;
const WARM_UP = 2_000;
const QUIET_SECONDS = 5;
/** Pods of a workload that is measured. */
const SIZES = { StatefulSet: 10, Deployment: 100, Job: 100 };
const LOOKUPS = 2_000;
const SETTLE_MS = 500;
/** Pods that are made at a time on the way to the next count. */
const WAVE = 500;
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

const PATHS = {
  Service: '/api/v1/namespaces/default/services',
  StatefulSet: SETS,
  Deployment: '/apis/apps/v1/namespaces/default/deployments',
  Job: '/apis/batch/v1/namespaces/default/jobs',
};

function workload(kind, name, pods) {
  if (kind === 'StatefulSet')
    return setObject(name, { replicas: pods, policy: 'Parallel' }, 'app:1');
  const labels = { app: name };
  const containers = [{ name: 'main', image: 'app:1' }];
  const template = { metadata: { labels }, spec: { containers } };
  const metadata = { name };
  if (kind === 'Deployment') {
    const spec = { replicas: pods, selector: { matchLabels: labels }, template };
    return { apiVersion: 'apps/v1', kind, metadata, spec };
  }
  template.spec.restartPolicy = 'Never';
  const spec = { completions: pods, parallelism: pods, template };
  return { apiVersion: 'batch/v1', kind, metadata, spec };
}

const service = (name) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { clusterIP: 'None', selector: { app: name }, ports: [{ port: 80 }] },
});

/** Follows the pods; `settled` resolves when each workload has so many, up and of that image. */
async function followPods(target) {
  const byApp = new Map();
  let check = () => {};
  await watch(target, '/api/v1/pods', ({ type, object }) => {
    const { labels, uid, deletionTimestamp } = object.metadata;
    const pods = byApp.get(labels.app) ?? new Map();
    byApp.set(labels.app, pods);
    if (type === 'DELETED') pods.delete(uid);
    else {
      const isUp = object.status.phase !== 'Pending' && !deletionTimestamp;
      pods.set(uid, isUp && object.spec.containers[0].image);
    }
    check(labels.app);
  });
  const settled = (apps, count, image) =>
    new Promise((resolve) => {
      const left = new Set(apps);
      check = (app) => {
        const pods = left.has(app) ? (byApp.get(app) ?? new Map()) : undefined;
        if (pods?.size !== count || [...pods.values()].some((each) => each !== image)) return;
        left.delete(app);
        if (left.size === 0) resolve();
      };
      for (const app of apps) check(app);
    });
  return { settled };
}

/** Creates, updates and deletes workloads; returns CPU milliseconds for each of their pods. */
async function probe({ nodes, pid }, pods, { kind, count, size }) {
  const names = Array.from({ length: count }, (_, index) => `probe-${index}`);
  const path = PATHS[kind];
  const send = (request) => Promise.all(names.map((name) => nodes.run(request(name))));
  const phase = async (request, left, image) => {
    const start = cpuSeconds(pid);
    await Promise.all([send(request), pods.settled(names, left, image)]);
    await sleep(SETTLE_MS); // the last counts of the status
    return ((cpuSeconds(pid) - start) * 1000) / (count * size);
  };
  const services = (request) => (kind === 'StatefulSet' ? send(request) : undefined);
  await services((name) => ({ method: 'POST', path: PATHS.Service, body: service(name) }));
  const taken = {
    create: await phase(
      (name) => ({ method: 'POST', path, body: workload(kind, name, size) }),
      size,
      'app:1',
    ),
  };
  if (kind !== 'Job') {
    const containers = [{ name: 'main', image: 'app:2' }];
    const body = { spec: { template: { spec: { containers } } } };
    const type = 'application/strategic-merge-patch+json';
    const request = (name) => ({ method: 'PATCH', path: `${path}/${name}`, type, body });
    taken.update = await phase(request, size, 'app:2');
  }
  const body = { propagationPolicy: 'Background' };
  taken.delete = await phase((name) => ({ method: 'DELETE', path: `${path}/${name}`, body }), 0);
  await services((name) => ({ method: 'DELETE', path: `${PATHS.Service}/${name}` }));
  return taken;
}

/** Microseconds of CPU for the name of a pod. */
async function lookUp({ dnsPort, pid }, name) {
  const socket = createSocket('udp4');
  const questions = [{ type: 'A', name }];
  const message = encode({ type: 'query', id: 1, flags: 256, questions });
  const start = cpuSeconds(pid);
  for (let sent = 0; sent < LOOKUPS; sent++) {
    socket.send(message, dnsPort, '127.0.0.1');
    const [answer] = await once(socket, 'message');
    if (decode(answer).answers.length === 0) throw new Error(`there is no name ${name}`);
  }
  socket.close();
  return ((cpuSeconds(pid) - start) * 1e6) / LOOKUPS;
}

/** Sets of ten, with a Service each, until there are so many pods. */
async function fill(plane, pods, from, to) {
  for (let first = from; first < to; first += WAVE) {
    const names = [];
    for (let n = first; n < Math.min(first + WAVE, to); n += 10) names.push(`set-${n / 10}`);
    const create = async (kind, name, body) =>
      plane.nodes.run({ method: 'POST', path: PATHS[kind], body });
    const settled = pods.settled(names, 10, 'app:1');
    for (const name of names) {
      await create('Service', name, service(name));
      await create('StatefulSet', name, workload('StatefulSet', name, 10));
    }
    await settled;
  }
}

/** Runs each of several works in every round, in turns: V8 keeps optimizing the code. */
async function medians(works) {
  const rounds = works.map(() => []);
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const [index, work] of works.entries()) rounds[index].push(await work());
  }
  return rounds.map((taken) => {
    const names = Object.keys(taken[0]);
    return Object.fromEntries(
      names.map((name) => [name, median(taken.map((figures) => figures[name]))]),
    );
  });
}

function report(title, figures) {
  const text = Object.entries(figures).map(([name, figure]) => `${name} ${figure.toFixed(2)}`);
  row(title, text.join(', '));
}

/** The cost for a pod of sets that are alone, by their size. */
async function bySize(plane, pods) {
  const sizes = numbers(values.sizes);
  const count = (size) => Math.max(PROBE / size, 1);
  const probes = sizes.map(
    (size) => () => probe(plane, pods, { kind: 'StatefulSet', count: count(size), size }),
  );
  const costs = await medians(probes);
  return sizes.map((size, index) => {
    report(`ms for a pod of sets of ${size}`, costs[index]);
    return { pods: size, ...costs[index] };
  });
}

/** The cost for a pod beside others, by their number. */
async function byNumber(plane, pods) {
  const points = Object.fromEntries(Object.keys(SIZES).map((kind) => [kind, []]));
  let there = 0;
  for (const count of numbers(values.pods)) {
    await fill(plane, pods, there, count);
    there = count;
    for (const [kind, size] of Object.entries(SIZES)) {
      const one = { kind, count: PROBE / size, size };
      const [costs] = await medians([() => probe(plane, pods, one)]);
      report(`ms for a pod of a ${kind}, beside ${count}`, costs);
      points[kind].push({ pods: count, ...costs });
    }
    const before = cpuSeconds(plane.pid);
    await sleep(QUIET_SECONDS * 1000);
    report(`${count} pods`, {
      'ms a second while idle': ((cpuSeconds(plane.pid) - before) * 1000) / QUIET_SECONDS,
      'µs for a name': await lookUp(plane, 'set-1-1.set-1.default.svc.cluster.local'),
      MiB: residentMiB(plane.pid),
    });
  }
  return points;
}

async function measure(plane) {
  // Services have only pods whose node is there.
  const node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node' } };
  await plane.nodes.run({ method: 'POST', path: '/api/v1/nodes', body: node });
  const pods = await followPods(plane.target);
  await probe(plane, pods, { kind: 'StatefulSet', count: WARM_UP / 10, size: 10 });
  const sizes = await bySize(plane, pods);
  const numbersOf = await byNumber(plane, pods);
  return [
    ...Object.entries(numbersOf).map(([kind, points]) => ({
      title: `${kind}, beside others`,
      label: 'other pods',
      points,
    })),
    { title: 'StatefulSet, by its size', label: 'pods of the set', points: sizes },
  ];
}

for (const build of buildsToMeasure()) {
  const diagrams = await withControlPlane(build, CONTROLLERS, measure);
  if (values.plot !== undefined) writeFileSync(values.plot, drawGrowth(diagrams));
}
process.exit();
