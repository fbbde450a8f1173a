import { expect, it } from 'vitest';
import { keyOf, uidOf } from '../../core/api/meta/object.ts';
import { isConflict } from '../../core/api/meta/status-error.ts';
import { pods, statefulSets } from '../../core/api/resources.ts';
import { WriteLog } from '../../core/workload/write-log.ts';
import { applyPlan } from './apply-plan.ts';
import type { Plan } from './plan/snapshot.ts';
import type { TrackedCache } from './set-caches.ts';
import { createSetEvents } from './status/set-events.ts';
import { namespace, useController } from './testing/controller-test-kit.ts';

const kit = useController();

const deletionOf = (name: string, uid: string): Plan => {
  const action = { type: 'delete-pod', name, uid, why: 'update' } as const;
  const task = { ordinal: 0, actions: [action] };
  return {
    stages: [{ step: 'update', order: 'serial', tasks: [task] }],
    status: { replicas: 0 },
    waits: [],
  };
};

async function apply(plan: Plan): Promise<{ writes: WriteLog<TrackedCache>; error: unknown }> {
  const writes = new WriteLog<TrackedCache>();
  const events = createSetEvents({ event() {} }, kit.set());
  const { client, clock } = kit;
  const context = {
    client,
    clock,
    writes,
    events,
    set: kit.set(),
    cachedPod: () => undefined,
    hooks: { async run() {} },
    lostPods: { release: async () => undefined },
  };
  const { error } = await applyPlan(plan, context);
  return { writes, error };
}

const stale = (writes: WriteLog<TrackedCache>, version: string) =>
  writes.staleCache(keyOf(kit.set()), {
    pods: version,
    claims: version,
    sets: version,
    budgets: version,
  });

it('SS-801: after a pod is deleted, the pod cache counts as stale until it has observed the deletion', async () => {
  await kit.create({ replicas: 1 });
  const pod = await kit.client.resource(pods).get({ namespace, name: 'web-0' });
  const before = pod.metadata.resourceVersion ?? '';
  const after = String(Number(before) + 1000);
  const { writes, error } = await apply(deletionOf('web-0', uidOf(pod)));
  expect(error).toBeUndefined();
  expect(stale(writes, String(Number(before) - 1))).toBe('pods');
  expect(stale(writes, after)).toBeUndefined();
});

it('SS-654: a pod that is gone is not waited for', async () => {
  await kit.create({ replicas: 1 });
  const { writes, error } = await apply(deletionOf('web-7', 'gone'));
  expect(error).toBeUndefined();
  expect(stale(writes, '0')).toBeUndefined();
  expect(kit.api.get(statefulSets, { namespace, name: 'web' })).toBeDefined();
});

it('SS-807: a delete that fails with a conflict leaves the pod, and the sync is retried', async () => {
  await kit.create({ replicas: 1 });
  const { writes, error } = await apply(deletionOf('web-0', 'another'));
  expect(isConflict(error)).toBe(true);
  expect(stale(writes, '0')).toBeUndefined();
  expect(kit.podNames()).toEqual(['web-0']);
});
