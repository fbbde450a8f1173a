import { expect, test } from 'vitest';
import type { Json } from '../../../core/api/meta/object.ts';
import { applyMergePatch } from '../../../core/api/meta/patch/merge-patch.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf } from '../../../core/api/ordinal/members.ts';
import { overriddenFieldsOf } from '../../../core/api/ordinal/move-record.ts';
import { hasOverriddenFields, overriddenFieldsPatch, specForRunning } from './shape.ts';
import { setWith } from './views.fixture.ts';

const own = {
  replicas: 3,
  ordinals: { start: 5 },
  minAvailable: 2,
  persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
} as const;
const patched = (set: AnySet, spec: object) =>
  applyMergePatch(set as unknown as Json, { spec } as Json) as unknown as AnySet;

test.each(['StatefulSet', 'OrdinalSet'])(
  'the spec that a move gives to a %s runs exactly the wanted ordinals',
  (kind) => {
    for (const running of [[], [5], [6, 7], [5, 6, 7]]) {
      expect(runningOrdinalsOf(setWith(specForRunning(kind, own, running)))).toEqual(running);
    }
  },
);

test('a move pauses an OrdinalSet and keeps its replicas, so that no leave hook or update runs', () => {
  expect(specForRunning('OrdinalSet', own, [5])).toMatchObject({ replicas: 3, paused: true });
});

test('the fields that a move overrides are restored exactly', () => {
  const shape = specForRunning('OrdinalSet', own, [5]);
  const during = patched(setWith(own), overriddenFieldsPatch(setWith(own), shape));
  expect(hasOverriddenFields(during, shape)).toBe(true);
  expect(overriddenFieldsOf(patched(during, overriddenFieldsPatch(during, own)))).toEqual(own);
});
