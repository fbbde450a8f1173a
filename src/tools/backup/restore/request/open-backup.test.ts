import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { RESTORE_FINALIZER } from '../../../../core/api/ordinal/restore-finalizer.ts';
import { RESTORING_ANNOTATION } from '../../../../core/api/ordinal/restore-marks.ts';
import { INFO_FILE, sha256, SUMS_FILE } from '../../format/backup-format.ts';
import { openBackup } from './open-backup.ts';

function locationWith(descriptions: Record<string, string>): string {
  const from = mkdtempSync(join(tmpdir(), 'ordinal-open-'));
  onTestFinished(() => rmSync(from, { recursive: true }));
  for (const [name, text] of Object.entries(descriptions)) {
    mkdirSync(join(from, name));
    writeFileSync(join(from, name, INFO_FILE), text);
    writeFileSync(join(from, name, SUMS_FILE), `${sha256(text)}  ${INFO_FILE}\n`);
  }
  return from;
}

const clientWith = (...items: object[]) => ({
  resource: () => ({
    get: async () => ({ metadata: {} }),
    list: async () => ({ metadata: {}, items }),
  }),
});

test("a cluster without a link gets no other cluster's members of a divided set", async () => {
  const from = locationWith({
    '20261220T020000Z-shop.db': '{ format: 1, divided: [{ cluster: a }] }',
    '20261221T020000Z-shop.db': '{ format: 1, divided: [{ cluster: b }] }',
  });
  await expect(openBackup({ client: clientWith() } as never, { from })).rejects.toThrow(
    'each with other members',
  );
});

test("a restore annotation on a tenant's pod cannot make a restore of all namespaces use an older backup", async () => {
  const older = '20261220T020000Z-all';
  const newest = '20261221T020000Z-all';
  const from = locationWith({ [older]: 'format: 1', [newest]: 'format: 1' });
  const pod = {
    metadata: { annotations: { [RESTORING_ANNOTATION]: older }, finalizers: [RESTORE_FINALIZER] },
    spec: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] },
  };
  const client = clientWith(pod);

  await expect(openBackup({ client } as never, { from, mayContinue: true })).rejects.toThrow(
    `an unfinished restore of ${older}, but the newest backup is ${newest}`,
  );
});
