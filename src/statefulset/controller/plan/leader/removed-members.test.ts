// Members that are lost while a set with a leader removes them.
import { describe, expect, it } from 'vitest';
import type { Pod } from '../../../../core/api/generated/types.ts';
import type { AnySet, AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { isSurgeMember } from '../../../../core/api/ordinal/pod-identity.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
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
import { actionTexts, buildMember, NOW_MS } from '../testing/set-builder.ts';
import type { LeaderRecord } from './leader-record.ts';

const DELETE = { whenScaled: 'Delete', whenDeleted: 'Retain' };
const WEB_3 = { name: 'web-3', uid: 'uid-3', deleteClaims: true };

const wantedAgain = { replicas: 2, ordinals: { removed: ['1-2'] } };

function buildDatabase(departing: LeaderRecord['departing'], spec: Partial<AnySetSpec> = {}) {
  const set = buildOrdinalSet({
    replicas: 1,
    leader: { selector: { matchLabels: { role: 'primary' } } },
    volumeClaimTemplates: [claimTemplate('data')],
    persistentVolumeClaimRetentionPolicy: DELETE,
    ...spec,
  });
  return { ...set, status: { replicas: 1, ...set.status, leader: { name: 'web-3', departing } } };
}

const withMetadata = (pod: Pod, more: object): Pod => ({
  ...pod,
  metadata: { ...pod.metadata, ...more },
});
const leading = (pod: Pod) =>
  withMetadata(pod, { labels: { ...pod.metadata.labels, role: 'primary' } });

const CLAIMS = [0, 3, 5].map((ordinal) => storedClaim(`data-web-${ordinal}`));

function led(set: AnySet, pods: Pod[], claims = CLAIMS) {
  return planForPods(set, pods, { claim: claimsIn(claims), leader: { name: 'web-0' } });
}

function leaderless(set: AnySet, pods: Pod[], { forMs = 30_000, claims = CLAIMS } = {}) {
  const leader = { name: 'web-3', lostTime: '2026-01-01T00:00:00Z' };
  return planForPods(set, pods, {
    claim: claimsIn(claims),
    leader,
    lostLeader: { ...leader, forMs },
  });
}

describe('OS-321: the PVCs of a member that is removed', () => {
  it('do not get its pod as their owner, because that pod might still be elected', () => {
    const set = buildDatabase([]);
    const decided = led(set, [leading(buildMember(set, 0)), buildMember(set, 3)]);
    expect(actionTexts(decided)).toEqual(['delete web-3 (condemned)']);
    expect(decided.status.leader?.departing).toEqual([WEB_3]);
  });

  it('are recorded as dismissed if the member is deleted while there is no leader', () => {
    const set = buildDatabase([]);
    const decided = leaderless(set, [buildMember(set, 0), buildMember(set, 3)]);
    expect(actionTexts(decided)).toEqual(['delete web-3 (condemned)']);
    expect(decided.status.leader?.departing).toEqual([{ ...WEB_3, dismissed: true }]);
  });

  it('are released when its pod is gone and another member leads', () => {
    const set = buildDatabase([WEB_3]);
    const pods = [leading(buildMember(set, 0))];
    expect(claimOwners(led(set, pods))).toEqual({ 'data-web-3': ['Pod web-3'] });
    const released = storedClaim('data-web-3', { ownerReferences: [ownerPod('web-3', 'uid-3')] });
    const after = led(set, pods, [CLAIMS[0]!, released]);
    expect(actionTexts(after)).toEqual([]);
    expect(after.status.leader?.departing).toBeUndefined();
  });

  it('are released for deletion before a member that has completed its leave is recreated', () => {
    const set = buildDatabase([{ ...WEB_3, left: true }], wantedAgain);
    expect(actionTexts(led(set, [leading(buildMember(set, 0))]))).toEqual(['update-claims web-3']);
  });

  it('OS-308: are kept if the spec includes the member again before it has left', () => {
    const set = buildDatabase([WEB_3], wantedAgain);
    const decided = led(set, [leading(buildMember(set, 0))]);
    expect([actionTexts(decided), claimOwners(decided)]).toEqual([['create web-3'], {}]);
  });

  it('stay while no member leads, or the leader is not ready', () => {
    const set = buildDatabase([{ ...WEB_3, dismissed: true }]);
    const broken = leading(buildMember(set, 0, { state: 'unready' }));
    for (const decided of [leaderless(set, [buildMember(set, 0)]), led(set, [broken])]) {
      expect(actionTexts(decided)).toEqual([]);
      expect(decided.status.leader?.departing).toHaveLength(1);
    }
  });

  it('stay in status.leader.departing while the spec includes the member again but it has no pod yet', () => {
    const set = buildDatabase([WEB_3], { replicas: 4 });
    const decided = leaderless(set, [buildMember(set, 0, { state: 'unready' })]);
    expect(decided.status.leader?.departing).toEqual([WEB_3]);
  });

  it('are released when the set is scaled to zero, and never under Retain', () => {
    const none = buildDatabase([WEB_3], { replicas: 0 });
    expect(actionTexts(leaderless(none, []))).toEqual(['update-claims web-3']);
    const retained = buildDatabase([WEB_3], { persistentVolumeClaimRetentionPolicy: undefined });
    expect(actionTexts(led(retained, [leading(buildMember(retained, 0))]))).toEqual([]);
  });

  it('stay if its pod was removed under Retain, although Delete applies afterwards', () => {
    const retained = buildDatabase([], {
      replicas: 0,
      persistentVolumeClaimRetentionPolicy: undefined,
    });
    const removal = led(retained, [leading(buildMember(retained, 3))]);
    expect(actionTexts(removal)).toEqual(['delete web-3 (condemned)']);
    const later = buildDatabase(removal.status.leader?.departing, { replicas: 0 });
    expect(actionTexts(leaderless(later, []))).toEqual([]);
  });
});

describe('OS-308: a member that has left, and is wanted again while no ready member leads', () => {
  const LEFT = { ...WEB_3, left: true };
  const parallel = { ...wantedAgain, podManagementPolicy: 'Parallel' };
  const dueFor = (ms: number) => ({ ...LEFT, dueTime: formatTime(NOW_MS - ms) });
  const withoutLeader = (set: AnySet) => [
    leaderless(set, [buildMember(set, 0)]),
    led(set, [leading(buildMember(set, 0, { state: 'unready' }))]),
  ];

  it('gets new PVCs if a leader is ready by the time that its pod is due', () => {
    const set = buildDatabase([LEFT], wantedAgain);
    const blocked = leaderless(set, [buildMember(set, 0, { state: 'unready' })]);
    expect(blocked.status.leader?.departing).toEqual([LEFT]);
    const later = buildDatabase(blocked.status.leader?.departing, wantedAgain);
    const decided = led(later, [leading(buildMember(later, 0))]);
    expect(actionTexts(decided)).toEqual(['update-claims web-3']);
    expect(claimOwners(decided)).toEqual({ 'data-web-3': ['Pod web-3'] });
  });

  it.each([
    [LEFT, 0],
    [dueFor(29_000), 29_000],
  ])('waits for a leader, and records when its pod became due (%#)', (member, waitedMs) => {
    for (const decided of withoutLeader(buildDatabase([member], parallel))) {
      expect(actionTexts(decided)).toEqual([]);
      expect(decided.waits.map(({ gate }) => gate)).toContain('ReturnNeedsLeader');
      expect(decided.status.leader?.departing).toEqual([dueFor(waitedMs)]);
      expect(decided.dueAtMs).toBeLessThanOrEqual(NOW_MS - waitedMs + 30_000);
    }
  });

  it('gets new PVCs if a leader becomes ready during that wait', () => {
    const set = buildDatabase([dueFor(20_000)], wantedAgain);
    expect(actionTexts(led(set, [leading(buildMember(set, 0))]))).toEqual(['update-claims web-3']);
  });

  it.each([
    ['after 30 s', 30_000],
    ['if the clock was set back', -3_600_000],
  ])('returns on its old PVCs %s, and is recorded until its pod exists', (_, waitedMs) => {
    const set = buildDatabase([dueFor(waitedMs)], parallel);
    for (const decided of withoutLeader(set)) {
      expect([actionTexts(decided), claimOwners(decided)]).toEqual([['create web-3'], {}]);
      expect(decided.status.leader?.departing).toEqual([dueFor(waitedMs)]);
    }
    const back = led(set, [leading(buildMember(set, 0)), buildMember(set, 3)]);
    expect([claimOwners(back), back.status.leader?.departing]).toEqual([{}, undefined]);
  });

  it('does not wait if it keeps its PVCs in any case, or is recreated for the election', () => {
    const retained = { ...wantedAgain, persistentVolumeClaimRetentionPolicy: undefined };
    for (const set of [
      buildDatabase([LEFT], retained),
      buildDatabase([WEB_3], wantedAgain),
      buildDatabase([LEFT]),
    ]) {
      expect(actionTexts(leaderless(set, [buildMember(set, 0)]))).toEqual(['create web-3']);
    }
  });

  it('does not wait while the CRD is too old to store when the wait began', () => {
    const set = buildDatabase([LEFT], wantedAgain);
    const conditions = [{ type: 'OutdatedCRD', status: 'True' }];
    const outdated = { ...set, status: { ...set.status, conditions } };
    expect(actionTexts(leaderless(outdated, [buildMember(set, 0)]))).toEqual(['create web-3']);
  });

  it('gets a new wait after it was scaled down again', () => {
    const set = buildDatabase([dueFor(20_000)]);
    const decided = leaderless(set, [buildMember(set, 0)], { forMs: 0 });
    expect(decided.status.leader?.departing).toEqual([LEFT]);
  });
});

describe('OS-321: a departing member whose pod somebody else deleted', () => {
  it('is created again if no member leads within 30 s, and stays until one does', () => {
    const set = buildDatabase([WEB_3]);
    const first = buildMember(set, 0);
    expect(actionTexts(leaderless(set, [first], { forMs: 29_000 }))).toEqual([]);
    const decided = leaderless(set, [first]);
    expect(actionTexts(decided)).toEqual(['create web-3']);
    const { annotations } = createdPods(decided)[0]!.metadata;
    const back = withMetadata(buildMember(set, 3), { annotations });
    expect(isSurgeMember(back)).toBe(true);
    expect(actionTexts(leaderless(set, [first, back]))).toEqual([]);
    expect(actionTexts(led(set, [leading(first), back]))).toEqual(['delete web-3 (condemned)']);
  });

  it.each([
    ['is offline', { replicas: 4, ordinals: { offline: ['1-3'] } }, 0],
    ['is removed', { ordinals: { removed: [3] } }, 0],
    ['is below the start', { ordinals: { start: 5 } }, 5],
  ])('is recreated without any other member if its ordinal %s', (_, spec, running) => {
    const set = buildDatabase([WEB_3], spec);
    expect(actionTexts(leaderless(set, [buildMember(set, running)]))).toEqual(['create web-3']);
  });

  it('is no longer recreated once the user deletes its PVC', () => {
    const set = buildDatabase([WEB_3]);
    const decided = leaderless(set, [buildMember(set, 0)], { claims: CLAIMS.slice(0, 1) });
    expect(actionTexts(decided)).toEqual([]);
    expect(decided.status.leader?.departing).toBeUndefined();
  });
});

describe('OS-326: the record of departing members', () => {
  it('includes a surge member before its pod is created', () => {
    const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1 } };
    const set = buildDatabase([], { updateStrategy });
    const decided = led(set, [leading(buildMember(set, 0, { revision: 'web-old' }))]);
    expect(actionTexts(decided)).toEqual(['create web-1']);
    expect(decided.status.leader?.departing).toEqual([{ name: 'web-1' }]);
  });
});
