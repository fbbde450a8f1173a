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
  'if the PVCs are empty, %s is reported as data outside the PVCs',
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
])('%s is not reported as data outside the PVCs', (path) =>
  expect(outside([file(path)])).toEqual([]),
);

test('empty files, programs and files of init containers are not reported as data outside the PVCs', () => {
  const others = [{ size: 0 }, { mode: 0o755 }, { modifiedMs: 500 }];
  expect(outside(others.map((more) => file('/srv/rows', more)))).toEqual([]);
});

test('if a PVC is in use, a file outside it is reported only if it looks like data or shadows the PVC', () => {
  const files = [
    onClaim,
    file('/srv/notes'),
    file('/work/app.db', { storage: 'emptyDir' }),
    file('/var/lib/app/data/1'),
    file('/pvc/inner/1', { storage: 'imageVolume' }),
  ];
  expect(outside(files)).toEqual(['/var/lib/app/data/1', '/pvc/inner/1']);
});

test('database files outside the PVC are still reported if the PVC contains only a log', () => {
  const log = file('/pvc/server.log', { storage: 'claim' });
  const files = [log, file('/tmp/dump.rdb'), file('/srv/notes')];
  expect(outside(files)).toEqual(['/tmp/dump.rdb']);
  expect(outside([...files, onClaim])).toEqual([]);
});

test('files outside an empty PVC are not reported if the application is configured to use that PVC', () => {
  const files = [file('/var/lib/app/instance-id')];
  expect(outside(files, [], ['server --dir=/pvc/db'])).toEqual([]);
  expect(outside(files, [], ['server --dir=/pvc2'])).toHaveLength(1);
});

test('--not-data accepts folders and glob patterns, and treats other characters literally', () => {
  const files = ['/srv/a/rows', '/srv/ab/rows', '/x/a.db', '/x/a+db'].map((path) => file(path));
  expect(outside(files, ['/srv/a/', '*.db'])).toEqual(['/srv/ab/rows', '/x/a+db']);
});
