// Sets that come up, are updated and go, on nodes that are only played: with the engine inside the
// control plane, and alone against another one. `--against REV` runs that build in turns with this
// one. Run by bench.mjs; alone: `node bench/sets.mjs [--against REV] [--rounds N] [PART …]`.
// The part `controller` can also have in turns another StatefulSet controller, a program that takes
// `--kubeconfig FILE` and prints a line when it is ready (`--engine 'PROGRAM ARGUMENT …'`), on a
// control plane of yours without nodes and without such a controller (`--kubeconfig FILE`).
import { basename } from 'node:path';
import { parseArgs } from 'node:util';
import { buildsToMeasure, comparison } from './support/against.mjs';
import { cpuSeconds, median, row, stop } from './support/measures.mjs';
import {
  CONTROLLERS,
  NODE,
  start,
  withControlPlane,
  withNodes,
} from './support/played-cluster.mjs';
import { setObject, SETS, watchSets } from './support/played-sets.mjs';

const CASES = {
  many: { sets: 100, replicas: 10, policy: 'OrderedReady' },
  large: { sets: 1, replicas: 500, policy: 'Parallel' },
};

/** Seconds, and CPU seconds of the process, for: all up, all updated, all down. */
async function run({ target, nodes }, pid, one) {
  const sets = await watchSets(target, one.sets);
  const names = Array.from({ length: one.sets }, (_, index) => `set-${index}`);
  const phase = async (generation, request) => {
    const startMs = performance.now();
    const startSeconds = cpuSeconds(pid);
    const sent = names.map((name) => nodes.run(request(name)));
    await Promise.all([...sent, sets.settled(generation)]);
    const seconds = (performance.now() - startMs) / 1000;
    return { seconds, cpu: cpuSeconds(pid) - startSeconds };
  };
  const change = (spec) => (name) => ({
    method: 'PATCH',
    path: `${SETS}/${name}`,
    type: 'application/merge-patch+json',
    body: { spec },
  });
  const containers = [{ name: 'main', image: 'app:2' }];
  const result = {
    up: await phase(1, (name) => ({
      method: 'POST',
      path: SETS,
      body: setObject(name, one, 'app:1'),
    })),
    'rolling update': await phase(2, change({ template: { spec: { containers } } })),
    down: await phase(3, change({ replicas: 0 })),
  };
  await Promise.all(names.map((name) => nodes.run({ method: 'DELETE', path: `${SETS}/${name}` })));
  sets.stop();
  return result;
}

/** All in one process. */
const embedded = (build, one) =>
  withControlPlane(build, CONTROLLERS, (plane) => run(plane, plane.pid, one));

/** The engine as `ordinal controller`; the control plane is always the same, and not counted. */
const alone = (build, one, [ours]) => {
  const work = async (plane) => {
    const program = build.program ?? [...NODE, build.command, 'controller'];
    const engine = await start(...program, '--kubeconfig', plane.kubeconfig);
    try {
      return await run(plane, engine.child.pid, one);
    } finally {
      await stop(engine);
    }
  };
  const { kubeconfig } = values;
  return kubeconfig
    ? withNodes(kubeconfig, work)
    : withControlPlane(ours, `${CONTROLLERS},-statefulset`, work);
};

async function measure(builds, { title, one, how }) {
  const results = builds.map(() => []);
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const [index, build] of builds.entries()) {
      results[index].push(await how(build, one, builds));
    }
  }
  const pods = one.sets * one.replicas;
  for (const phase of Object.keys(results[0][0])) {
    const of = (field) => results.map((rounds) => median(rounds.map((each) => each[phase][field])));
    const [seconds] = of('seconds');
    const [cpu] = of('cpu');
    const cost = `${((cpu * 1000) / pods).toFixed(1)} ms of CPU a pod`;
    const compared = comparison(builds, of('seconds'));
    const lessCpu = comparison(builds, of('cpu')).replace('as fast as', 'less CPU than');
    row(`${title}: ${phase}`, `${seconds.toFixed(1)} s${compared}, ${cost}${lessCpu}`);
  }
}

const { positionals, values } = parseArgs({
  options: {
    against: { type: 'string' },
    engine: { type: 'string' },
    kubeconfig: { type: 'string' },
    rounds: { type: 'string', default: '3' },
  },
  allowPositionals: true,
});
const builds = buildsToMeasure();
const program = values.engine?.split(' ');
if (program) builds.push({ name: basename(program[0]), program });
const parts = {
  many: { title: '100 sets of 10', one: CASES.many, how: embedded },
  large: { title: 'a set of 500, Parallel', one: CASES.large, how: embedded },
  controller: { title: 'ordinal controller, 100 sets of 10', one: CASES.many, how: alone },
};
for (const [name, part] of Object.entries(parts)) {
  const isAsked = positionals.length === 0 || positionals.includes(name);
  if (isAsked && (name === 'controller' || !program)) await measure(builds, part);
}
process.exit();
