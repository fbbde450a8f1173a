import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { RESTORE_FINALIZER } from '../../../core/api/ordinal/restore-finalizer.ts';
import { RESTORING_ANNOTATION } from '../../../core/api/ordinal/restore-marks.ts';
import { INFO_FILE, sha256, SUMS_FILE } from '../format/backup-format.ts';
import { openBackup } from './open-backup.ts';

test("a restore annotation on a tenant's pod cannot make a restore of all namespaces use an older backup", async () => {
  const [older, newest] = ['20261220T020000Z-all', '20261221T020000Z-all'];
  const from = mkdtempSync(join(tmpdir(), 'ordinal-open-'));
  onTestFinished(() => rmSync(from, { recursive: true }));
  for (const name of [older, newest]) {
    mkdirSync(join(from, name));
    writeFileSync(join(from, name, INFO_FILE), 'format: 1');
    writeFileSync(join(from, name, SUMS_FILE), `${sha256('format: 1')}  ${INFO_FILE}\n`);
  }
  const pod = {
    metadata: { annotations: { [RESTORING_ANNOTATION]: older }, finalizers: [RESTORE_FINALIZER] },
    spec: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] },
  };
  const client = {
    resource: () => ({
      get: async () => ({ metadata: {} }),
      list: async () => ({ metadata: {}, items: [pod] }),
    }),
  };

  await expect(openBackup({ client } as never, { from, mayContinue: true })).rejects.toThrow(
    `an unfinished restore of ${older}, but the newest backup is ${newest}`,
  );
});
