// What has surprised users of StatefulSets, decided as Kubernetes decides it. Scenarios that need a
// server are in test/controllers/pitfalls.test.ts.
import { describe, expect, it } from 'vitest';
import type { StatefulSet } from '../../../../core/api/generated/types.ts';
import { claimWithPolicy } from '../retention.ts';
import { finishStatus } from '../status.ts';
import {
  buildSetWithClaims,
  claimsIn,
  createdClaims,
  createdPods,
  planForPods,
  members,
  parallel,
  storedClaim,
  plannedActionTexts,
} from '../testing/rules-test-kit.ts';
import {
  buildMember,
  buildSet,
  DEFAULT_OPTIONS,
  OLD_REVISION,
  NEW_REVISION,
} from '../testing/set-builder.ts';

const rollingWith = (rollingUpdate?: object): Partial<StatefulSet['spec']> => ({
  updateStrategy: { type: 'RollingUpdate', ...(rollingUpdate ? { rollingUpdate } : {}) },
});

const REVISION = 'controller-revision-hash';

describe('rollouts', () => {
  it('SS-1001: a broken pod stops the rollout, even after the template is reverted', () => {
    const set = buildSet();
    const pods = [
      ...members(set, ['ready', 'ready'], 'web-old'),
      buildMember(set, 2, { state: 'unready' }),
    ];
    expect(plannedActionTexts(set, pods)).toEqual([]);
    const reverted = {
      revisions: { current: OLD_REVISION, update: OLD_REVISION, collisionCount: 0 },
    };
    expect(plannedActionTexts(set, pods, reverted)).toEqual([]);
    const [pod] = createdPods(planForPods(set, pods.slice(0, 2), reverted));
    expect(pod?.metadata.labels?.[REVISION]).toBe('web-old');
  });

  it("SS-1002: a new pod's revision follows the partition, or status.currentReplicas without a rollingUpdate block", () => {
    const revisionsOf = (spec: Partial<StatefulSet['spec']>) => {
      const set = buildSet({ ...parallel, ...spec });
      set.status = { replicas: 3, currentReplicas: 2 };
      return createdPods(planForPods(set, [])).map(({ metadata }) => metadata.labels?.[REVISION]);
    };
    expect(revisionsOf(rollingWith({ partition: 0 }))).toEqual(['web-new', 'web-new', 'web-new']);
    expect(revisionsOf(rollingWith())).toEqual(['web-old', 'web-old', 'web-new']);
  });

  it('SS-1003: with ordinals 5 to 7, partition 1 keeps pod 5 at the old revision', () => {
    const set = buildSet({ ...rollingWith({ partition: 1 }), ordinals: { start: 5 } });
    const pods = members(set, ['ready', 'ready', 'ready'], 'web-old');
    expect(plannedActionTexts(set, pods)).toEqual(['delete web-7 (update)']);
    const last = [...pods.slice(0, 2), buildMember(set, 7)];
    expect(plannedActionTexts(set, last)).toEqual(['delete web-6 (update)']);
    const rest = [...pods.slice(0, 1), buildMember(set, 6), buildMember(set, 7)];
    expect(plannedActionTexts(set, rest)).toEqual([]);
  });

  it('SS-1010: ready pods complete a rollout before they are available', () => {
    const set = buildSet({ minReadySeconds: 60 });
    set.status = { replicas: 3, currentRevision: 'web-old', updateRevision: 'web-new' };
    const pods = members(set, [{ readySeconds: 5 }, { readySeconds: 5 }, { readySeconds: 5 }]);
    const { status } = planForPods(set, pods);
    expect(status).toMatchObject({ readyReplicas: 3, availableReplicas: 0, updatedReplicas: 3 });
    const finished = finishStatus(set, status, { updateDeletions: 0, options: DEFAULT_OPTIONS });
    expect(finished.currentRevision).toBe('web-new');
  });

  it('SS-1012: changes that admission makes to a pod cause no update, because only the revision label is compared', () => {
    const set = buildSet();
    const pods = members(set, ['ready', 'ready', 'ready']);
    const sidecar = { name: 'injected', image: 'proxy:7' };
    for (const pod of pods) pod.spec = { ...pod.spec, containers: [sidecar], hostNetwork: true };
    expect(plannedActionTexts(set, pods)).toEqual([]);
  });

  it('SS-1013: a pod without a revision label counts as outdated, and is replaced', () => {
    const set = buildSet();
    const pods = members(set, ['ready', 'ready', 'ready']);
    for (const pod of pods) delete pod.metadata.labels?.[REVISION];
    expect(plannedActionTexts(set, pods)).toEqual(['delete web-2 (update)']);
    expect(planForPods(set, pods).status.updatedReplicas).toBe(0);
  });

  it('SS-1014: a pod whose revision label was edited by hand counts as having that revision', () => {
    const set = buildSet();
    const pods = members(set, ['ready', 'ready', 'ready'], 'web-old');
    for (const pod of pods) Object.assign(pod.metadata.labels ?? {}, { [REVISION]: 'web-new' });
    expect(plannedActionTexts(set, pods)).toEqual([]);
    expect(planForPods(set, pods).status.updatedReplicas).toBe(3);
    const reverted = {
      revisions: { current: NEW_REVISION, update: OLD_REVISION, collisionCount: 0 },
    };
    expect(plannedActionTexts(set, pods, reverted)).toEqual(['delete web-2 (update)']);
  });
});

describe('scaling', () => {
  it('SS-1004: of two unhealthy condemned pods, neither is deleted', () => {
    const set = buildSet({ replicas: 1 });
    const stuck = members(set, ['ready', 'unready', 'unready']);
    expect(plannedActionTexts(set, stuck)).toEqual([]);
    expect(plannedActionTexts(set, members(set, ['ready', 'unready', 'ready']))).toEqual([
      'delete web-2 (condemned)',
    ]);
    expect(plannedActionTexts(set, members(set, ['ready', 'unready']))).toEqual([
      'delete web-1 (condemned)',
    ]);
  });

  it('SS-1005: with whenScaled: Delete, a pod is not recreated until its old PVC is gone', () => {
    const set = buildSetWithClaims({
      replicas: 2,
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete', whenDeleted: 'Retain' },
    });
    const condemned = { name: 'web-1', uid: 'uid-of-the-old-pod', ordinal: 1 };
    const smaller = buildSetWithClaims({ ...set.spec, replicas: 1 });
    const toDelete = claimWithPolicy(smaller, storedClaim('data-web-1'), condemned);
    const kept = storedClaim('data-web-0');
    const pods = members(set, ['ready']);
    const waiting = planForPods(set, pods, { claim: claimsIn([kept, toDelete]) });
    expect(createdPods(waiting)).toEqual([]);
    expect(waiting.waits.map(({ object }) => object)).toContain('Pod/web-1');
    const free = planForPods(set, pods, { claim: claimsIn([kept]) });
    expect(createdPods(free)).toHaveLength(1);
    expect(createdClaims(free)).toContain('data-web-1');
  });

  it('SS-1011: terminating pods count in replicas and, while ready, in readyReplicas', () => {
    const set = buildSet();
    const { status } = planForPods(set, members(set, ['ready', 'terminating', 'terminating']));
    expect(status).toMatchObject({ replicas: 3, readyReplicas: 3 });
    const gone = planForPods(set, members(set, ['ready'])).status;
    expect(gone).toMatchObject({ replicas: 1, readyReplicas: 1 });
  });
});

it('SS-1015: PVC owner references from the retention policy set controller and blockOwnerDeletion', () => {
  // Whoever writes them needs `update` on the finalizers of sets and pods where that is checked.
  const policy = { whenScaled: 'Delete', whenDeleted: 'Delete' };
  const set = buildSetWithClaims({ replicas: 1, persistentVolumeClaimRetentionPolicy: policy });
  for (const ordinal of [0, 1]) {
    const pod = { name: `web-${ordinal}`, uid: `uid-${ordinal}`, ordinal };
    const { metadata } = claimWithPolicy(set, storedClaim(`data-${pod.name}`), pod);
    expect(metadata.ownerReferences).toMatchObject([
      { kind: ordinal === 0 ? 'StatefulSet' : 'Pod', controller: true, blockOwnerDeletion: true },
    ]);
  }
});
