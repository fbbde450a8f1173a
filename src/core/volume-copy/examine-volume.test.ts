import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { writeFileSync, rmSync, mkdtempSync, readdirSync, watch } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { checkWritable, examineVolumeAt } from './examine-volume.ts';
import type { Shell } from './helper-job.ts';
import { localShell } from './local-shell.fixture.ts';

let root: string;
const sh = (script: string) => execFileSync('sh', ['-ec', script], { cwd: root, stdio: 'pipe' });
beforeEach(() => void (root = mkdtempSync(join(tmpdir(), 'ordinal-look-'))));
afterEach(() => rmSync(root, { recursive: true }));

const claimOf = (volumeMode: string, annotations = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data', annotations },
  spec: { volumeMode },
});
const hasBusyBox = spawnSync('busybox', ['true']).status === 0;

describe.skipIf(process.platform !== 'linux').each(['sh', ...(hasBusyBox ? ['busybox sh'] : [])])(
  'with %s',
  (program) => {
    const look = async (claim = claimOf('Filesystem')) => {
      const local = localShell({ sh: program.split(' ') });
      // A file stands for the device.
      const shell: Shell = {
        exec: (script) => local.exec(script.replace('blockdev --getsize64', 'stat -c %s')),
      };
      const seen = await examineVolumeAt(shell, claim, join(root, 'volume'));
      return seen.is === 'empty' ? 'empty' : seen.found;
    };

    it.each([
      ['true', /^empty$/],
      ["mkdir lost+found .snapshot .zfs '#recycle'; touch .snapshot/hourly", /^empty$/],
      ['touch .accesslog .stats .config', /^empty$/],
      ['mkdir .config', /^\.config$/],
      ['ln -s nowhere link', /^link$/],
      ["touch '\n'", /^$/],
      ['touch $(seq 2000)', /^\d+(, \d+){4}$/],
      ['rmdir ../volume', /cannot be read/],
    ])(
      'a file system is reported as empty, or with its entries or read error, after the script %j',
      async (script, found) => {
        sh(`mkdir volume; cd volume; ${script}`);
        expect(await look()).toMatch(found);
      },
    );

    it.each([
      [8, undefined, 'empty'],
      [8, 5_000_000, 'data on its device'],
      [65, 65 * 2 ** 20 - 1, 'data on its device'],
    ])(
      'a device of %i MiB counts as empty only if all its bytes are zero (non-zero byte at: %s)',
      async (mebibytes, at, found) => {
        sh(`truncate -s ${mebibytes}M volume`);
        if (at) sh(`printf x | dd of=volume bs=1 seek=${at} conv=notrunc`);
        expect(await look(claimOf('Block'))).toBe(found);
      },
    );

    it('a device with random bytes counts as empty only if it was dynamically provisioned', async () => {
      writeFileSync(
        join(root, 'volume'),
        createHash('shake128', { outputLength: 2 ** 20 }).digest(),
      );
      expect(await look(claimOf('Block'))).toBe('random bytes on its device');
      expect(
        await look(claimOf('Block', { 'volume.kubernetes.io/storage-provisioner': 'disk' })),
      ).toBe('empty');
    });

    /** Checks the write access of a user who is not root, on a file system of this type. */
    const check = (fileSystem: string) => {
      const uid = process.getuid?.() === 0 ? { uid: 1000 } : {};
      const local = localShell({ sh: program.split(' '), ...uid });
      const shell: Shell = {
        exec: (script) => local.exec(script.replace(/stat -f -c %T [^)]+/, `echo ${fileSystem}`)),
      };
      sh(`chmod 755 .; chown -R ${uid.uid ?? '$(id -u)'} volume`);
      return checkWritable(shell, { kind: 'tar', path: join(root, 'volume'), claim: 'data' });
    };

    it.each([
      ['ext2/ext3', []],
      ['xfs', []],
      ['nfs', ['.ordinal-restore-probe']],
    ])('the test of write access on %s shows the application %j', async (fileSystem, files) => {
      sh('mkdir volume');
      const seen = new Set<string | null>();
      const watcher = watch(join(root, 'volume'), (_, name) => seen.add(name));
      onTestFinished(() => watcher.close());
      await check(fileSystem);
      expect(readdirSync(join(root, 'volume'))).toEqual([]);
      // Events arrive in order, so this one is the last.
      sh('touch volume/last');
      await expect.poll(() => seen.has('last')).toBe(true);
      expect([...seen].filter((name) => name !== 'last' && name !== 'volume')).toEqual(files);
    });

    it.each(['xfs', 'nfs'])('a volume on %s that takes no file is refused', async (fileSystem) => {
      sh('mkdir -m 555 volume');
      await expect(check(fileSystem)).rejects.toThrow('write to PVC data: Permission denied');
    });
  },
);
