import { expect, test } from 'vitest';
import { flushesItsDump } from './decide-save.ts';

test.for<[string, Record<string, string>, boolean]>([
  ['Redis 6.2', { redis_version: '6.2.14' }, false],
  ['Redis 7.0.2', { redis_version: '7.0.2' }, false],
  ['Redis 7.0.3', { redis_version: '7.0.3' }, true],
  ['Redis 7.0.15', { redis_version: '7.0.15' }, true],
  ['Redis 10', { redis_version: '10.0.0' }, true],
  ['Valkey', { redis_version: '7.2.4', valkey_version: '9.1.0' }, true],
  ['KeyDB without a version', { redis_version: '255.255.255', mvcc_depth: '0' }, false],
  ['an unknown server', {}, false],
])('whether %s flushes the rename of its dump', ([, info, flushes]) => {
  expect(flushesItsDump(new Map(Object.entries(info)))).toBe(flushes);
});
