import { expect, test } from 'vitest';
import type { WrittenFile } from '../../../core/api/ordinal/written-files.ts';
import { dataOutsideClaims, mentionsPath } from './data-files.ts';

const file = (path: string, more: Partial<WrittenFile> = {}): WrittenFile => {
  return { path, size: 10, mode: 0o644, modifiedMs: 2000, storage: 'container', ...more };
};
const onClaim = file('/pvc/rows', { storage: 'claim' });
const outside = (files: WrittenFile[], notData: string[] = [], settings: string[] = []) =>
  dataOutsideClaims({
    files,
    startedMs: 1000,
    claimPaths: ['/pvc'],
    notData,
    namesMount: mentionsPath(settings, ['/pvc']),
  }).map(({ path }) => path);

test.each(['/srv/rows', '/var/lib/app/catalog', '/tmp/kafka-logs/meta.properties', '/x/dump.rdb'])(
  'with empty PVCs, %s is data',
  (path) => expect(outside([file(path)])).toEqual([path]),
);

test.each([
  '/tmp/x',
  '/var/log/app/today',
  '/opt/app/server.log',
  '/var/cache/app/index.db',
  '/root/.cache/x',
  '/run/app/state',
  '/etc/app/generated',
  '/opt/app/redis.conf',
  '/home/app/.history',
])('%s is not data', (path) => expect(outside([file(path)])).toEqual([]));

test('empty files, programs and files of init containers are not data', () => {
  const others = [{ size: 0 }, { mode: 0o755 }, { modifiedMs: 500 }];
  expect(outside(others.map((more) => file('/srv/rows', more)))).toEqual([]);
});

test('beside a PVC in use, only a file that looks like data or hides the PVC counts', () => {
  const files = [
    onClaim,
    file('/srv/notes'),
    file('/work/app.db', { storage: 'emptyDir' }),
    file('/var/lib/app/data/1'),
    file('/pvc/inner/1', { storage: 'imageVolume' }),
  ];
  expect(outside(files)).toEqual(['/var/lib/app/data/1', '/pvc/inner/1']);
});

test('a log on the PVC does not excuse the files of a database elsewhere', () => {
  const log = file('/pvc/server.log', { storage: 'claim' });
  const files = [log, file('/tmp/dump.rdb'), file('/srv/notes')];
  expect(outside(files)).toEqual(['/tmp/dump.rdb']);
  expect(outside([...files, onClaim])).toEqual([]);
});

test('an empty PVC that the application is told to use is no evidence', () => {
  const files = [file('/var/lib/app/instance-id')];
  expect(outside(files, [], ['server --dir=/pvc/db'])).toEqual([]);
  expect(outside(files, [], ['server --dir=/pvc2'])).toHaveLength(1);
});

test('--not-data takes folders and patterns, and other characters literally', () => {
  const files = ['/srv/a/rows', '/srv/ab/rows', '/x/a.db', '/x/a+db'].map((path) => file(path));
  expect(outside(files, ['/srv/a/', '*.db'])).toEqual(['/srv/ab/rows', '/x/a+db']);
});
