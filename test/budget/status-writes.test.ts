// How many statuses the controller writes for OrdinalSets, each of which costs an API server twice
// as much as that of a StatefulSet. The steps are those of bench/shared-cluster.mjs, on a virtual
// clock.
import { expect, test } from 'vitest';
import type { AnySet } from '../../src/core/api/ordinal/any-set.ts';
import { pods } from '../../src/core/api/resources.ts';
import { settle } from '../../src/core/client/testing/settle.ts';
import {
  buildSet,
  DEFAULT_OPTIONS,
} from '../../src/statefulset/controller/plan/testing/set-builder.ts';
import { ordinalSetKind } from '../../src/statefulset/controller/set-kind.ts';
import {
  namespace,
  useController,
} from '../../src/statefulset/controller/testing/controller-test-kit.ts';

const kind = ordinalSetKind({ featureGates: new Map(), emulatedVersion: '1.36' });
// The period of `ordinal controller`.
const kit = useController({ ...DEFAULT_OPTIONS, statusPeriodMs: 500 }, kind);

const progressOf = ({ status }: AnySet) => status?.conditions?.[0]?.reason;

const isComplete = (set: AnySet) =>
  set.status?.observedGeneration === set.metadata.generation && progressOf(set) === 'Complete';

/** Makes the new pods ready in rounds of `roundMs`, and returns the bodies of the status writes. */
async function runUntilComplete(roundMs: number): Promise<AnySet[]> {
  const from = kit.api.requests.length;
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  for (let round = 0; round < 10; round++) {
    for (let step = 0; step < 10; step++) {
      await settle();
      kit.clock.advance(roundMs / 10);
    }
    await settle();
    if (kit.api.list(kind.resource, namespace).every(isComplete)) break;
    for (const pod of kit.api
      .list(pods, namespace)
      .filter((candidate) => candidate.status?.phase !== 'Running'))
      await kit.client.resource(pods).updateStatus({ ...pod, status });
  }
  expect(kit.api.list(kind.resource, namespace).every(isComplete)).toBe(true);
  return kit.api.requests
    .slice(from)
    .filter(({ path }) => /ordinalsets\/[^/]+\/status$/.test(path))
    .map(({ body }) => body as unknown as AnySet);
}

async function upUpdateDown(count: number, roundMs: number) {
  const api = kit.client.resource(kind.resource);
  const names = Array.from({ length: count }, (_, index) => `db${index}`);
  const change = async (spec: object) => {
    for (const name of names)
      await api.patch({ namespace, name }, { type: 'merge', body: { spec } });
    return await runUntilComplete(roundMs);
  };
  const { spec } = buildSet({ replicas: 3 });
  const type = { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet' };
  for (const name of names) await api.create({ ...type, metadata: { namespace, name }, spec });
  return {
    up: await runUntilComplete(roundMs),
    update: await change({ template: { metadata: { annotations: { now: 'new' } } } }),
    down: await change({ replicas: 0 }),
  };
}

test.each([
  { server: 'quick', roundMs: 200, budget: 8 },
  { server: 'slow', roundMs: 3200, budget: 10 },
])(
  'SS-549: on a $server server, each of 24 sets of three takes at most $budget status writes',
  async ({ roundMs, budget }) => {
    const writes = Object.values(await upUpdateDown(24, roundMs)).flat();
    expect(writes.length / 24).toBeLessThanOrEqual(budget);
  },
);

test('OS-303, SS-551: a rollout writes one status for each member and then Complete, all without the spec', async () => {
  const { update } = await upUpdateDown(1, 100);
  expect(update.map((set) => `${progressOf(set)} ${set.status?.rollout?.updated}`)).toEqual([
    'Updating 2',
    'Updating 1-2',
    'Updating 0-2',
    'Complete undefined',
  ]);
  expect(update.filter((set) => 'spec' in set)).toEqual([]);
});

test('OS-326: the record of each step is stored before its pod is deleted', async () => {
  const recorded: unknown[] = [];
  kit.api.beforeRequest = ({ method, path }) => {
    const [set] = kit.api.list(kind.resource, namespace);
    if (method === 'DELETE' && path.includes('/pods/') && set?.spec?.replicas === 3)
      recorded.push(set.status?.rollout?.updated);
  };
  await upUpdateDown(1, 100);
  expect(recorded).toEqual(['2', '1-2', '0-2']);
});
