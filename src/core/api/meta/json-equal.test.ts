import { expect, test } from 'vitest';
import { decodedEqual, semanticEqual } from './json-equal.ts';

test.each([
  [{ a: 1 }, { a: 1, b: [] }, true, true],
  [{ a: 1 }, { a: 1, b: {} }, true, false],
  [{ a: [{ b: {} }] }, { a: [{}] }, true, false],
  [undefined, [], true, true],
  [undefined, {}, true, false],
  [{ a: {} }, { a: {} }, true, true],
])(
  'API-305: semanticEqual() and decodedEqual() give the expected results for %j and %j',
  (left, right, semantic, decoded) => {
    expect([semanticEqual(left, right), decodedEqual(left, right)]).toEqual([semantic, decoded]);
    expect([semanticEqual(right, left), decodedEqual(right, left)]).toEqual([semantic, decoded]);
  },
);
