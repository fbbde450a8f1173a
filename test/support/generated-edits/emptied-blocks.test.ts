import { expect, test } from 'vitest';
import type { Json } from '../../../src/core/api/meta/object.ts';
import { withoutEmptiedBlocks } from './emptied-blocks.ts';

const having = (capabilities?: Json): Json => ({
  containers: [{ name: 'main', securityContext: capabilities ? { capabilities } : {} }],
});

test('OS-112: a block that held nothing but nulls and was emptied is exempt', () => {
  expect(withoutEmptiedBlocks(having({}), having({ add: null }), having({}))).toEqual(having());
});

test.each<[string, Json, Json, Json]>([
  ['held a value', {}, { add: ['NET_ADMIN'] }, {}],
  ['held a value beside a null', {}, { add: null, drop: ['ALL'] }, {}],
  ['was empty already', {}, {}, {}],
  ['still holds its null', {}, { add: null }, { add: null }],
  ['is stored with a value', { drop: ['ALL'] }, { add: null }, {}],
])('OS-112: a block that %s is compared', (_title, stored, before, now) => {
  expect(withoutEmptiedBlocks(having(stored), having(before), having(now))).toEqual(having(stored));
});
