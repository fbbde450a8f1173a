// Proofs of when a claim of an OrdinalSet takes the next step to another storage class.
import { expect, it } from 'vitest';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import type { AnySet, AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { OLD_VOLUME_ANNOTATION } from '../claims.ts';
import {
  actionsOf,
  claimsIn,
  claimTemplate,
  planForPods,
  members,
  storedClaim,
  plannedActionTexts,
} from '../testing/rules-test-kit.ts';
import { buildMember, buildSet, buildSnapshot, NOW_MS, waitTexts } from '../testing/set-builder.ts';
import { COPIED_ANNOTATION, MIGRATION_SET_ANNOTATION, UNCHECKED_ANNOTATION } from './migration.ts';

type Annotations = Record<string, string>;

const ofClass = (storageClassName: string, claim: PersistentVolumeClaim) => ({
  ...claim,
  spec: { ...claim.spec, storageClassName },
});

/** Asks for the class `fast`. */
function fastSet(spec: Partial<AnySetSpec> = {}): AnySet {
  const set: AnySet = buildSet({
    volumeClaimTemplates: [ofClass('fast', claimTemplate('data'))],
  });
  const kind = { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet' };
  const own = { volumeMigration: {}, ...spec };
  return { ...set, ...kind, spec: { ...(set.spec as AnySetSpec), ...own } };
}

function bound(
  name: string,
  { of = 'slow', volume = `of-${name}`, annotations = {} as Annotations } = {},
): PersistentVolumeClaim {
  const claim = ofClass(of, storedClaim(name, { annotations }));
  return { ...claim, spec: { ...claim.spec, volumeName: volume }, status: { phase: 'Bound' } };
}

const slow = [0, 1, 2].map((ordinal) => bound(`data-web-${ordinal}`));
const moved = [bound('data-web-0'), bound('data-web-1'), bound('data-web-2', { of: 'fast' })];
const copied = { [COPIED_ANNOTATION]: 'of-data-web-2 of-next Delete' };
const next = (annotations: Annotations = {}, of = 'fast') =>
  bound('data-web-2-next', {
    of,
    volume: 'of-next',
    annotations: { ...annotations, [MIGRATION_SET_ANNOTATION]: 'web' },
  });

const set = fastSet();
const all = members(set, ['ready', 'ready', 'ready']);
const withoutLast = all.slice(0, 2);
const planned = (pods: typeof all, claims: readonly PersistentVolumeClaim[], of = set) =>
  plannedActionTexts(of, pods, { claim: claimsIn(claims) });

it('OS-404: members whose claims have another class are updated one by one', () => {
  expect(planned(all, slow)).toEqual(['reserve data-web-2']);
  expect(planned(all, [...slow, next()])).toEqual(['delete web-2 (update)']);
  expect(planned(all, moved)).toEqual(['reserve data-web-1']);
  const { status } = planForPods(set, all, { claim: claimsIn(moved) });
  expect(status).toMatchObject({ updatedReplicas: 1 });
  expect(status.conditions).toMatchObject([{ reason: 'Updating' }]);
});

it('OS-404: a member migrates only with volumeMigration, and not if the set is paused or it is below the partition', () => {
  expect(planned(all, slow, fastSet({ volumeMigration: undefined }))).toEqual([]);
  expect(planned(all, slow, fastSet({ paused: true }))).toEqual([]);
  const rollingUpdate = { partition: 2 };
  const held = fastSet({ updateStrategy: { type: 'RollingUpdate', rollingUpdate } });
  expect(planned(all, moved, held)).toEqual([]);
  const withSnapshots = slow.map((claim) => ofClass('fast', claim));
  expect(planned(all, withSnapshots)).toEqual([]);
});

it('OS-404: a migrated member is recreated once its data is copied and its PVC has the new volume', () => {
  const claims = [...slow, next()];
  expect(planned(withoutLast, claims)).toEqual(['copy data-web-2']);
  expect(waitTexts(planForPods(set, withoutLast, { claim: claimsIn(claims) }))[0]).toBe(
    'Pod/web-2 VolumeMigrates: Pod/data-web-2-next status.phase = Succeeded',
  );
  expect(planned(withoutLast, [...slow, next(copied)])).toEqual(['hand-over data-web-2']);
  expect(planned(withoutLast, [...slow.slice(0, 2), next(copied)])).toEqual([
    'hand-over data-web-2',
  ]);
  expect(planned(withoutLast, moved)).toEqual(['create web-2']);
});

it('OS-404: the new volume is as large as the old one, including earlier expansions', () => {
  const grown = bound('data-web-2');
  const resources = { requests: { storage: '5Gi' } };
  grown.spec = { ...grown.spec, resources };
  const claims = [...moved.slice(0, 2), grown];
  const reserved = actionsOf(planForPods(set, all, { claim: claimsIn(claims) })).find(
    (action) => action.type === 'migrate-claim',
  );
  expect(reserved?.migration.claim.spec).toMatchObject({ storageClassName: 'fast', resources });
  expect(planned(withoutLast, [...claims, next()])).toEqual(['abandon data-web-2']);
  const roomy = next();
  roomy.spec = { ...roomy.spec, resources };
  expect(planned(withoutLast, [...claims, roomy])).toEqual(['copy data-web-2']);
});

it('OS-405: a member keeps running until a trial of the helper pod has succeeded', () => {
  const claims = [...slow, next({ [UNCHECKED_ANNOTATION]: 'true' })];
  expect(planned(all, claims)).toEqual(['check data-web-2']);
  expect(waitTexts(planForPods(set, all, { claim: claimsIn(claims) }))[0]).toContain(
    'VolumeMigrates',
  );
  expect(planned(withoutLast, claims)).toEqual(['create web-2']);
});

it("OS-404: the helper pod gets the member's overrides and its other volumes", () => {
  const template = { spec: { nodeSelector: { zone: 'b' } } };
  const volumeClaimTemplates = [ofClass('fast', claimTemplate('data')), claimTemplate('wal')];
  const two = fastSet({ volumeClaimTemplates, overrides: [{ ordinals: [2], template }] } as object);
  const claim = claimsIn([...slow, bound('wal-web-2'), next()]);
  const pods = members(two, ['ready', 'ready']);
  const copy = actionsOf(planForPods(two, pods, { claim })).find(
    ({ type }) => type === 'migrate-claim',
  );
  expect(copy).toMatchObject({ migration: { member: { template }, otherClaims: ['wal-web-2'] } });
});

it('OS-405: a member that is lost before its migration starts is recreated with its old volume', () => {
  expect(planned(withoutLast, slow)).toEqual(['create web-2']);
  const starting = [...withoutLast, buildMember(set, 2, { state: 'pending' })];
  expect(planned(starting, slow)).toEqual([]);
});

it('OS-406: the old volume is released when the member is ready, before the next one migrates', () => {
  const annotations = { [OLD_VOLUME_ANNOTATION]: 'of-old Delete' };
  const claims = [...slow.slice(0, 2), bound('data-web-2', { of: 'fast', annotations })];
  expect(planned([...withoutLast, buildMember(set, 2, { state: 'unready' })], claims)).toEqual([]);
  expect(planned(all, claims)[0]).toBe('finish data-web-2');
});

it('OS-406: the old volume is released only after the member has been ready for 30 seconds', () => {
  const annotations = { [OLD_VOLUME_ANNOTATION]: 'of-old' };
  const claims = ['0', '1', '2'].map((ordinal) =>
    bound(`data-web-${ordinal}`, { of: 'fast', annotations: ordinal === '2' ? annotations : {} }),
  );
  const readyFor = (readySeconds: number) => members(set, ['ready', 'ready', { readySeconds }]);
  expect(planned(readyFor(29), claims)).toEqual([]);
  expect(planForPods(set, readyFor(29), { claim: claimsIn(claims) }).dueAtMs).toBe(NOW_MS + 1000);
  expect(planned(readyFor(30), claims)).toEqual(['finish data-web-2']);
});

it('OS-303: a set is not complete while a member waits to migrate back', () => {
  const reasonWith = (of: string) => {
    const last = bound('data-web-2', { of, annotations: { [OLD_VOLUME_ANNOTATION]: 'of-old' } });
    const claims = [...['0', '1'].map((one) => bound(`data-web-${one}`, { of: 'fast' })), last];
    const pods = members(set, ['ready', 'ready', { readySeconds: 5 }]);
    const { revisions } = buildSnapshot(set, pods);
    const parts = {
      claim: claimsIn(claims),
      revisions: { ...revisions, current: revisions.update },
    };
    return planForPods(set, pods, parts).status.conditions?.[0]?.reason;
  };
  expect(['fast', 'slow'].map(reasonWith)).toEqual(['Complete', 'Updating']);
});

it('OS-407: reverting the storage class abandons the copy, and the member keeps its old volume', () => {
  const back = fastSet({ volumeClaimTemplates: [ofClass('slow', claimTemplate('data'))] });
  expect(planned(withoutLast, [...slow, next()], back)).toEqual(['abandon data-web-2']);
  expect(planned(withoutLast, [...slow, next(copied)], back)).toEqual(['abandon data-web-2']);
  expect(planned(withoutLast, [...slow, next({}, 'other')])).toEqual(['abandon data-web-2']);
  // The old claim has gone: the copy is all there is.
  const last = [...slow.slice(0, 2), next(copied)];
  expect(planned(withoutLast, last, back)).toEqual(['hand-over data-web-2']);
});

it('OS-407: a finished copy is abandoned if the member has run on the old volume since', () => {
  expect(planned(all, [...slow, next(copied)])[0]).toBe('abandon data-web-2');
});

it('OS-407: the copy is abandoned if its member is scaled away or taken offline meanwhile', () => {
  const gone = fastSet({ replicas: 2 });
  const left = (copies: ReturnType<typeof next>[], claims = [...slow, ...copies], of = gone) =>
    plannedActionTexts(of, withoutLast, { claim: claimsIn(claims), copies }).filter((text) =>
      / .*-2$/.test(text),
    );
  expect(left([next()])).toEqual(['abandon data-web-2']);
  expect(left([next(copied)])).toEqual(['abandon data-web-2']);
  const atRest = fastSet({ ordinals: { offline: [2] } });
  expect(left([next()], [...slow, next()], atRest)).toEqual(['abandon data-web-2']);
  // The copy is all there is of the data.
  expect(left([next(copied)], slow.slice(0, 2))).toEqual(['hand-over data-web-2']);
  const without = fastSet({ volumeClaimTemplates: [] });
  expect(left([next()], [...slow, next()], without)).toEqual([
    'create web-2',
    'abandon data-web-2',
  ]);
});

it("OS-405: an unrelated PVC that has the name of the migration's temporary PVC is left alone", () => {
  const theirs = bound('data-web-2-next', { of: 'fast' });
  expect(planned(withoutLast, [...slow, theirs])).toEqual(['create web-2']);
  // Its creation is refused then, and the member stays up.
  expect(planned(all, [...slow, theirs])[0]).toBe('reserve data-web-2');
});
