import { expect, test } from 'vitest';
import type { AnySet } from '../../api/ordinal/any-set.ts';
import { restartsByTemplate } from './application-state.ts';

const owned = { ownerReferences: [{ kind: 'MongoDB', name: 'db', controller: true }] };

test.for<[object, object, boolean]>([
  [{}, {}, true],
  [{}, { updateStrategy: { rollingUpdate: { partition: 0 } } }, true],
  [{}, { updateStrategy: { rollingUpdate: { partition: 1 } } }, false],
  [{}, { updateStrategy: { type: 'OnDelete' } }, false],
  [{}, { paused: true }, false],
  [owned, {}, false],
])('a set with %j and %j restarts by its template: %s', ([metadata, spec, expected]) => {
  expect(restartsByTemplate({ kind: 'StatefulSet', metadata, spec } as AnySet)).toBe(expected);
});
