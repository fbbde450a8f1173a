import { expect, it } from 'vitest';
import { encodeObject, dropDecodedObject, storedObjectOf, writtenObjectOf } from './stored-view.ts';

const given = () => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'a', labels: { app: 'web' } },
  data: { key: 'value' },
});
const entryOf = (value: Buffer) => ({ key: 'k', value, revision: 7, createRevision: 7 });

it('all readers of a stored entry get the same frozen object', () => {
  const entry = entryOf(encodeObject(given(), 7));
  const one = storedObjectOf(entry).object;
  const other = storedObjectOf(entry).object;
  expect(one).toBe(other);
  expect(() => Object.assign(one.metadata.labels ?? {}, { app: 'db' })).toThrow(TypeError);
  expect(one).toEqual(JSON.parse(entry.value.toString()));
});

it('every object decoded from a stored entry is equal and frozen, also after the cached one is dropped', () => {
  const entry = entryOf(encodeObject(given(), 7));
  const reply = writtenObjectOf(entry);
  const early = storedObjectOf(entry);
  const answered = reply.object;
  dropDecodedObject(entry);
  const late = storedObjectOf(entry).object;
  for (const object of [answered, early.object, late]) {
    expect(object).toEqual(JSON.parse(entry.value.toString()));
    expect(Object.isFrozen(object.metadata.labels)).toBe(true);
  }
});
