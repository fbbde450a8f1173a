// The places for backups: a folder, a file and a bucket.
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { fileLocation } from '../storage/file-location.ts';
import { folderLocation } from '../storage/folder-location.ts';
import { s3Client } from '../storage/s3/s3-client.ts';
import { s3Location } from '../storage/s3/s3-location.ts';
import { s3Settings, type S3Settings } from '../storage/s3/s3-settings.ts';
import {
  DATA,
  FIRST_BACKUP,
  PART,
  testLocationConformance,
  SECOND_BACKUP,
  writeTestBackup,
} from '../testing/location-conformance.ts';
import { startS3Server, type S3Server } from '../testing/s3-server.ts';
import type { BackupLocation } from './backup-location.ts';

const DAY_MS = 24 * 3600 * 1000;

let root: string;
let s3: S3Server;
let settings: S3Settings;
let places = 0;

beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'ordinal-places-'));
  s3 = await startS3Server('bucket');
  settings = await s3Settings(s3.environment);
});
afterAll(async () => {
  rmSync(root, { recursive: true });
  await s3.stop();
});

const bucket = (prefix: string, nowMs = Date.now) =>
  s3Location(s3Client('bucket', settings), prefix, nowMs);

const kinds: readonly [string, () => BackupLocation][] = [
  ['a folder', () => folderLocation(join(root, `folder-${places++}`), Date.now)],
  ['a file', () => fileLocation(join(root, `file-${places++}.tar`), Date.now)],
  ['a bucket', () => bucket(`some/where ${places++}+*`)],
  ['a whole bucket', () => bucket('')],
];

describe.each(kinds)('%s', (kind, open) => {
  beforeEach(() => s3.objects.clear());
  const leftovers = () => [
    ...readdirSync(root).filter((name) => name.endsWith('.part')),
    ...[...s3.objects.keys()].filter((key) => key.includes(SECOND_BACKUP)),
  ];
  testLocationConformance({ open, leftovers, holdsOnlyOne: kind === 'a file' });
});

it('a backup to a folder does not reuse a part of the previous backup that is damaged on disk', async () => {
  const folder = join(root, 'damaged');
  const place = folderLocation(folder, Date.now);
  await writeTestBackup(place, FIRST_BACKUP);
  writeFileSync(join(folder, FIRST_BACKUP, PART), 'data of a valume');
  expect(await writeTestBackup(place, SECOND_BACKUP, FIRST_BACKUP)).toBe(false);
  expect(await place.read(SECOND_BACKUP, PART)).toEqual(DATA);
});

it.for([true, false])(
  'a backup to a bucket does not reuse a damaged part of the previous backup (server checksums: %s)',
  async (has) => {
    s3.hasChecksums = has;
    s3.downloads.length = 0;
    const place = bucket(`checked-${has}`);
    await writeTestBackup(place, FIRST_BACKUP);
    expect(await writeTestBackup(place, SECOND_BACKUP, FIRST_BACKUP)).toBe(true);
    expect(s3.downloads).toHaveLength(has ? 0 : 1);
    const content = Buffer.from('data of a valume');
    s3.objects.set(`checked-${has}/${SECOND_BACKUP}/${PART}`, { content, modified: '' });
    const third = '20261221T030000.000Z-shop.web';
    expect(await writeTestBackup(place, third, SECOND_BACKUP)).toBe(false);
    expect(await place.read(third, PART)).toEqual(DATA);
  },
);

it.skipIf(process.platform !== 'linux')('devices and FIFOs are refused, not read', async () => {
  const folder = join(root, 'special', FIRST_BACKUP);
  mkdirSync(folder, { recursive: true });
  symlinkSync('/dev/zero', join(folder, 'zero'));
  execFileSync('mkfifo', [join(folder, 'fifo')]);
  for (const file of ['zero', 'fifo']) {
    const read = folderLocation(join(root, 'special'), Date.now).read(FIRST_BACKUP, file);
    await expect(read).rejects.toThrow('is not a regular file');
    await expect(fileLocation(join(folder, file), Date.now).list()).rejects.toThrow(
      'not a regular',
    );
  }
});

it('a new backup to a folder deletes unfinished backups that are a day old', async () => {
  const folder = join(root, 'left');
  const [old, young] = [FIRST_BACKUP, SECOND_BACKUP].map((name) => join(folder, `.${name}.part`));
  for (const path of [old ?? '', young ?? '']) mkdirSync(path, { recursive: true });
  utimesSync(old ?? '', 0, 0);
  const file = join(folder, `.web.tar.${FIRST_BACKUP}.part`);
  writeFileSync(file, '');
  utimesSync(file, 0, 0);
  await writeTestBackup(folderLocation(folder, Date.now), '20261221T030000.000Z-all');
  expect([old, young, file].map((path) => existsSync(path ?? ''))).toEqual([false, true, false]);
});

it('a new backup to a bucket deletes unfinished backups that are a day old', async () => {
  s3.objects.clear();
  const place = bucket('b', () => DAY_MS * 3);
  for (const [name, day] of [
    [FIRST_BACKUP, 1],
    [SECOND_BACKUP, 2.5],
  ] as const) {
    const modified = new Date(DAY_MS * day).toISOString();
    s3.objects.set(`b/${name}/backup.yaml`, { content: Buffer.alloc(0), modified });
  }
  await writeTestBackup(place, '20261221T030000.000Z-all');
  const names = [...s3.objects.keys()].map((key) => key.split('/')[1]);
  expect(names).not.toContain(FIRST_BACKUP);
  expect(names).toContain(SECOND_BACKUP);
});

it('a failed request to a bucket is retried, and a refusal is reported', async () => {
  s3.failures = 2;
  expect(await writeTestBackup(bucket('again'), FIRST_BACKUP)).toBe(false);
  const wrong = { ...s3.environment, AWS_SECRET_ACCESS_KEY: 'other' };
  const place = s3Location(s3Client('bucket', await s3Settings(wrong)), '', Date.now);
  await expect(place.list()).rejects.toThrow('SignatureDoesNotMatch');
});

it('a file that is not a backup is never overwritten, and a backup file has mode 0600', async () => {
  const path = join(root, 'thesis.tar');
  writeFileSync(path, 'years of work');
  await expect(writeTestBackup(fileLocation(path, Date.now), FIRST_BACKUP)).rejects.toThrow(
    'is not a backup',
  );
  const backup = join(root, 'own.tar');
  await writeTestBackup(fileLocation(backup, Date.now), FIRST_BACKUP);
  await writeTestBackup(fileLocation(backup, Date.now), SECOND_BACKUP);
  expect(await fileLocation(backup, Date.now).list()).toEqual([SECOND_BACKUP]);
  expect(statSync(backup).mode & 0o777).toBe(0o600);
});
