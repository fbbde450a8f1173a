// A draft in a bucket, beside other commands that write and clean up.
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { sha256 } from '../../format/backup-format.ts';
import { NameTakenError, type BackupLocation } from '../../format/backup-location.ts';
import {
  DATA,
  FIRST_BACKUP,
  PART,
  SECOND_BACKUP,
  writeTestBackup,
} from '../../testing/location-conformance.ts';
import { startS3Server, type S3Server } from '../../testing/s3-server.ts';
import { beginBackup } from '../begin-backup.ts';
import { s3Client } from './s3-client.ts';
import { s3Location } from './s3-location.ts';
import { s3Settings } from './s3-settings.ts';

let server: S3Server;
let place: BackupLocation;
const SUMS = Buffer.from('sums');
const keysOf = (backup: string) =>
  [...server.objects.keys()].filter((key) => key.startsWith(backup));

beforeEach(async () => {
  server = await startS3Server('bucket');
  onTestFinished(() => server.stop());
  // The server dates every file to this time, so no draft is abandoned.
  place = s3Location(s3Client('bucket', await s3Settings(server.environment)), '', () => 0);
});

it.for(['backup.yaml', 'SHA256SUMS'])(
  'a backup fails if a reused part is deleted while %s is uploaded',
  async (file) => {
    await writeTestBackup(place, FIRST_BACKUP);
    const draft = await place.create(SECOND_BACKUP);
    await draft.reuse(PART, { backup: FIRST_BACKUP, file: PART, digest: sha256(DATA) });
    server.refuse = (_, key) => {
      if (key.endsWith(file)) server.objects.delete(`${SECOND_BACKUP}/${PART}`);
      return undefined;
    };
    await draft.write('backup.yaml', DATA);
    await expect(draft.finish(SUMS)).rejects.toThrow(`${PART} was deleted from the bucket`);
    await draft.abandon();
    expect([await place.list(), keysOf(SECOND_BACKUP)]).toEqual([[FIRST_BACKUP], []]);
  },
);

it('neither a discarded file nor a listing that lags behind fails a backup', async () => {
  const draft = await place.create(FIRST_BACKUP);
  for (const file of [PART, 'discarded']) await draft.write(file, DATA);
  await draft.discard('discarded');
  server.rewriteListing = () => '<ListBucketResult></ListBucketResult>';
  await draft.finish(SUMS);
  expect(keysOf(FIRST_BACKUP)).toEqual([`${FIRST_BACKUP}/${PART}`, `${FIRST_BACKUP}/SHA256SUMS`]);
});

it('the name of a draft or of a finished backup is not given out again', async () => {
  await place.create(FIRST_BACKUP);
  await writeTestBackup(place, SECOND_BACKUP);
  const before = [...server.objects.keys()];
  for (const name of [FIRST_BACKUP, SECOND_BACKUP])
    await expect(place.create(name)).rejects.toThrow(NameTakenError);
  expect([...server.objects.keys()]).toEqual(before);
});

it('two backups that begin in the same millisecond keep their own files', async () => {
  const wanted = { created: '2026-12-21T01:00:00.000Z', set: 'shop/web', names: [] };
  const begin = () => beginBackup(place, wanted, () => {});
  const [one, other] = await Promise.all([begin(), begin()]);
  await one.draft.write(PART, DATA);
  await other.draft.write(PART, Buffer.from('other data'));
  await one.draft.finish(SUMS);
  await other.draft.abandon();
  expect([await place.list(), await place.read(one.name, PART)]).toEqual([[one.name], DATA]);
});

it('a cleanup spares a file that its command has not written', async () => {
  const draft = await place.create(FIRST_BACKUP);
  await draft.write(PART, DATA);
  server.objects.set(`${FIRST_BACKUP}/backup.yaml`, { content: DATA, modified: '' });
  await draft.abandon();
  expect(keysOf(FIRST_BACKUP)).toEqual([`${FIRST_BACKUP}/backup.yaml`]);
});
