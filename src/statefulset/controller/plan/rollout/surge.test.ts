// Proofs of updates with more members than usual.
import { describe, expect, it } from 'vitest';
import type { Pod } from '../../../../core/api/generated/types.ts';
import type { AnyRollingUpdate, AnySet, AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { members, parallel, plannedActionTexts } from '../testing/rules-test-kit.ts';
import {
  buildMember,
  buildSet,
  DEFAULT_OPTIONS,
  NEW_REVISION,
  OLD_REVISION,
  type PodCondition,
} from '../testing/set-builder.ts';

const buildOrdinalSet = (rollingUpdate: AnyRollingUpdate = {}, spec: Partial<AnySetSpec> = {}) => {
  const set: AnySet = buildSet();
  const kind = { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet' };
  const updateStrategy = {
    type: 'RollingUpdate',
    rollingUpdate: { maxSurge: 1, ...rollingUpdate },
  };
  return { ...set, ...kind, spec: { ...(set.spec as AnySetSpec), updateStrategy, ...spec } };
};

/** `+` for a member of the new template. */
const build = (set: AnySet, ...states: (PodCondition | `+${string}`)[]): Pod[] =>
  states.map((state, ordinal) => {
    const isNew = typeof state === 'string' && state.startsWith('+');
    const condition = (isNew ? state.slice(1) : state) as PodCondition;
    const revision = isNew ? 'web-new' : 'web-old';
    const pod = buildMember(set, ordinal, { state: condition, revision });
    if (ordinal < 3) return pod;
    const annotations = { 'apps.ordinal.dev/extra': 'true' };
    return { ...pod, metadata: { ...pod.metadata, annotations } };
  });

describe('OS-320: a surge member', () => {
  it('is created before the update, and removed when all members are updated', () => {
    const set = buildOrdinalSet();
    const next = (...states: Parameters<typeof build>[1][]) =>
      plannedActionTexts(set, build(set, ...states));
    expect(next('ready', 'ready', 'ready')).toEqual(['create web-3']);
    expect(next('ready', 'ready', 'ready', '+pending')).toEqual([]);
    expect(next('ready', 'ready', 'ready', '+ready')).toEqual(['delete web-2 (update)']);
    expect(next('ready', '+ready', '+ready', '+ready')).toEqual(['delete web-0 (update)']);
    expect(next('+pending', '+ready', '+ready', '+ready')).toEqual([]);
    expect(next('+ready', '+ready', '+ready', '+ready')).toEqual(['delete web-3 (condemned)']);
    expect(next('+ready', '+ready', '+ready')).toEqual([]);
  });

  it('stays while a member is being replaced, even if the template is reverted', () => {
    const set = buildOrdinalSet({}, parallel);
    const revisions = { current: OLD_REVISION, update: OLD_REVISION, collisionCount: 0 };
    const pods = build(set, 'ready', 'ready', 'terminating', '+ready');
    const options = { ...DEFAULT_OPTIONS, maxUnavailable: true };
    expect(plannedActionTexts(set, pods, { revisions, options })).toEqual([]);
  });

  it('does not make maxUnavailable larger', () => {
    const set = buildOrdinalSet({ maxUnavailable: '50%' });
    const options = { ...DEFAULT_OPTIONS, maxUnavailable: true };
    const pods = build(set, 'ready', 'ready', 'ready', '+ready');
    expect(plannedActionTexts(set, pods, { options })).toEqual(['delete web-2 (update)']);
  });

  it('is created at most once for each member that needs the update', () => {
    const set = buildOrdinalSet({ maxSurge: '100%', partition: 1 }, parallel);
    expect(plannedActionTexts(set, build(set, 'ready', 'ready', 'ready'))).toEqual([
      'create web-3',
      'create web-4',
    ]);
    const late = build(set, 'ready', 'ready', '+ready', '+ready', '+ready');
    expect(plannedActionTexts(set, late)).toEqual([
      'delete web-4 (condemned)',
      'delete web-1 (update)',
    ]);
  });

  it('is created only after the pods of a scale-down are gone', () => {
    const set = buildOrdinalSet({ maxUnavailable: 1 }, { replicas: 2 });
    const pods = members(set, ['ready', 'ready', 'unready'], 'web-old');
    expect(plannedActionTexts(set, pods)).toEqual(['delete web-2 (condemned)']);
    expect(plannedActionTexts(set, pods.slice(0, 2))).toEqual(['create web-2']);
  });

  it('is not created if the quorum would still allow no update (OS-323)', () => {
    const resting = { minAvailable: 'Majority', ordinals: { offline: [0] } };
    const set = buildOrdinalSet({}, resting);
    const pods = members(set, ['ready', 'ready', 'ready'], 'web-old').slice(1);
    expect(plannedActionTexts(set, pods)).toEqual([]);
    const two = buildOrdinalSet({ maxSurge: 2 }, resting);
    expect(plannedActionTexts(two, pods)).toEqual(['create web-3']);
  });

  it('is kept, but not created, while the set is paused', () => {
    const set = buildOrdinalSet({}, { paused: true });
    expect(plannedActionTexts(set, build(set, 'ready', 'ready', 'ready'))).toEqual([]);
    expect(plannedActionTexts(set, build(set, 'ready', 'ready', '+ready', '+ready'))).toEqual([]);
  });

  it('is not created for a lost pod or for a new set', () => {
    const set = buildOrdinalSet();
    const revisions = { current: NEW_REVISION, update: NEW_REVISION, collisionCount: 0 };
    const pods = members(set, ['ready', 'ready', 'ready']);
    expect(plannedActionTexts(set, pods.slice(0, 2), { revisions })).toEqual(['create web-2']);
    expect(plannedActionTexts(set, [], { revisions })).toEqual(['create web-0']);
    const scaledDown = members(set, ['ready', 'ready', 'unready', 'ready']);
    expect(
      plannedActionTexts({ ...set, spec: { ...set.spec!, ...parallel } }, scaledDown, {
        revisions,
      }),
    ).toEqual(['delete web-3 (condemned)']);
  });
});
