// A scale-down that is taken back while `hooks.leave` has not succeeded.
import { describe, expect, it } from 'vitest';
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import type { AnySet, AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import {
  CANCEL_LEAVE,
  HOOK_DONE,
  LEAVE_FAILED,
  LEAVING_ANNOTATION,
} from '../../../../core/api/ordinal/hook-marks.ts';
import { withReadiness } from '../rollout/conditions.ts';
import {
  buildOrdinalSet,
  claimOwners,
  claimsIn,
  claimTemplate,
  createdPods,
  planForPods,
  ownerPod,
  storedClaim,
} from '../testing/rules-test-kit.ts';
import {
  actionTexts,
  buildMember,
  buildSnapshot,
  NEW_REVISION,
  NOW_MS,
  OLD_REVISION,
  type PodCondition,
} from '../testing/set-builder.ts';

const hooks = { leave: { command: ['leave'] }, join: { command: ['join'] } };
const CLAIMS = [0, 1, 2].map((ordinal) => storedClaim(`data-web-${ordinal}`));
const BEGUN = {
  [LEAVING_ANNOTATION]: 'true',
  [LEAVE_FAILED]: '2026-01-01T00:00:00Z exit code 1: no room',
};

function setOf(spec: Partial<AnySetSpec> = {}, leavingMembers?: string): AnySet {
  const set = buildOrdinalSet({
    hooks,
    volumeClaimTemplates: [claimTemplate('data')],
    persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
    ...spec,
  });
  const known = { currentRevision: 'web-new', members: '0-1', leavingMembers };
  return { ...set, status: { replicas: 3, ...known } };
}

function marked(
  set: AnySet,
  annotations: Record<string, string>,
  state?: PodCondition,
  ordinal = 2,
): Pod {
  const pod = buildMember(set, ordinal, state ? { state } : {});
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

function planOf(set: AnySet, last?: Pod, claims: readonly PersistentVolumeClaim[] = CLAIMS) {
  const pods = [buildMember(set, 0), buildMember(set, 1), ...(last ? [last] : [])];
  const { revisions } = buildSnapshot(set, pods);
  return planForPods(set, pods, {
    claim: claimsIn(claims),
    revisions: { ...revisions, current: revisions.update },
  });
}

describe('OS-307: whenScaled: Delete', () => {
  const set = setOf({ replicas: 2 });

  it.each<PodCondition>(['ready', 'failed', 'pending'])(
    'leaves the PVC of a %s member alone until the hook has succeeded',
    (state) => {
      expect(claimOwners(planOf(set, marked(set, {}, state)))).toEqual({});
    },
  );

  it('makes the pod the owner of its PVC after the leave hook, even if the spec includes the member again', () => {
    for (const other of [set, setOf()]) {
      const decided = planOf(
        other,
        marked(other, { [LEAVING_ANNOTATION]: 'true', [HOOK_DONE]: 'leave' }),
      );
      expect(actionTexts(decided)).toEqual(['update-claims web-2', 'delete web-2 (condemned)']);
      expect(claimOwners(decided)).toEqual({ 'data-web-2': ['Pod web-2'] });
      expect(decided.status.leavingMembers).toBeUndefined();
    }
  });

  it('removes the pod owner reference that an earlier version put on the PVC of a leaving pod', () => {
    const pod = marked(setOf(), BEGUN);
    const ownerReferences = [ownerPod('web-2', pod.metadata.uid ?? '')];
    const claims = CLAIMS.with(2, storedClaim('data-web-2', { ownerReferences }));
    expect(claimOwners(planOf(setOf(), pod, claims))).toEqual({ 'data-web-2': [] });
  });
});

describe('OS-308: a member that is wanted again', () => {
  const set = setOf();

  it('is listed in status.leavingMembers before its leave hook starts', () => {
    const smaller = setOf({ replicas: 2 });
    expect(planOf(smaller, marked(smaller, {})).status.leavingMembers).toBe('2');
  });

  it('continues to leave with its PVC, and the status says why and how to cancel', () => {
    const decided = planOf(set, marked(set, BEGUN));
    expect(actionTexts(decided)).toEqual(['hook leave in web-2']);
    const message = expect.stringMatching(
      /web-2 is still leaving.*exit code 1: no room.*cancel-leave=true/,
    ) as string;
    expect(
      withReadiness(set, decided.status, { nowMs: NOW_MS }).conditions?.slice(0, 2),
    ).toMatchObject([
      { type: 'Progressing', reason: 'Leaving', message },
      { type: 'Ready', status: 'False', reason: 'Leaving' },
    ]);
  });

  it('is recreated as a leaving member when its pod is lost, and does not run the join hook', () => {
    const recorded = setOf({}, '2');
    const decided = planOf(recorded);
    expect(createdPods(decided)[0]?.metadata.annotations).toMatchObject({
      [LEAVING_ANNOTATION]: 'true',
    });
    expect(decided.status.leavingMembers).toBe('2');
    expect(
      actionTexts(planOf(recorded, marked(set, { [LEAVING_ANNOTATION]: 'true' }, 'pending'))),
    ).toEqual([]);
  });

  it('is recreated as a new member, not a leaving one, if both its pod and its PVC are gone', () => {
    const decided = planOf(setOf({}, '2'), undefined, CLAIMS.slice(0, 2));
    expect(createdPods(decided)[0]?.metadata.annotations?.[LEAVING_ANNOTATION]).toBeUndefined();
    expect(decided.status.leavingMembers).toBeUndefined();
  });

  it('stops leaving when the user cancels the leave, but only if the spec still includes it', () => {
    const cancelled = { ...BEGUN, [CANCEL_LEAVE]: 'true' };
    const decided = planOf(setOf({}, '2'), marked(set, cancelled));
    expect([actionTexts(decided), decided.status.leavingMembers]).toEqual([
      ['hook stay in web-2'],
      undefined,
    ]);
    const smaller = setOf({ replicas: 2 });
    expect(actionTexts(planOf(smaller, marked(smaller, cancelled)))).toEqual([
      'hook leave in web-2',
    ]);
  });

  it('stays leaving, with a message, if hooks.leave is removed', () => {
    const without = setOf({ hooks: { join: hooks.join } }, '2');
    const decided = planOf(without, marked(without, BEGUN));
    expect(actionTexts(decided)).toEqual([]);
    expect(decided.status.conditions?.[0]?.message).toContain('hooks.leave was removed');
  });

  it('does not keep a lost member with a higher ordinal from coming back', () => {
    const pods = [buildMember(set, 0), marked(set, BEGUN, 'ready', 1)];
    expect(actionTexts(planForPods(set, pods, { claim: claimsIn(CLAIMS) }))).toEqual([
      'hook leave in web-1',
      'create web-2',
    ]);
  });
});

it('OS-303: a set is not Complete while a member still has to be removed or to join', () => {
  const smaller = setOf({ replicas: 2 });
  expect(planOf(smaller, marked(smaller, BEGUN)).status.conditions).toMatchObject([
    {
      reason: 'ScalingDown',
      message: expect.stringContaining('web-2 (exit code 1: no room)') as string,
    },
  ]);
  expect(planOf(smaller).status.conditions).toMatchObject([{ reason: 'Complete' }]);
  expect(planOf(setOf(), marked(setOf(), {})).status.conditions).toMatchObject([
    { reason: 'Joining' },
  ]);
});

describe('OS-307: a removed member that has not left', () => {
  const smaller = setOf({ replicas: 2 });
  const set = { ...smaller, status: { ...smaller.status!, startedMembers: '0-2' } };
  const skipping = (value: string) => ({
    ...set,
    metadata: { ...set.metadata, annotations: { 'apps.ordinal.dev/skip-leave': value } },
  });

  it('gets a new pod, which is not deleted while it is starting', () => {
    expect(actionTexts(planOf(set))).toEqual(['create web-2']);
    expect(actionTexts(planOf(set, marked(set, {}, 'pending')))).toEqual([]);
  });

  it('tries the hook before its unready pod is restarted with another revision', () => {
    const unready = buildMember(set, 2, { revision: 'web-other' });
    const conditions = [
      { type: 'Ready', status: 'False', lastTransitionTime: '2020-01-01T00:00:00Z' },
    ];
    const pod = { ...unready, status: { phase: 'Running', conditions } };
    expect(actionTexts(planOf(set, pod))).toEqual(['hook leave in web-2']);
    const failed = { ...pod, metadata: { ...pod.metadata, annotations: BEGUN } };
    expect(actionTexts(planOf(set, failed))).toContain('delete web-2 (condemned)');
  });

  it.each([
    ['keeps its revision while it lacks only a node', undefined, []],
    ['gets the update revision if it is stuck on its node', 'node', ['delete web-2 (condemned)']],
  ])('%s', (_title, nodeName, actions) => {
    const pending = buildMember(set, 2, { state: 'pending', revision: 'web-old' });
    const pod = { ...pending, spec: { ...pending.spec!, nodeName } };
    const pods = [buildMember(set, 0), buildMember(set, 1), pod];
    const current = { ...OLD_REVISION, data: NEW_REVISION.data };
    const revisions = { current, update: NEW_REVISION, collisionCount: 0 };
    const decided = planForPods(set, pods, { claim: claimsIn(CLAIMS), revisions });
    expect(actionTexts(decided)).toEqual(actions);
  });

  it('is simply deleted if it has never started', () => {
    expect(actionTexts(planOf(smaller, marked(set, {}, 'pending')))).toEqual([
      'delete web-2 (condemned)',
    ]);
  });

  it('OS-336: is reported if its PVC is gone', () => {
    const decided = planOf(set, undefined, CLAIMS.slice(0, 2));
    expect(actionTexts(decided)).toEqual([]);
    expect(withReadiness(set, decided.status, { nowMs: NOW_MS }).conditions?.[1]).toMatchObject({
      type: 'Ready',
      status: 'False',
      message:
        'web-2 has yet to run hooks.leave: it cannot be started, because its PVC was deleted',
    });
  });

  it('OS-336: skips its leave hook if an annotation names it and the current generation, and keeps its PVC', () => {
    const decided = planOf(skipping('2@1'), marked(set, BEGUN));
    expect([actionTexts(decided), decided.status.startedMembers]).toEqual([
      ['delete web-2 (condemned)'],
      '0-1',
    ]);
    for (const other of ['2@0', '2', '3@1', 'true'])
      expect(actionTexts(planOf(skipping(other)))).toEqual(['create web-2']);
  });
});
