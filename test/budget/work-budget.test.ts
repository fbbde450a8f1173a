// What a pod of a set may cost, whether the set is small or large: counted, not timed. A change
// that visits all pods at every event fails here, with the functions that grew. The start of a
// cluster has a budget too.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { addressRecord } from '../../src/cluster/net/dns/plan/record.ts';
import { Zone } from '../../src/cluster/net/dns/zone.ts';
import type { StatefulSet } from '../../src/core/api/generated/types.ts';
import type { KubernetesObject } from '../../src/core/api/meta/object.ts';
import { controllerRevisions, events, pods, statefulSets } from '../../src/core/api/resources.ts';
import type { WatchEvent } from '../../src/core/client/transport.ts';
import { useCluster } from '../controllers/control-plane.ts';
import { simulatePods } from '../controllers/simulated-pods.ts';
import { countCalls, type CallCounter, type FunctionCalls } from './function-calls.ts';
import { countStart } from './start-work.ts';

interface Work {
  /** To the API server, by controllers and by the simulated node. */
  readonly requests: number;
  /** Writes that the store has committed. */
  readonly commits: number;
  /** Decisions on the set. */
  readonly plans: number;
  /** Of what is stored, sent and reported, as JSON. */
  readonly kilobytes: number;
  /** Of all functions of the source. */
  readonly calls: number;
}

type Phase = 'up' | 'update' | 'down';

/**
 * For each pod: a quarter more than it takes where every change of the counts of a status is
 * written, as on a slow machine.
 */
const BUDGETS: Readonly<Record<10 | 200, Readonly<Record<Phase, Work>>>> = {
  10: {
    up: { requests: 7, commits: 3.7, plans: 1, kilobytes: 9, calls: 10_500 },
    update: { requests: 17, commits: 8.5, plans: 3.5, kilobytes: 20, calls: 20_000 },
    down: { requests: 6, commits: 3, plans: 1, kilobytes: 9, calls: 4_500 },
  },
  200: {
    up: { requests: 5, commits: 2.5, plans: 0.2, kilobytes: 7, calls: 8_500 },
    update: { requests: 15, commits: 7.5, plans: 2.6, kilobytes: 21, calls: 18_000 },
    down: { requests: 5, commits: 2.5, plans: 0.2, kilobytes: 8, calls: 3_500 },
  },
};

const cluster = useCluster({ controllers: '*' });
simulatePods(cluster);

const WRITTEN = [pods, statefulSets, controllerRevisions, events];
let counter: CallCounter;
let bytes = 0;
/** Looks at each set that is written. */
let onSet: (set: StatefulSet) => void = () => {};

beforeAll(async () => {
  const event = ({ object }: WatchEvent) => {
    bytes += JSON.stringify(object).length;
    if (object['kind'] === 'StatefulSet') onSet(object as unknown as StatefulSet);
  };
  for (const resource of WRITTEN) {
    await cluster.client.resource<KubernetesObject>(resource).watch({}, { event, end() {} });
  }
  counter = await countCalls();
});
afterAll(() => counter.stop());

interface Taken extends Work {
  readonly byFunction: FunctionCalls;
}

function setOf(name: string, replicas: number) {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'app:1' }] } };
  const selector = { matchLabels: labels };
  const spec = { serviceName: name, replicas, selector, template } as const;
  return {
    metadata: { namespace: 'default', name },
    spec: { ...spec, podManagementPolicy: 'Parallel' },
  };
}

/** Brings a set up, updates it and takes it down; returns the work of each for a pod. */
async function takeThrough(name: string, replicas: number): Promise<Record<Phase, Taken>> {
  const { client } = cluster;
  const place = { namespace: 'default', name };
  const change = (spec: object) => () =>
    client.resource(statefulSets).patch(place, { type: 'merge', body: { spec } });
  const measured = async (work: () => Promise<StatefulSet>): Promise<Taken> => {
    const revision = await newestRevision();
    await counter.take();
    bytes = 0;
    await Promise.all([work(), settled(name)]);
    const byFunction = await counter.take();
    const callsOf = (text: string) => (byFunction.get(text) ?? NaN) / replicas;
    return {
      byFunction: new Map([...byFunction].map(([text, calls]) => [text, calls / replicas])),
      requests: callsOf('src/cluster/embedded/in-process-transport.ts request'),
      commits: ((await newestRevision()) - revision) / replicas,
      plans: callsOf('src/statefulset/controller/plan/plan.ts plan'),
      kilobytes: bytes / 1000 / replicas,
      calls: [...byFunction.values()].reduce((sum, calls) => sum + calls, 0) / replicas,
    };
  };
  return {
    up: await measured(() => cluster.create(statefulSets, setOf(name, replicas))),
    update: await measured(change({ template: { metadata: { annotations: { now: 'new' } } } })),
    down: await measured(change({ replicas: 0 })),
  };
}

/** A busy machine adds conflicts and retries, but never takes work away. */
async function leastOfThree(name: string): Promise<Record<Phase, Taken>> {
  const runs: Record<Phase, Taken>[] = [];
  for (const run of [1, 2, 3]) runs.push(await takeThrough(`${name}-${run}`, 10));
  const least = (phase: Phase) =>
    runs.map((run) => run[phase]).reduce((a, b) => (b.requests < a.requests ? b : a));
  return { up: least('up'), update: least('update'), down: least('down') };
}

function settled(name: string): Promise<void> {
  return new Promise((resolve) => {
    onSet = (set) => set.metadata.name === name && isSettled(set) && resolve();
  });
}

async function newestRevision(): Promise<number> {
  const { metadata } = await cluster.client.resource(pods).list({ namespace: 'none' });
  return Number(metadata.resourceVersion);
}

function isSettled({ metadata, spec, status }: StatefulSet): boolean {
  const counts = [status?.replicas, status?.readyReplicas, status?.updatedReplicas];
  return (
    status?.observedGeneration === metadata.generation &&
    counts.every((count = 0) => count === spec?.replicas) &&
    status?.currentRevision === status?.updateRevision
  );
}

/** The functions that are called most in excess of what they were in the small set. */
function grown(large: FunctionCalls, small: FunctionCalls): string {
  return [...large]
    .map(([name, calls]) => ({ name, calls, before: small.get(name) ?? 0 }))
    .toSorted((a, b) => b.calls - b.before - (a.calls - a.before))
    .slice(0, 10)
    .map(({ name, calls, before }) => `${name}: ${before.toFixed(1)} -> ${calls.toFixed(1)}`)
    .join('\n');
}

/** What is over the budget for a set of so many, with what the work for a small set was. */
function excess(
  replicas: 10 | 200,
  taken: Record<Phase, Taken>,
  small: Record<Phase, Taken>,
): string {
  const over: string[] = [];
  for (const phase of ['up', 'update', 'down'] as const) {
    const budget = BUDGETS[replicas][phase];
    const work = taken[phase];
    for (const kind of Object.keys(budget) as (keyof Work)[]) {
      if (work[kind] <= budget[kind]) continue;
      const functions = grown(work.byFunction, small[phase].byFunction);
      const figures = `${work[kind].toFixed(1)} ${kind}, ${budget[kind]} allowed`;
      over.push(`${phase} of ${replicas} pods: ${figures}, for each pod. What grew:\n${functions}`);
    }
  }
  return over.join('\n\n');
}

let small: Record<Phase, Taken>;
beforeAll(async () => {
  await takeThrough('first', 10); // makes what is made once
  small = await leastOfThree('small');
});

test('the work per pod stays within its performance budget, however large the set', async () => {
  expect(excess(10, small, small)).toBe('');
  expect(excess(200, await takeThrough('large', 200), small)).toBe('');
});

test('the work per pod does not grow when 500 other pods exist', async () => {
  await Promise.all([settled('others'), cluster.create(statefulSets, setOf('others', 500))]);
  expect(excess(10, await leastOfThree('beside'), small)).toBe('');
});

test("the work for a pod's DNS name does not grow with the number of pods in its Service", async () => {
  const service = 'web.default.svc.cluster.local';
  const zone = new Zone('cluster.local');
  const records = (slice: number, size: number) =>
    Array.from({ length: size }, (_, index) => addressRecord(service, `10.1.${slice}.${index}`));
  const changeOne = async () => {
    await counter.take();
    zone.replace('slice 0', records(0, 99));
    zone.replace('slice 0', records(0, 100));
    return [...(await counter.take()).values()].reduce((sum, calls) => sum + calls, 0);
  };
  zone.replace('slice 0', records(0, 100));
  const alone = await changeOne();
  for (let slice = 1; slice <= 10; slice++) zone.replace(`slice ${slice}`, records(slice, 100));
  expect(zone.lookup(service, 'A')).toHaveProperty('records.length', 1100);
  expect(await changeOne()).toBeLessThan(alone * 1.2);
});

/** About a tenth more than they take. To stay within it, load what is new on first use. */
const START_BUDGETS = {
  launcher: { functions: 500, calls: 4_900 },
  server: { functions: 3_480, calls: 255_600, requests: 122 },
};

test.skipIf(process.platform !== 'linux')(
  'the start of a cluster stays within its performance budget',
  async () => {
    const taken = await countStart();
    for (const program of ['launcher', 'server'] as const) {
      const work = taken[program];
      for (const [kind, allowed] of Object.entries(START_BUDGETS[program])) {
        const count = work[kind as keyof typeof START_BUDGETS.server];
        const what = `${kind} of ${program}; most calls went to ${work.busiest}`;
        expect(count, what).toBeLessThanOrEqual(allowed);
        // Either the counting is broken, or the budget should be lowered.
        expect(count, what).toBeGreaterThan(allowed / 2);
      }
    }
  },
);
