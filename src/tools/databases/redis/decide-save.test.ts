import { expect, test } from 'vitest';
import { decideSave, flushesItsDump } from './decide-save.ts';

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

const MIB = 2 ** 20;

test.for<[string, { changes?: number; last?: number; free?: number }, boolean]>([
  ['has room for its memory', { free: 25 }, true],
  ['has no dump, and no room for its memory', { free: 23 }, false],
  ['has room for twice its last dump', { last: 5, free: 11 }, true],
  ['has room for less', { last: 5, free: 10 }, false],
  ['has too many changes for that room', { last: 5, free: 11, changes: 1024 }, false],
  ['has countless changes, and room for its memory', { last: 5, free: 25, changes: 1e9 }, true],
  ['does not show its free space', {}, true],
])('a server with 24 MiB of memory that %s', ([, { changes = 50, last, free }, saves]) => {
  const fields = { used_memory: `${24 * MIB}`, rdb_changes_since_last_save: `${changes}` };
  const decision = decideSave({
    info: new Map(Object.entries(fields)),
    hasAppendOnlyFile: false,
    hasSavePoints: true,
    place: 'stored-pvc',
    isWritable: true,
    lacksDump: !last,
    lastDumpBytes: last && last * MIB,
    freeBytes: free && free * MIB,
  });
  expect(decision).toEqual(saves ? 'save' : expect.objectContaining({ is: 'unsaved' }));
});
