import { expect, it } from 'vitest';
import { encodeObject, dropDecodedObject, storedObjectOf, writtenObjectOf } from './stored-view.ts';

const given = () => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'a', labels: { app: 'web' } },
  data: { key: 'value' },
});
const entryOf = (value: Buffer) => ({ key: 'k', value, revision: 7, createRevision: 7 });

it('readers share one object that none of them can change', () => {
  const entry = entryOf(encodeObject(given(), 7));
  const [one, other] = [storedObjectOf(entry).object, storedObjectOf(entry).object];
  expect(one).toBe(other);
  expect(() => Object.assign(one.metadata.labels ?? {}, { app: 'db' })).toThrow(TypeError);
  expect(one).toEqual(JSON.parse(entry.value.toString()));
});

it('every view of a stored entry is equal and frozen, whenever it is created', () => {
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
