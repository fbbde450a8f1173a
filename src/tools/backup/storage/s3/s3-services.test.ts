// What real services do that a simple bucket does not: they archive, protect, redirect and refuse.
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { type Warn } from '../../../../core/base/pure/warning.ts';
import { formatSums, sha256 } from '../../format/backup-format.ts';
import type { BackupLocation } from '../../format/backup-location.ts';
import { listBackups, readBackup } from '../../read/read-backup.ts';
import { removeExpiredBackups } from '../../retention/remove-old.ts';
import { startS3Server, type S3Server } from '../../testing/s3-server.ts';
import { openLocation } from '../open-location.ts';
import { s3Client } from './s3-client.ts';
import { s3Location } from './s3-location.ts';
import { s3Settings } from './s3-settings.ts';

const OLD = '20261220T010000.000Z-shop.web';
const NEW = '20261221T010000.000Z-shop.web';
const FILES = { 'backup.yaml': 'format: 1\ncluster: a\n', 'objects.yaml': '' };
let server: S3Server;
let place: BackupLocation;

beforeEach(async () => {
  server = await startS3Server('bucket');
  onTestFinished(() => server.stop());
  place = s3Location(s3Client('bucket', await s3Settings(server.environment)), '', Date.now);
});

async function write(name: string, warn?: Warn): Promise<void> {
  const draft = await place.create(name, warn);
  const files = Object.entries(FILES);
  for (const [file, text] of files) await draft.write(file, Buffer.from(text));
  const sums = new Map(files.map(([file, text]) => [file, sha256(text)]));
  await draft.finish(Buffer.from(formatSums(sums)));
}

it('an archived backup is listed as such, and does not keep a newer one from being read', async () => {
  for (const name of [OLD, NEW]) await write(name);
  server.refuse = ({ method }, key) =>
    method === 'GET' && key.startsWith(OLD) ? [403, '<Code>InvalidObjectState</Code>'] : undefined;
  expect(await listBackups(place)).toMatchObject([{ isArchived: true }, { info: { format: 1 } }]);
  expect((await readBackup({ place }, 'shop.web')).name).toBe(NEW);
  const named = readBackup({ place, backup: OLD }, 'shop.web');
  await expect(named).rejects.toMatchObject({ code: 'ORD_BACKUP_ARCHIVED' });
});

const RETRIEVING = 'ongoing-request="true"';
const RETRIEVED = 'ongoing-request="false", expiry-date="Fri, 01 Jan 2027 00:00:00 GMT"';

it.for<[string, Record<string, string>, boolean]>([
  ['GLACIER', {}, true],
  ['DEEP_ARCHIVE', { 'x-amz-restore': RETRIEVING }, true],
  ['DEEP_ARCHIVE', { 'x-amz-restore': RETRIEVED }, false],
  ['GLACIER_IR', {}, false],
  ['INTELLIGENT_TIERING', {}, false],
  ['INTELLIGENT_TIERING', { 'x-amz-archive-status': 'ARCHIVE_ACCESS' }, true],
])(
  "if only a backup's large files have the storage class %s and the headers %j, isArchived() returns %s",
  async (row) => {
    const [storageClass, more, isArchived] = row;
    for (const name of [OLD, NEW]) await write(name);
    const headers = { 'x-amz-storage-class': storageClass, ...more };
    const part = { content: Buffer.alloc(200_000), modified: '', headers };
    server.objects.set(`${OLD}/volumes/shop/data.tar.gz.000000`, part);
    expect(await place.isArchived?.(OLD)).toBe(isArchived);
    expect(await place.isArchived?.(NEW)).toBe(false);
  },
);

it.for(['a+b', '100%'])(
  'listing works with an S3 service that does not URL-encode the prefix %s',
  async (at) => {
    ({ place } = await openLocation(`s3://bucket/${at}`, server.environment));
    server.rewriteListing = decodeURIComponent;
    await write(OLD);
    expect(await place.list()).toEqual([OLD]);
    await place.remove(OLD);
    expect(server.objects.size).toBe(0);
  },
);

it('a listing that cannot be continued is an error, because it lacks the newest backups', async () => {
  for (const day of [1, 2, 3, 4]) await write(`2026120${day}T010000.000Z-all`);
  server.rewriteListing = (xml) => xml.replaceAll('NextContinuationToken', 'NextMarker');
  await expect(place.list()).rejects.toThrow('only part of a listing');
});

it.for(['my_backups', 'MyBackups', 'tenant:backups'])(
  'a backup can be written to and listed in a bucket named %s',
  async (name) => {
    const other = await startS3Server(name);
    onTestFinished(() => other.stop());
    ({ place } = await openLocation(`s3://${name}/shop`, other.environment));
    await write(OLD);
    expect(await place.list()).toEqual([OLD]);
  },
);

it('a deletion that the bucket refuses is reported, and the next backup succeeds', async () => {
  await write(OLD);
  await (await place.create('20261220T020000.000Z-all')).write('backup.yaml', Buffer.alloc(1));
  server.refuse = ({ method }) =>
    method === 'DELETE' ? [403, '<Code>AccessDenied</Code>'] : undefined;
  const warn = vi.fn<(message: string) => void>();
  await write(NEW, warn);
  const info = { format: 1, created: '', ordinal: '' };
  const retention = { name: NEW, info, here: { system: 'a' }, policy: { keep: 1 } };
  await removeExpiredBackups(place, retention, { warn, signal: new AbortController().signal });
  expect(await place.list()).toEqual([OLD, NEW]);
  expect(warn.mock.calls.join('\n')).toMatch(/unfinished backup .*\n.*could not be deleted/);
});

it('a checksum of a copy is requested only once from a service that does not support it', async () => {
  await write(OLD);
  let refusals = 0;
  server.refuse = ({ headers }) =>
    headers['x-amz-checksum-algorithm'] && ++refusals
      ? [501, '<Code>NotImplemented</Code>']
      : undefined;
  const draft = await place.create(NEW);
  const from = { backup: OLD, file: 'backup.yaml', digest: sha256(FILES['backup.yaml']) };
  const reused = await Promise.all(['a', 'b', 'c'].map((file) => draft.reuse(file, from)));
  expect([reused, refusals]).toEqual([[true, true, true], 1]);
});

it.for([301, 400])(
  'the client switches to the region named in a response with status %i',
  async (code) => {
    server.refuse = ({ headers }) =>
      headers.authorization?.includes('/eu-west-3/s3/')
        ? undefined
        : [code, '<Region>eu-west-3</Region>'];
    await write(NEW);
    expect(await place.list()).toEqual([NEW]);
  },
);
