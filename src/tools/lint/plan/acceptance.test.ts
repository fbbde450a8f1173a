import { expect, test } from 'vitest';
import { misdirected } from './acceptance.ts';
import type { Finding } from './finding.ts';

const object = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' } };
const finding = { rule: 'pvc-deleted', severity: 'error', object } as Finding;
const entry = (name: string) => ({ rule: 'pvc-deleted', object: name, reason: 'a cache' }) as const;

test('an entry with a mistyped object is reported while its rule has an open finding', () => {
  expect(misdirected([entry('pvc/dtaa')], [finding])).toEqual([entry('pvc/dtaa')]);
  expect(misdirected([entry('pvc/data')], [finding])).toEqual([]);
  expect(misdirected([entry('pvc/old')], [{ ...finding, accepted: 'a cache' }])).toEqual([]);
});
