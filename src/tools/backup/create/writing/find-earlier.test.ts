import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { operationContextOf } from '../../../../core/volume-copy/operation-context.ts';
import { damagedBackupError } from '../../format/backup-format.ts';
import { storeDamage, storeFailure } from '../../format/verifications.ts';
import { openLocation } from '../../storage/open-location.ts';
import { startS3Server } from '../../testing/s3-server.ts';
import { PartWriter } from './part-writer.ts';
import { writeBackup, type NewBackup } from './write-backup.ts';

const work = operationContextOf({});
const cluster = {
  client: { resource: () => ({ get: async () => ({ metadata: { uid: 'here' } }) }) },
} as unknown as OpenCluster;

const collect: NewBackup['collect'] = async (output) => {
  const volume = { namespace: 'shop', claim: 'data', kind: 'tar', compression: 'gz' } as const;
  const writer = new PartWriter({ volume, fingerprint: String, earlierSegments: [] }, output);
  await writer.push(Buffer.from('rows'));
  await writer.finish([{ parts: await writer.endSegment() }]);
  return { objects: [], leftOut: [] };
};

test.for(['backups', 'web.tar', 's3://bucket'])(
  'after a verification has found damage in %s, one backup reuses nothing, not even of a later one',
  async (target) => {
    const root = mkdtempSync(join(tmpdir(), 'ordinal-earlier-'));
    const server = await startS3Server('bucket');
    onTestFinished(() => server.stop().then(() => rmSync(root, { recursive: true })));
    const location = target.startsWith('s3:') ? target : join(root, target);
    const { place } = await openLocation(location, server.environment);
    const next = () =>
      writeBackup(place, { cluster, set: 'shop/web', objects: [], keep: 9, collect }, work);
    const { name } = await next();
    const subject = { place, backup: name, scope: 'shop.web', namespace: 'shop' };
    const error = damagedBackupError(name, 'a part');
    await storeFailure(subject, 'it has crashed', error);
    const later = await next();
    await storeDamage(subject, error, work);
    const [fresh, following] = [await next(), await next()];
    expect([later.newBytes, fresh.newBytes, following.newBytes]).toEqual([0, 4, 0]);
  },
);
