import { expect, test } from 'vitest';
import { EXCLUDE_ANNOTATION } from '../plan/excluded-claims.ts';
import { excludedPaths } from './exclusions.ts';

const pathsOf = (value: string) =>
  excludedPaths({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { annotations: { [EXCLUDE_ANNOTATION]: value } },
  });

test('paths are separated by commas or lines', () => {
  expect(pathsOf(' /cache/, /logs/a b.log,\r\n/tmp\n')).toEqual(['cache', 'logs/a b.log', 'tmp']);
  expect(['True', 'false', ''].flatMap(pathsOf)).toEqual([]);
});

test.each(['yes', '/', '/a/../b', '/*.log', "/it's", '/$HOME'])(
  'the invalid exclusion path %s is refused',
  (value) => {
    expect(() => pathsOf(value)).toThrow('has the invalid path');
  },
);
