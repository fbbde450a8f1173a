import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { writeFileSync, rmSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { examineVolumeAt } from './examine-volume.ts';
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
  },
);
