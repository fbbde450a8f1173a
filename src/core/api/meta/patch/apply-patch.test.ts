import { expect, test } from 'vitest';
import type { JsonObject } from '../object.ts';
import { applyStrategicMerge } from './strategic-merge.ts';
import { builtinTypes } from '../type-model.ts';
import { createClientSideApplyPatch } from './apply-patch.ts';
import { changedFields } from '../changed-fields.ts';

const container = (name: string, env: readonly string[]) => ({
  name,
  env: env.map((entry) => ({ name: entry, value: '1' })),
});
const podOf = (containers: object[], metadata: object = {}) =>
  ({ metadata, spec: { containers } }) as unknown as JsonObject;

/** The live object after the manifest `before` was followed by `manifest`. */
function apply(live: JsonObject, before: JsonObject, manifest: JsonObject): JsonObject {
  const type = { form: 'object', name: 'Pod' } as const;
  const patch = createClientSideApplyPatch(before, manifest, { model: builtinTypes, type });
  return applyStrategicMerge(live, patch, { type: 'Pod', model: builtinTypes });
}

test('fields that were removed from the manifest are deleted, and fields that other clients set are kept', () => {
  const before = podOf([container('a', ['X', 'Y']), container('b', [])], { labels: { l: '1' } });
  const live = podOf(
    [container('a', ['X', 'Y', 'OTHER']), container('b', []), container('c', [])],
    {
      labels: { l: '1', other: '1' },
      finalizers: ['x.io/other'],
    },
  );
  const after = apply(live, before, podOf([container('a', ['Y'])]));
  expect(after).toEqual(
    podOf([container('a', ['Y', 'OTHER']), container('c', [])], {
      finalizers: ['x.io/other'],
    }),
  );
});

test('lists take the order of the manifest', () => {
  const before = podOf([container('a', ['X', 'Y'])]);
  expect(apply(before, before, podOf([container('a', ['Y', 'X'])]))).toEqual(
    podOf([container('a', ['Y', 'X'])]),
  );
});

test('changedFields() reports the path of each changed field, with list items identified by name', () => {
  const names = (from: object, to: object) => changedFields(from, to).map(({ field }) => field);
  const live = podOf([container('a', ['X'])], { resourceVersion: '1' });
  expect(names(live, podOf([container('a', ['X'])], { resourceVersion: '2' }))).toEqual([]);
  expect(names(live, podOf([container('a', ['X', 'Y']), container('b', [])]))).toEqual([
    'spec.containers[a].env[Y]',
    'spec.containers[b]',
  ]);
  const swapped = podOf([container('b', []), container('a', [])]);
  expect(names(podOf([container('a', []), container('b', [])]), swapped)).toEqual([
    'spec.containers',
  ]);
});
