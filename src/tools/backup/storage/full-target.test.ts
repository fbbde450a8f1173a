import { expect, it } from 'vitest';
import { OrdinalError } from '../../../core/base/errors.ts';
import { explainFullTarget } from './full-target.ts';
import { S3Refusal } from './s3/s3-client.ts';

const ofSystem = (code: string) => Object.assign(new Error(code), { code });
const ofBucket = (reason: string) =>
  new S3Refusal('PUT', { code: 400, body: Buffer.from(`<Code>${reason}</Code>`) } as never);

it.for([
  [ofSystem('ENOSPC'), 'ORD_BACKUP_FULL'],
  [ofSystem('EDQUOT'), 'ORD_BACKUP_FULL'],
  [ofBucket('XMinioStorageFull'), 'ORD_S3'],
  [ofBucket('QuotaExceeded'), 'ORD_S3'],
  [new OrdinalError('ORD_RESTIC', 'client.PutObject: Bucket quota exceeded'), 'ORD_RESTIC'],
] as const)(
  'an out-of-space error names the backup target and how to free space: %s',
  ([error, code]) => {
    expect(explainFullTarget(error, 'nas/nightly')).toMatchObject({
      code,
      message: expect.stringContaining('nas/nightly is full'),
      action: expect.stringContaining('delete old backups'),
    });
  },
);

it.for([ofSystem('EACCES'), ofBucket('AccessDenied')])(
  'an error that is not about space is returned unchanged: %s',
  (error) => {
    expect(explainFullTarget(error, 'nas/nightly')).toBe(error);
  },
);
