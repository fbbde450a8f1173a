// Proofs of how claims get larger, whatever state their members are in.
import { describe, expect, it } from 'vitest';
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import type { AnySet, AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import type { Snapshot } from '../snapshot.ts';
import {
  claimsIn,
  claimTemplate,
  planForPods,
  members,
  parallel,
  storedClaim,
} from '../testing/rules-test-kit.ts';
import {
  actionTexts,
  buildMember,
  buildSet,
  NEW_REVISION,
  NOW_MS,
  type PodCondition,
} from '../testing/set-builder.ts';

const sized = (storage: string) => ({ resources: { requests: { storage } } });

function buildOrdinalSet(spec: Partial<AnySetSpec> = {}): AnySet {
  const set: AnySet = buildSet();
  const kind = { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet' };
  const volumeClaimTemplates = [{ ...claimTemplate('data'), spec: sized('2Gi') }];
  return { ...set, ...kind, spec: { ...(set.spec as AnySetSpec), volumeClaimTemplates, ...spec } };
}

const claimOf = (ordinal: number, asked: string, has = asked): PersistentVolumeClaim => ({
  ...storedClaim(`data-web-${ordinal}`),
  spec: sized(asked),
  status: { phase: 'Bound', capacity: { storage: has } },
});

const iso = (ms: number) => new Date(ms).toISOString();

/** Its file system grows when its pod is recreated. */
function held(ordinal: number, { provisioner = 'ordinal.dev/local', sinceMs = NOW_MS } = {}) {
  const claim = claimOf(ordinal, '2Gi', '1Gi');
  const lastTransitionTime = iso(sinceMs);
  const condition = { type: 'FileSystemResizePending', status: 'True', lastTransitionTime };
  const annotations = { 'volume.kubernetes.io/storage-provisioner': provisioner };
  const metadata = { ...claim.metadata, annotations };
  return { ...claim, metadata, status: { ...claim.status, conditions: [condition] } };
}

const bornAt = (pod: Pod, ms: number): Pod => ({
  ...pod,
  metadata: { ...pod.metadata, creationTimestamp: iso(ms) },
});

function grown(
  set: AnySet,
  pods: readonly Pod[],
  { claims, ...parts }: Partial<Snapshot> & { claims: readonly PersistentVolumeClaim[] },
) {
  const heldGrowth = claims.filter(({ status }) => status?.conditions);
  const revisions = { current: NEW_REVISION, update: NEW_REVISION, collisionCount: 0 };
  const decided = planForPods(set, pods, {
    claim: claimsIn(claims),
    heldGrowth,
    revisions,
    ...parts,
  });
  const reason = decided.status.conditions?.[0]?.reason;
  return { actions: actionTexts(decided), reason, dueAtMs: decided.dueAtMs };
}

describe('OS-401: a larger size in the claim template', () => {
  const small = [0, 1, 2].map((ordinal) => claimOf(ordinal, '1Gi'));

  it.each<PodCondition[]>([
    ['ready', 'ready', 'unready'],
    ['ready', 'unready', 'ready'],
    ['pending', 'ready', 'ready'],
  ])(
    'is applied at once to the PVC of an unhealthy member (member states: %s, %s, %s)',
    (...states) => {
      const set = buildOrdinalSet();
      const broken = states.findIndex((state) => state !== 'ready');
      const { actions, reason } = grown(set, members(set, states), { claims: small });
      expect(actions).toContain(`grow-claims web-${broken}`);
      expect(reason).toBe('Updating');
    },
  );

  it('is Complete only when all volumes have the new capacity', () => {
    const set = buildOrdinalSet(parallel);
    const pods = members(set, ['ready', 'ready', 'ready']);
    const growing = [claimOf(0, '2Gi'), claimOf(1, '2Gi'), claimOf(2, '2Gi', '1Gi')];
    expect(grown(set, pods, { claims: growing })).toMatchObject({
      actions: [],
      reason: 'Updating',
    });
    const done = growing.with(2, claimOf(2, '2Gi'));
    expect(grown(set, pods, { claims: done })).toMatchObject({ actions: [], reason: 'Complete' });
  });
});

describe('OS-410: volumes that grow only when their pods are recreated', () => {
  const old = (set: AnySet) =>
    members(set, ['ready', 'ready', 'ready']).map((pod) => bornAt(pod, NOW_MS - 60_000));

  it('all PVCs are expanded first, and then the members are replaced as in an update', () => {
    const set = buildOrdinalSet();
    const first = held(0);
    const second = held(1);
    const begun = grown(set, old(set), { claims: [first, claimOf(1, '1Gi'), claimOf(2, '1Gi')] });
    expect(begun.actions).toContain('grow-claims web-1');
    const all = { claims: [first, second, held(2)] };
    expect(grown(set, old(set), all)).toMatchObject({
      actions: ['delete web-2 (update)'],
      reason: 'Updating',
    });
    const renewed = old(set).with(2, bornAt(buildMember(set, 2), NOW_MS + 1000));
    const next = grown(set, renewed, { claims: [first, second, claimOf(2, '2Gi')] });
    expect(next.actions).toEqual(['delete web-1 (update)']);
  });

  it('a member is not replaced a second time if its volume still has not grown', () => {
    const set = buildOrdinalSet({ replicas: 1 });
    const renewed = [bornAt(buildMember(set, 0), NOW_MS)];
    const claims = [held(0, { sinceMs: NOW_MS - 1000 })];
    const { actions, reason } = grown(set, renewed, { claims });
    expect([actions, reason]).toEqual([[], 'Updating']);
  });

  it.each([
    ['before it was held', 0],
    ['after it was held', 3_601_000],
  ])('setting the clock back %s does not block the replacement', (_, heldInMs) => {
    const set = buildOrdinalSet({ replicas: 1 });
    const claims = [held(0, { sinceMs: NOW_MS + heldInMs })];
    const member = (ms: number) => [bornAt(buildMember(set, 0), ms)];
    expect(grown(set, member(NOW_MS + 3_600_000), { claims }).actions).toEqual([
      'delete web-0 (update)',
    ]);
    expect(grown(set, member(NOW_MS + 1000), { claims }).actions).toEqual([]);
  });

  it('an unready member is replaced at once, but no member of a paused set', () => {
    const set = buildOrdinalSet();
    const pods = old(set).with(0, bornAt(buildMember(set, 0, { state: 'unready' }), 0));
    const claims = [held(0), claimOf(1, '2Gi'), claimOf(2, '2Gi')];
    expect(grown(set, pods, { claims }).actions).toEqual(['delete web-0 (update)']);
    const paused = buildOrdinalSet({ paused: true });
    expect(grown(paused, old(paused), { claims })).toMatchObject({ actions: [], reason: 'Held' });
  });

  it('with a third-party CSI driver, a member is replaced only after two minutes without an online expansion', () => {
    const set = buildOrdinalSet({ replicas: 1 });
    const pods = old(set).slice(0, 1);
    const claims = [held(0, { provisioner: 'ebs.csi.aws.com' })];
    const waiting = grown(set, pods, { claims });
    expect(waiting).toMatchObject({ actions: [], reason: 'Updating', dueAtMs: NOW_MS + 120_000 });
    const later = grown(set, pods, { claims, nowMs: NOW_MS + 120_000 });
    expect(later.actions).toEqual(['delete web-0 (update)']);
  });
});
