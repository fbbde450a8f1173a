// The search in a container with host programs. Folders stand in for its mounts.
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { strayFilesScript } from './stray-files.ts';

/** A change time cannot be set, so directories are made old by a pod from the future. */
const AFTER_THE_DIRECTORIES_MS = Date.now() + 3_600_000;

function setUp(mounts: Readonly<Record<string, string>>) {
  const top = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'stray-')));
  onTestFinished(() => fs.rmSync(top, { recursive: true }));
  const table = Object.entries(mounts).map(
    ([path, kind]) => `none ${join(top, path).replaceAll(' ', '\\040')} ${kind} 0 0\n`,
  );
  fs.writeFileSync(join(top, 'mounts'), table.join(''));
  const container = { name: 'app', volumeMounts: [{ name: 'data', mountPath: `${top}/data` }] };
  return {
    top,
    write: (path: string) => {
      fs.mkdirSync(dirname(join(top, path)), { recursive: true });
      fs.writeFileSync(join(top, path), 'text');
    },
    search: (hostPodCreatedMs: number, unknownOption = '-none') => {
      const search = { sinceMs: Date.now() - 60_000, database: undefined, hostPodCreatedMs };
      const script = strayFilesScript(container, search).replace('/proc/mounts', `${top}/mounts`);
      // The folder also stands in for the root.
      const find = `find() {
        case "$*" in *${unknownOption}*) return 1 ;; esac
        start=$1; shift; [ "$start" != / ] || start=${top}; command find "$start" "$@"
      }`;
      const output = execFileSync('sh', ['-c', `${find}\n${script}`], { encoding: 'utf8' });
      return [...new Set(output.replaceAll(top, '').split('\n').filter(Boolean))];
    },
  };
}

test('only those directories of an overlay are searched that are newer than the pod', () => {
  const { write, search } = setUp({ root: 'overlay rw' });
  write('root/var/lib/dump.rdb');
  expect(search(Date.now())).toEqual(['/root/var/lib/dump.rdb']);
  expect(search(AFTER_THE_DIRECTORIES_MS)).toEqual([]);
});

test('a mount below an old directory is searched completely', () => {
  const { write, search } = setUp({ root: 'overlay rw', 'root/srv/my 2 files': 'ext4 rw,nodev' });
  write('root/srv/my 2 files/redis/dump.rdb');
  expect(search(AFTER_THE_DIRECTORIES_MS)).toEqual(['/root/srv/my 2 files/redis/dump.rdb']);
});

test('read-only mounts, volumes and the mounts inside a volume are not searched', () => {
  const mounts = { usr: 'ext4 ro,nodev', data: 'xfs rw', 'data/inner': 'ext4 rw' };
  const { write, search } = setUp(mounts);
  for (const path of Object.keys(mounts)) write(`${path}/dump.rdb`);
  expect(search(Date.now())).toEqual([]);
});

test('the search covers everything if change times or mounts cannot be read', () => {
  const { top, write, search } = setUp({ root: 'overlay rw' });
  write('elsewhere/dump.rdb');
  expect(search(Date.now())).toEqual([]);
  expect(search(Date.now(), '-newerct')).toEqual(['/elsewhere/dump.rdb']);
  fs.rmSync(join(top, 'mounts'));
  expect(search(Date.now())).toEqual(['/elsewhere/dump.rdb']);
});
