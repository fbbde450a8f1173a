// Proofs of sections 2 and 3 of the rules that need no server: claims of pods and their owners.
import { describe, expect, it } from 'vitest';
import type { StatefulSet, Volume } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { claimName, claimNames } from '../../../../core/api/ordinal/members.ts';
import { buildClaims, storageMatches, volumesWithClaims } from '../claims.ts';
import { claimMatchesPolicy, claimWithPolicy, hasUnexpectedController } from '../retention.ts';
import {
  actionsOf,
  buildSetWithClaims,
  claimOwners,
  claimsIn,
  claimTemplate,
  createdClaims,
  createdPods,
  planForPods,
  members,
  ownerPod,
  ownerSet,
  OPTIONS_137,
  parallel,
  storedClaim,
  plannedActionTexts,
  updatedPods,
} from '../testing/rules-test-kit.ts';
import { actionTexts, buildMember, buildSet } from '../testing/set-builder.ts';

describe('claims of a new pod', () => {
  const labels = { app: 'template', kept: 'yes' };
  const metadata = { labels, annotations: { a: 'b' }, finalizers: ['x.y/z'] };
  const set = buildSet({
    selector: { matchLabels: { app: 'web' }, matchExpressions: [{ key: 'e', operator: 'Exists' }] },
    template: { metadata: { labels: { app: 'web', e: '', pod: 'only' } } },
    volumeClaimTemplates: [claimTemplate('data', metadata), claimTemplate('log')],
  });

  it("SS-201, SS-202, SS-203, SS-204: a new PVC has the template's name, spec and labels, and no owner", () => {
    expect(claimName('data', set, 12)).toBe('data-web-12');
    const [data, log] = buildClaims(set, 2);
    expect(data).toEqual({
      ...claimTemplate('data', metadata),
      metadata: {
        ...metadata,
        name: 'data-web-2',
        namespace: 'shop',
        labels: { app: 'web', kept: 'yes' },
      },
    });
    expect(log?.metadata).toEqual({
      name: 'log-web-2',
      namespace: 'shop',
      labels: { app: 'web' },
    });
  });

  it("SS-205, SS-206, SS-207, SS-221: a pod's volumes are named after the claim templates, and its PVCs are created first", () => {
    const volumes: Volume[] = [
      { name: 'tmp', emptyDir: {} },
      { name: 'data', emptyDir: {} },
    ];
    expect(volumesWithClaims(set, 1, volumes)).toEqual([
      { name: 'data', persistentVolumeClaim: { claimName: 'data-web-1' } },
      { name: 'log', persistentVolumeClaim: { claimName: 'log-web-1' } },
      { name: 'tmp', emptyDir: {} },
    ]);
  });

  it('SS-209: an existing PVC of that name is used, whatever its spec', () => {
    const one = buildSetWithClaims({ replicas: 1 });
    const foreign = storedClaim('data-web-0', { labels: { other: 'x' } });
    foreign.spec = { accessModes: ['ReadOnlyMany'], storageClassName: 'slow' };
    foreign.status = { phase: 'Lost' };
    const decided = planForPods(one, [], { claim: claimsIn([foreign]) });
    expect(createdPods(decided).map(nameOf)).toEqual(['web-0']);
    expect(createdClaims(decided)).toEqual([]);
    expect(claimOwners(decided)).toEqual({});
  });

  it('SS-219: different templates and sets can map to the same PVC name', () => {
    const named = (name: string, template: string): StatefulSet => {
      const other = buildSet({ volumeClaimTemplates: [claimTemplate(template)] });
      other.metadata.name = name;
      return other;
    };
    const names = claimNames(named('a-b', 'data'), 0);
    expect(names).toEqual(claimNames(named('b', 'data-a'), 0));
    const claim = claimsIn([storedClaim(names[0] ?? '')]);
    expect(createdClaims(planForPods(named('b', 'data-a'), [], { claim }))).toEqual([]);
  });
});

describe('claims of a pod that exists', () => {
  const one = buildSetWithClaims({ replicas: 1 });

  it('SS-212, SS-309: missing PVCs of a pending pod are created', () => {
    const decided = planForPods(one, members(one, ['pending']));
    expect(actionTexts(decided)).toEqual(['repair-claims web-0']);
    expect(createdClaims(decided)).toEqual(['data-web-0']);
  });

  it("SS-212: the owners of a pending pod's PVCs follow the retention policy", () => {
    const policy = { whenDeleted: 'Delete', whenScaled: 'Retain' };
    const deleting = buildSetWithClaims({
      replicas: 1,
      persistentVolumeClaimRetentionPolicy: policy,
    });
    const claim = claimsIn([storedClaim('data-web-0')]);
    const decided = planForPods(deleting, members(deleting, ['pending']), { claim });
    expect(claimOwners(decided)).toEqual({ 'data-web-0': ['StatefulSet web'] });
  });

  it('SS-212: with the policy Parallel, the PVC of a pending pod is written once', () => {
    const deleting = buildSetWithClaims({
      replicas: 1,
      podManagementPolicy: 'Parallel',
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
    });
    const claim = claimsIn([storedClaim('data-web-0')]);
    const decided = planForPods(deleting, members(deleting, ['pending']), { claim });
    expect(actionTexts(decided)).toEqual(['repair-claims web-0']);
  });

  it('SS-213: missing PVCs of a running pod are not created while its volumes match', () => {
    expect(plannedActionTexts(one, members(one, ['ready']))).toEqual([]);
    expect(plannedActionTexts(one, members(one, ['unready']))).toEqual([]);
  });

  it('SS-213, SS-215: a pod that lacks its PVC volumes is updated to have them, and its PVCs are created', () => {
    const pods = members(one, ['ready']);
    Object.assign(pods[0]?.spec ?? {}, { volumes: [{ name: 'tmp', emptyDir: {} }] });
    const decided = planForPods(one, pods);
    expect(createdClaims(decided)).toEqual(['data-web-0']);
    expect(updatedPods(decided)[0]?.spec?.volumes).toEqual([
      { name: 'data', persistentVolumeClaim: { claimName: 'data-web-0' } },
      { name: 'tmp', emptyDir: {} },
    ]);
  });

  it('SS-215: storageMatches() is true only if the pod has the right PVC for each claim template', () => {
    const pod = buildMember(one, 0);
    expect(storageMatches(one, pod, 0)).toBe(true);
    expect(storageMatches(one, pod, 1)).toBe(false);
    const two = buildSet({ volumeClaimTemplates: [claimTemplate('data'), claimTemplate('log')] });
    expect(storageMatches(two, pod, 0)).toBe(false);
    pod.spec = { containers: [], volumes: [{ name: 'data', emptyDir: {} }] };
    expect(storageMatches(one, pod, 0)).toBe(false);
  });

  it('SS-217, SS-255: no plan contains an action that deletes a PVC', () => {
    const policy = { whenDeleted: 'Delete', whenScaled: 'Delete' };
    const set = buildSetWithClaims({
      ...parallel,
      replicas: 2,
      persistentVolumeClaimRetentionPolicy: policy,
    });
    const claim = claimsIn([0, 1, 2, 3].map((ordinal) => storedClaim(`data-web-${ordinal}`)));
    const pods = members(set, ['failed', 'ready', 'ready', 'failed'], 'web-old');
    const deletions = actionsOf(planForPods(set, pods, { claim })).filter(({ type }) =>
      type.startsWith('delete-'),
    );
    expect(deletions.map(({ type }) => type)).toEqual(deletions.map(() => 'delete-pod'));
    expect(deletions.length).toBeGreaterThan(2);
  });
});

type Choice = 'Retain' | 'Delete';

function setWithPolicy(
  whenScaled: Choice,
  whenDeleted: Choice,
  spec: Partial<StatefulSet['spec']> = {},
): StatefulSet {
  const persistentVolumeClaimRetentionPolicy = { whenScaled, whenDeleted };
  return buildSetWithClaims({ replicas: 1, persistentVolumeClaimRetentionPolicy, ...spec });
}

describe('owners of claims', () => {
  it('SS-256: the PVCs of all condemned pods get their owners before the first pod is deleted', () => {
    const set = setWithPolicy('Delete', 'Retain');
    const claim = claimsIn([storedClaim('data-web-1'), storedClaim('data-web-2')]);
    const decided = planForPods(set, members(set, ['ready', 'ready', 'ready']), { claim });
    expect(actionTexts(decided)).toEqual([
      'update-claims web-2',
      'update-claims web-1',
      'delete web-2 (condemned)',
    ]);
    expect(claimOwners(decided)).toEqual({
      'data-web-2': ['Pod web-2'],
      'data-web-1': ['Pod web-1'],
    });
  });

  it.each([
    ['ready', { 'data-web-1': ['StatefulSet web'] }],
    ['pending', { 'data-web-1': ['StatefulSet web'] }],
    ['unready', {}],
  ] as const)(
    'SS-257: the PVC owners of a pod that is back in range and %s follow the policy',
    (state, owners) => {
      const set = setWithPolicy('Delete', 'Delete', { replicas: 2 });
      const settled = storedClaim('data-web-0', { ownerReferences: [ownerSet(set)] });
      const condemned = storedClaim('data-web-1', {
        ownerReferences: [ownerPod('web-1', 'uid-1')],
      });
      const claim = claimsIn([settled, condemned]);
      expect(claimOwners(planForPods(set, members(set, ['ready', state]), { claim }))).toEqual(
        owners,
      );
    },
  );

  it('SS-261: a stale PVC stops ordered creation, while Parallel continues with the other pods', () => {
    const claim = claimsIn([
      storedClaim('data-web-0', { ownerReferences: [ownerPod('web-0', 'earlier')] }),
    ]);
    const ordered = setWithPolicy('Delete', 'Retain', { replicas: 2 });
    expect(plannedActionTexts(ordered, [], { claim })).toEqual([]);
    const burst = setWithPolicy('Delete', 'Retain', { ...parallel, replicas: 2 });
    expect(plannedActionTexts(burst, [], { claim })).toEqual(['create web-1']);
  });

  it('SS-258, SS-456: a pod that a stale PVC blocks is not deleted for an update', () => {
    const claim = claimsIn([
      storedClaim('data-web-0', { ownerReferences: [ownerPod('web-0', 'earlier')] }),
    ]);
    const updateStrategy = { type: 'RollingUpdate' };
    const spec = { ...parallel, replicas: 2, updateStrategy };
    const set = setWithPolicy('Delete', 'Retain', spec);
    // Without a block both come back at the old revision (SS-422).
    set.status = { replicas: 0, currentReplicas: 2 };
    const expected = ['create web-1', 'delete web-1 (update)'];
    expect(plannedActionTexts(set, [], { claim, options: OPTIONS_137 })).toEqual(expected);
  });

  it('SS-262: PVC owners are corrected at creation, and for pods up to the first unhealthy one', () => {
    const spec = { replicas: 4 };
    const claims = [0, 1, 2, 3].map((ordinal) => storedClaim(`data-web-${ordinal}`));
    const claim = claimsIn(claims);
    const ordered = setWithPolicy('Retain', 'Delete', spec);
    const states = ['ready', 'unready', 'ready'] as const;
    const updated = (set: StatefulSet) =>
      Object.keys(claimOwners(planForPods(set, members(set, states), { claim })));
    expect(updated(ordered)).toEqual(['data-web-0']);
    expect(updated(setWithPolicy('Retain', 'Delete', { ...parallel, ...spec }))).toEqual([
      'data-web-0',
      'data-web-1',
      'data-web-2',
      'data-web-3',
    ]);
  });

  it('SS-263: claims without a pod are not touched', () => {
    const set = setWithPolicy('Delete', 'Delete');
    const settled = storedClaim('data-web-0', { ownerReferences: [ownerSet(set)] });
    const claim = claimsIn([settled, storedClaim('data-web-1')]);
    expect(plannedActionTexts(set, members(set, ['ready']), { claim })).toEqual([]);
  });

  it('SS-264: a PVC that an earlier pod of the same name owns counts as matching the policy', () => {
    const set = setWithPolicy('Retain', 'Delete');
    const pod = { name: 'web-0', uid: 'uid-0', ordinal: 0 };
    const stale = storedClaim('data-web-0', { ownerReferences: [ownerPod('web-0', 'earlier')] });
    expect(claimMatchesPolicy(set, stale, pod)).toBe(true);
  });

  it('SS-264: a PVC that an earlier set of the same name owns is not changed at all', () => {
    const set = setWithPolicy('Retain', 'Retain');
    const earlier = { ...ownerSet(set), uid: 'earlier' };
    const ownerReferences = [earlier, ownerPod('web-0', 'uid-0')];
    const claim = claimsIn([storedClaim('data-web-0', { ownerReferences })]);
    expect(plannedActionTexts(set, members(set, ['ready']), { claim })).toEqual([]);
  });

  it('SS-267: a foreign owner that is not a controller causes no write', () => {
    const set = setWithPolicy('Retain', 'Delete');
    const friend = { apiVersion: 'v1', kind: 'ConfigMap', name: 'f', uid: 'f' };
    const claim = claimsIn([
      storedClaim('data-web-0', { ownerReferences: [friend, ownerSet(set)] }),
    ]);
    expect(plannedActionTexts(set, members(set, ['ready']), { claim })).toEqual([]);
  });

  it('SS-265: without a Delete policy other controllers do not matter', () => {
    const set = setWithPolicy('Retain', 'Retain');
    const other = { ...ownerPod('x', 'x'), kind: 'Thing' };
    const claim = storedClaim('data-web-0', { ownerReferences: [other, ownerSet(set)] });
    const pod = { name: 'web-0', uid: 'uid-0', ordinal: 0 };
    expect(hasUnexpectedController(set, claim, pod)).toBe(false);
    expect(claimWithPolicy(set, claim, pod).metadata.ownerReferences).toEqual([other]);
  });

  it('SS-266: the plan reports PVCs that have another controller', () => {
    const set = setWithPolicy('Retain', 'Delete');
    const other = { ...ownerPod('x', 'x'), kind: 'Thing' };
    const shared = storedClaim('data-web-0', { ownerReferences: [other, ownerSet(set)] });
    const [action] = actionsOf(
      planForPods(set, members(set, ['ready']), { claim: claimsIn([shared]) }),
    );
    expect(action).toMatchObject({ claims: { conflicting: ['data-web-0'] } });
  });

  it('SS-268: an owner reference without controller: true is rewritten, and third-party references are kept', () => {
    const set = setWithPolicy('Retain', 'Delete');
    const friends = [
      { apiVersion: 'v1', kind: 'Pod', name: 'another', uid: 'a' },
      { apiVersion: 'v1', kind: 'ConfigMap', name: 'web-0', uid: 'c' },
    ];
    const ownerReferences = [...friends, { ...ownerSet(set), controller: false }];
    const claim = storedClaim('data-web-0', { ownerReferences });
    const pod = { name: 'web-0', uid: 'uid-0', ordinal: 0 };
    expect(claimMatchesPolicy(set, claim, pod)).toBe(false);
    expect(claimWithPolicy(set, claim, pod).metadata.ownerReferences).toEqual([
      ...friends,
      ownerSet(set),
    ]);
  });

  it('SS-269: references to the set and pod are replaced by a single one, and other owners keep their order', () => {
    const set = setWithPolicy('Delete', 'Delete');
    const friend = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', name, uid: name });
    const ownerReferences = [
      friend('a'),
      { ...ownerPod('web-0', 'uid-0'), controller: false },
      friend('b'),
      { ...ownerSet(set), controller: false },
    ];
    const pod = { name: 'web-0', uid: 'uid-0', ordinal: 0 };
    const claim = storedClaim('data-web-0', { ownerReferences });
    expect(claimWithPolicy(set, claim, pod).metadata.ownerReferences).toEqual([
      friend('a'),
      friend('b'),
      ownerSet(set),
    ]);
  });

  it.each([
    { whenScaled: 'Other', whenDeleted: 'Delete' },
    { whenScaled: 'Delete', whenDeleted: 'Other' },
  ])(
    'SS-270: one unknown policy value makes both whenScaled and whenDeleted Retain: %j',
    (persistentVolumeClaimRetentionPolicy) => {
      const set = buildSetWithClaims({ replicas: 1, persistentVolumeClaimRetentionPolicy });
      const claim = claimsIn([
        storedClaim('data-web-0', { ownerReferences: [ownerSet(set)] }),
        storedClaim('data-web-1', { ownerReferences: [ownerPod('web-1', 'uid-1')] }),
      ]);
      const decided = planForPods(set, members(set, ['ready', 'ready']), { claim });
      expect(claimOwners(decided)).toEqual({ 'data-web-0': [], 'data-web-1': [] });
    },
  );

  it("SS-271: without a retention policy, the set's owner reference is removed from a PVC", () => {
    const set = buildSetWithClaims({ replicas: 1 });
    const owned = storedClaim('data-web-0', { ownerReferences: [ownerSet(set)] });
    const decided = planForPods(set, members(set, ['ready']), { claim: claimsIn([owned]) });
    expect(claimOwners(decided)).toEqual({ 'data-web-0': [] });
  });

  it('SS-272, SS-314: claims that are not there are skipped', () => {
    const set = setWithPolicy('Delete', 'Delete');
    const decided = planForPods(set, members(set, ['ready', 'ready']));
    expect(actionTexts(decided)).toEqual(['delete web-1 (condemned)']);
  });

  it('SS-276: changing the policy from Delete to Retain removes the owner references', () => {
    const set = setWithPolicy('Retain', 'Retain', { replicas: 2 });
    const claim = claimsIn([
      storedClaim('data-web-0', { ownerReferences: [ownerSet(set)] }),
      storedClaim('data-web-1', { ownerReferences: [ownerPod('web-1', 'uid-1')] }),
    ]);
    const decided = planForPods(set, members(set, ['ready', 'ready']), { claim });
    expect(claimOwners(decided)).toEqual({ 'data-web-0': [], 'data-web-1': [] });
  });
});
