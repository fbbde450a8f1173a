import { expect, test } from 'vitest';
import { objectsOf } from '../../../core/client/manifest-objects.ts';
import { linesOf } from '../manifests.fixture.ts';

const found = linesOf('object-too-large');
const map = (name: string, mebibytes: number) => ({
  apiVersion: 'example.com/v1',
  kind: 'Report',
  metadata: { name },
  spec: { text: 'x'.repeat(mebibytes * 2 ** 20) },
});

test('an object above the limit of a request is an error, and a List is judged by its items', () => {
  expect(found({ current: [map('a', 3.1)] })).toMatch(/^error: .*the limit of a request is 3/);
  const list = { apiVersion: 'v1', kind: 'List', items: [map('a', 2), map('b', 2)] };
  expect(found({ current: objectsOf(JSON.stringify(list), 'list.json') })).toBe('');
});
