// Proofs of sections 4, 5 and 13 of the rules that need no server: slots, order, scaling.
import { describe, expect, it } from 'vitest';
import type { Pod, StatefulSet } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { findMembers } from '../find-members.ts';
import {
  actionsOf,
  buildSetWithClaims,
  createdPods,
  planForPods,
  members,
  parallel,
  plannedActionTexts,
} from '../testing/rules-test-kit.ts';
import { buildMember, buildSet, buildSnapshot, type PodCondition } from '../testing/set-builder.ts';

/** What is done to a set of `replicas` whose pods have these states. */
function reaction(
  replicas: number,
  states: readonly PodCondition[],
  spec: Partial<StatefulSet['spec']> = {},
): string[] {
  const set = buildSet({ replicas, ...spec });
  return plannedActionTexts(set, members(set, states));
}

describe('slots', () => {
  it('SS-303, SS-324: OrderedReady stops at the first pod that is not running and ready', () => {
    expect(reaction(4, ['ready', 'unready', 'failed'])).toEqual([]);
    expect(reaction(4, ['ready', 'failed', 'failed'])).toEqual(['delete web-1 (terminal)']);
    expect(reaction(3, ['ready', 'pending'])).toEqual([]);
    expect(reaction(1, ['pending', 'ready', 'ready'])).toEqual([]);
    const set = buildSet({ replicas: 2 });
    expect(plannedActionTexts(set, members(set, ['pending', 'ready'], 'web-old'))).toEqual([]);
  });

  it('SS-304: Parallel handles all pods in one slow-start stage, and none blocks the others', () => {
    const set = buildSet({ ...parallel, replicas: 4 });
    const { stages } = planForPods(set, members(set, ['pending', 'failed', 'terminating']));
    expect(stages.map(({ step, order }) => [step, order])).toEqual([['replicas', 'slow-start']]);
    expect(reaction(4, ['pending', 'failed', 'terminating'], parallel)).toEqual([
      'delete web-1 (terminal)',
      'create web-3',
    ]);
  });

  it("SS-305: minReadySeconds is measured against the time in the planner's input, not the system clock", () => {
    const set = buildSet({ replicas: 2, minReadySeconds: 30 });
    const pods = members(set, [{ readySeconds: 29 }]);
    const { nowMs } = buildSnapshot(set, pods);
    expect(plannedActionTexts(set, pods, { nowMs: nowMs + 999 })).toEqual([]);
    expect(plannedActionTexts(set, pods, { nowMs: nowMs + 1000 })).toEqual(['create web-1']);
    expect(planForPods(set, pods, { nowMs: nowMs + 999 }).status.availableReplicas).toBe(0);
    expect(planForPods(set, pods, { nowMs: nowMs + 1000 }).status.availableReplicas).toBe(1);
  });

  it('SS-306: a failed pod that is already terminating is not deleted again', () => {
    const set = buildSet({ replicas: 2 });
    const [pod] = members(set, ['failed']) as [Pod];
    pod.metadata.deletionTimestamp = '2026-01-01T00:00:00Z';
    expect(plannedActionTexts(set, [pod])).toEqual([]);
  });

  it('SS-310, SS-339: OrderedReady waits for a terminating pod without a time limit', () => {
    const set = buildSet({ replicas: 2 });
    const [pod] = members(set, ['terminating']) as [Pod];
    pod.metadata.deletionTimestamp = '2025-01-01T00:00:00Z';
    pod.metadata.finalizers = ['example.com/hold'];
    expect(plannedActionTexts(set, [pod])).toEqual([]);
    const shrinking = buildSet({ replicas: 0 });
    const above = buildMember(shrinking, 1, { state: 'terminating' });
    expect(plannedActionTexts(shrinking, [buildMember(shrinking, 0), above])).toEqual([]);
  });

  it('SS-311, SS-322: ordered creation waits for a lower pod to be ready again', () => {
    expect(reaction(4, ['unready', 'ready', 'ready'])).toEqual([]);
    expect(reaction(4, ['ready', 'ready', 'ready'])).toEqual(['create web-3']);
  });

  it('SS-312: ordered creation waits for lower pods to be available for minReadySeconds', () => {
    const spec = { minReadySeconds: 10 };
    expect(reaction(3, [{ readySeconds: 10 }, { readySeconds: 9 }], spec)).toEqual([]);
    expect(reaction(3, [{ readySeconds: 9 }, { readySeconds: 10 }], spec)).toEqual([]);
    expect(reaction(3, [{ readySeconds: 10 }, { readySeconds: 10 }], spec)).toEqual([
      'create web-2',
    ]);
  });

  it('SS-313: the identity of each ready pod is repaired, and the same sync continues with the next ordinal', () => {
    const set = buildSet({ replicas: 3 });
    const pods = members(set, ['ready', 'ready']);
    for (const { metadata } of pods) {
      delete metadata.labels?.['statefulset.kubernetes.io/pod-name'];
    }
    expect(plannedActionTexts(set, pods)).toEqual(['update web-0', 'update web-1', 'create web-2']);
  });

  it('SS-315: Parallel waits neither for readiness, nor for termination, nor for availability', () => {
    const states: PodCondition[] = ['unready', 'terminating', { readySeconds: 1 }, 'pending'];
    const spec = { ...parallel, minReadySeconds: 30 };
    expect(reaction(5, states, spec)).toEqual(['create web-4']);
    expect(reaction(3, ['ready', 'succeeded', 'unready'], spec)).toEqual([
      'delete web-1 (terminal)',
    ]);
  });

  it('SS-345, SS-346: readiness is judged by the phase and the Ready condition, not by container statuses', () => {
    const set = buildSet({ replicas: 2 });
    const unknown = buildMember(set, 0);
    unknown.status = { ...unknown.status, phase: 'Unknown' };
    expect(plannedActionTexts(set, [unknown])).toEqual([]);
    expect(planForPods(set, [unknown]).status).toMatchObject({ replicas: 1, readyReplicas: 0 });
    const crashing = buildMember(set, 0);
    crashing.status = {
      ...crashing.status,
      containerStatuses: [
        {
          name: 'c',
          image: 'nginx',
          imageID: '',
          ready: false,
          restartCount: 9,
          state: { waiting: { reason: 'CrashLoopBackOff' } },
        },
      ],
    };
    expect(plannedActionTexts(set, [crashing])).toEqual(['create web-1']);
  });
});

describe('scale-down', () => {
  it('SS-328: starts when all remaining pods are ready, or under Parallel after the creations', () => {
    expect(reaction(2, ['ready', 'unready', 'ready'])).toEqual([]);
    expect(reaction(3, ['ready', 'ready'])).toEqual(['create web-2']);
    const set = buildSet({ ...parallel, replicas: 2 });
    const pods = [buildMember(set, 1, { state: 'unready' }), buildMember(set, 2)];
    const { stages } = planForPods(set, pods);
    expect(stages.map(({ step }) => step)).toEqual(['replicas', 'condemned']);
  });

  it('SS-329: deletes pods below a raised ordinals.start last', () => {
    const set = buildSet({ replicas: 1, ordinals: { start: 3 } });
    const pods = [0, 1, 3, 5].map((ordinal) => buildMember(set, ordinal));
    const { condemned } = findMembers(buildSnapshot(set, pods));
    expect(condemned.map(nameOf)).toEqual(['web-5', 'web-1', 'web-0']);
    expect(plannedActionTexts(set, pods)).toEqual(['delete web-5 (condemned)']);
  });

  it('SS-331: looks for the first unavailable pod among the members before the condemned pods', () => {
    const first = (replicas: number, states: readonly PodCondition[]) => {
      const set = buildSet({ replicas });
      return findMembers(buildSnapshot(set, members(set, states))).firstUnavailable;
    };
    expect(first(2, ['ready', 'unready', 'unready'])).toBe('web-1');
    expect(first(2, ['ready'])).toBe('web-1');
    expect(first(1, ['ready', 'ready', 'unready', 'terminating'])).toBe('web-2');
    expect(first(1, ['ready', 'ready'])).toBeUndefined();
  });

  it('SS-332: deletes an unhealthy condemned pod only if it is the first unavailable pod', () => {
    expect(reaction(1, ['ready', 'ready', 'unready'])).toEqual(['delete web-2 (condemned)']);
    expect(reaction(1, ['ready', 'unready', 'unready'])).toEqual([]);
    const spec = { minReadySeconds: 30 };
    const fresh = { readySeconds: 1 };
    expect(reaction(0, [fresh, fresh], spec)).toEqual([]);
    expect(reaction(0, [{ readySeconds: 30 }, fresh], spec)).toEqual(['delete web-1 (condemned)']);
  });

  it('SS-333: deletes a higher pod only once it is healthy, and the last one in any state', () => {
    expect(reaction(0, ['unready', 'unready', 'ready'])).toEqual(['delete web-2 (condemned)']);
    expect(reaction(0, ['unready', 'unready'])).toEqual([]);
    expect(reaction(0, ['unready', 'ready'])).toEqual(['delete web-1 (condemned)']);
  });

  it('SS-334: deletes a ready higher pod before the unready pod 0', () => {
    expect(reaction(0, ['unready', 'ready'])).toEqual(['delete web-1 (condemned)']);
    expect(reaction(0, ['unready'])).toEqual(['delete web-0 (condemned)']);
  });

  it('SS-337: treats failed and succeeded condemned pods as not ready', () => {
    expect(reaction(1, ['ready', 'ready', 'failed'])).toEqual(['delete web-2 (condemned)']);
    expect(reaction(1, ['ready', 'failed', 'failed'])).toEqual([]);
    expect(reaction(1, ['ready', 'unready', 'succeeded'])).toEqual([]);
  });

  it('SS-340: comes before updates under OrderedReady, and together with them under Parallel', () => {
    const mixed = (spec: Partial<StatefulSet['spec']>, count: number) => {
      const set = buildSet({ replicas: 2, ...spec });
      return plannedActionTexts(
        set,
        members(set, Array<PodCondition>(count).fill('ready'), 'web-old'),
      );
    };
    expect(mixed({}, 3)).toEqual(['delete web-2 (condemned)']);
    expect(mixed({}, 2)).toEqual(['delete web-1 (update)']);
    expect(mixed(parallel, 3)).toEqual(['delete web-2 (condemned)', 'delete web-1 (update)']);
  });

  it('SS-807: every deletion carries the uid of the pod that the plan observed', () => {
    const set = buildSet({ ...parallel, replicas: 2 });
    const pods = [
      buildMember(set, 0, { state: 'failed' }),
      buildMember(set, 1, { revision: 'web-old' }),
      buildMember(set, 2),
    ];
    const deletions = actionsOf(planForPods(set, pods));
    expect(deletions).toEqual([
      { type: 'delete-pod', name: 'web-0', uid: 'uid-0', why: 'terminal' },
      { type: 'delete-pod', name: 'web-2', uid: 'uid-2', why: 'condemned' },
      { type: 'delete-pod', name: 'web-1', uid: 'uid-1', why: 'update' },
    ]);
  });

  it('SS-341: a set with zero replicas and no pods plans nothing', () => {
    expect(reaction(0, [])).toEqual([]);
    expect(reaction(0, [], parallel)).toEqual([]);
    expect(planForPods(buildSet({ replicas: 0 }), []).status).toMatchObject({ replicas: 0 });
  });
});

describe('start ordinal', () => {
  const at = (start: number | undefined, replicas: number) =>
    buildSet({ replicas, ...(start === undefined ? {} : { ordinals: { start } }) });
  const pods = (set: StatefulSet, ordinals: readonly number[]) =>
    ordinals.map((ordinal) => buildMember(set, ordinal));

  it('SS-761: the first pod has the ordinal in ordinals.start, which defaults to 0', () => {
    const created = (spec: Partial<StatefulSet['spec']>) =>
      createdPods(planForPods(buildSet({ ...parallel, replicas: 2, ...spec }), [])).map(nameOf);
    expect(created({ ordinals: { start: 7 } })).toEqual(['web-7', 'web-8']);
    expect(created({ ordinals: {} })).toEqual(['web-0', 'web-1']);
    expect(created({})).toEqual(['web-0', 'web-1']);
  });

  it('SS-762, SS-763: raising it from 0 to 4 creates the new pods one by one, and then deletes the old ones', () => {
    const set = at(4, 2);
    const step = (ordinals: readonly number[]) => plannedActionTexts(set, pods(set, ordinals));
    expect(step([0, 1])).toEqual(['create web-4']);
    expect(step([0, 1, 4])).toEqual(['create web-5']);
    expect(step([0, 1, 4, 5])).toEqual(['delete web-1 (condemned)']);
    expect(step([0, 4, 5])).toEqual(['delete web-0 (condemned)']);
    const unready = [...pods(set, [0, 1]), buildMember(set, 4, { state: 'unready' })];
    expect(plannedActionTexts(set, unready)).toEqual([]);
  });

  it('SS-763, SS-764: lowering it creates the lower pods first, and then deletes the higher ones', () => {
    const lower = at(2, 2);
    expect(plannedActionTexts(lower, pods(lower, [3, 4]))).toEqual(['create web-2']);
    expect(plannedActionTexts(lower, pods(lower, [2, 3, 4]))).toEqual(['delete web-4 (condemned)']);
    expect(plannedActionTexts(lower, pods(lower, [2, 3]))).toEqual([]);
    const removed = at(undefined, 2);
    expect(plannedActionTexts(removed, pods(removed, [3, 4]))).toEqual(['create web-0']);
    expect(plannedActionTexts(removed, pods(removed, [0, 1, 3, 4]))).toEqual([
      'delete web-4 (condemned)',
    ]);
  });

  it('SS-765: a set with one replica has only the pod with the start ordinal', () => {
    const set = at(5, 1);
    expect(plannedActionTexts(set, pods(set, [5, 6]))).toEqual(['delete web-6 (condemned)']);
    expect(plannedActionTexts(set, pods(set, [5]))).toEqual([]);
  });

  it('SS-766: PVC names contain the ordinal, and PVCs below the start ordinal count as scaled down', () => {
    const persistentVolumeClaimRetentionPolicy = { whenScaled: 'Delete', whenDeleted: 'Retain' };
    const set = buildSetWithClaims({
      replicas: 1,
      ordinals: { start: 5 },
      persistentVolumeClaimRetentionPolicy,
    });
    const created = actionsOf(planForPods(set, []));
    expect(created).toMatchObject([{ claims: { create: [{ metadata: { name: 'data-web-5' } }] } }]);
    const claim = (name: string) =>
      name === 'data-web-0'
        ? { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name } }
        : undefined;
    const moved = planForPods(set, pods(set, [0, 5]), { claim });
    expect(actionsOf(moved)[0]).toMatchObject({
      type: 'update-claims',
      claims: { update: [{ metadata: { ownerReferences: [{ kind: 'Pod', name: 'web-0' }] } }] },
    });
  });

  it('SS-767: partition and currentReplicas are counted from the start ordinal', () => {
    const revisionsOf = (updateStrategy: object, currentReplicas = 0) => {
      const set = buildSet({ ...parallel, replicas: 3, ordinals: { start: 5 }, updateStrategy });
      set.status = { replicas: 3, currentReplicas };
      return createdPods(planForPods(set, [])).map(
        ({ metadata }) => metadata.labels?.['controller-revision-hash'],
      );
    };
    const type = 'RollingUpdate';
    const expected = ['web-old', 'web-new', 'web-new'];
    expect(revisionsOf({ type, rollingUpdate: { partition: 1 } })).toEqual(expected);
    expect(revisionsOf({ type }, 1)).toEqual(expected);
  });
});
