// What every place for backups does: a folder, a file, a bucket.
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
import { sha256 } from './backup-format.ts';
import type { BackupPlace } from './backup-place.ts';
import { filePlace } from './file-place.ts';
import { folderPlace } from './folder-place.ts';
import { s3Client } from './s3-client.ts';
import { s3Place } from './s3-place.ts';
import { startS3Server, type S3Server } from './testing/s3-server.ts';
import { s3Settings, type S3Settings } from './s3-settings.ts';

const FIRST = '20261221T010000.000Z-shop.web';
const SECOND = '20261221T020000.000Z-shop.web';
const PART = 'volumes/shop/data-web-0.tar.zst.000000';
const DATA = Buffer.from('data of a volume');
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
  s3Place(s3Client('bucket', settings), prefix, nowMs);

async function write(place: BackupPlace, name: string, from?: string): Promise<boolean> {
  const draft = await place.create(name);
  await draft.write('backup.yaml', Buffer.from('format: 1\n'));
  const isReused =
    from !== undefined &&
    (await draft.reuse(PART, { backup: from, file: PART, digest: sha256(DATA) }));
  if (!isReused) await draft.write(PART, DATA);
  await draft.finish(Buffer.from('sums'));
  return isReused;
}

const kinds: readonly [string, () => BackupPlace][] = [
  ['a folder', () => folderPlace(join(root, `folder-${places++}`), Date.now)],
  ['a file', () => filePlace(join(root, `file-${places++}.tar`), Date.now)],
  ['a bucket', () => bucket(`some/where ${places++}+*`)],
  ['a whole bucket', () => bucket('')],
];

describe.each(kinds)('%s', (kind, open) => {
  let place: BackupPlace;
  beforeEach(() => {
    s3.objects.clear();
    place = open();
  });

  it('has a backup when it is finished, and reads what was written', async () => {
    expect(await place.list()).toEqual([]);
    const draft = await place.create(FIRST);
    await draft.write('backup.yaml', Buffer.from('format: 1\n'));
    await Promise.all([1, 2, 3].map((n) => draft.write(`${PART}${n}`, Buffer.alloc(n, `${n}`))));
    expect(await place.list()).toEqual([]);
    await draft.finish(Buffer.from('sums'));
    expect(await place.list()).toEqual([FIRST]);
    expect(String(await place.read(FIRST, 'SHA256SUMS'))).toBe('sums');
    expect(String(await place.read(FIRST, `${PART}3`))).toBe('333');
    expect(await place.read(FIRST, 'none')).toBeUndefined();
  });

  it('has nothing of one that was given up, and loses nothing for it', async () => {
    await write(place, FIRST);
    const draft = await place.create(SECOND);
    await draft.write('backup.yaml', Buffer.from('format: 1\n'));
    await draft.abandon();
    expect(await place.list()).toEqual([FIRST]);
    expect(readdirSync(root).filter((name) => name.endsWith('.part'))).toEqual([]);
  });

  it('knows the sizes of the files, and reuses a part of the last backup', async () => {
    await write(place, FIRST);
    expect((await place.sizes(FIRST)).get(PART)).toBe(DATA.length);
    expect(await write(place, SECOND, FIRST)).toBe(true);
    expect(await place.read(SECOND, PART)).toEqual(DATA);
  });

  it('refuses to read a part that is larger than any that is written', async () => {
    const draft = await place.create(FIRST);
    await draft.write('backup.yaml', Buffer.from('format: 1\n'));
    await draft.write(PART, Buffer.alloc(17 * 2 ** 20 + 1));
    await draft.finish(Buffer.from('sums'));
    await expect(place.read(FIRST, PART)).rejects.toThrow('larger than the limit of 17 MiB');
  });

  it.skipIf(kind === 'a file')('takes over what did not change; each can be removed', async () => {
    await write(place, FIRST);
    expect(await write(place, SECOND, FIRST)).toBe(true);
    expect(await place.list()).toEqual([FIRST, SECOND]);
    await place.remove(FIRST);
    expect(await place.list()).toEqual([SECOND]);
    expect(String(await place.read(SECOND, PART))).toBe('data of a volume');
    // What is gone has to be written again.
    expect(await write(place, FIRST, '20200101T000000Z-all')).toBe(false);
  });
});

it('a folder takes over nothing that its disk has damaged', async () => {
  const folder = join(root, 'damaged');
  const place = folderPlace(folder, Date.now);
  await write(place, FIRST);
  writeFileSync(join(folder, FIRST, PART), 'data of a valume');
  expect(await write(place, SECOND, FIRST)).toBe(false);
  expect(await place.read(SECOND, PART)).toEqual(DATA);
});

it.for([true, false])('a bucket reuses no damaged part (server checksums: %s)', async (has) => {
  s3.hasChecksums = has;
  s3.downloads.length = 0;
  const place = bucket(`checked-${has}`);
  await write(place, FIRST);
  expect(await write(place, SECOND, FIRST)).toBe(true);
  expect(s3.downloads).toHaveLength(has ? 0 : 1);
  const content = Buffer.from('data of a valume');
  s3.objects.set(`checked-${has}/${SECOND}/${PART}`, { content, modified: '' });
  const third = '20261221T030000.000Z-shop.web';
  expect(await write(place, third, SECOND)).toBe(false);
  expect(await place.read(third, PART)).toEqual(DATA);
});

it.skipIf(process.platform !== 'linux')('devices and FIFOs are refused, not read', async () => {
  const folder = join(root, 'special', FIRST);
  mkdirSync(folder, { recursive: true });
  symlinkSync('/dev/zero', join(folder, 'zero'));
  execFileSync('mkfifo', [join(folder, 'fifo')]);
  for (const file of ['zero', 'fifo']) {
    const read = folderPlace(join(root, 'special'), Date.now).read(FIRST, file);
    await expect(read).rejects.toThrow('is not a regular file');
    await expect(filePlace(join(folder, file), Date.now).list()).rejects.toThrow('not a regular');
  }
});

it('a folder forgets what was left unfinished a day ago', async () => {
  const folder = join(root, 'left');
  const [old, young] = [FIRST, SECOND].map((name) => join(folder, `.${name}.part`));
  for (const path of [old ?? '', young ?? '']) mkdirSync(path, { recursive: true });
  utimesSync(old ?? '', 0, 0);
  const file = join(folder, `.web.tar.${FIRST}.part`);
  writeFileSync(file, '');
  utimesSync(file, 0, 0);
  await write(folderPlace(folder, Date.now), '20261221T030000.000Z-all');
  expect([old, young, file].map((path) => existsSync(path ?? ''))).toEqual([false, true, false]);
});

it('a bucket forgets what was left unfinished a day ago', async () => {
  s3.objects.clear();
  const place = bucket('b', () => DAY_MS * 3);
  for (const [name, day] of [
    [FIRST, 1],
    [SECOND, 2.5],
  ] as const) {
    const modified = new Date(DAY_MS * day).toISOString();
    s3.objects.set(`b/${name}/backup.yaml`, { content: Buffer.alloc(0), modified });
  }
  await write(place, '20261221T030000.000Z-all');
  const names = [...s3.objects.keys()].map((key) => key.split('/')[1]);
  expect(names).not.toContain(FIRST);
  expect(names).toContain(SECOND);
});

it('a bucket is asked again when it fails, and its refusals are told', async () => {
  s3.failures = 2;
  expect(await write(bucket('again'), FIRST)).toBe(false);
  const wrong = { ...s3.environment, AWS_SECRET_ACCESS_KEY: 'other' };
  const place = s3Place(s3Client('bucket', await s3Settings(wrong)), '', Date.now);
  await expect(place.list()).rejects.toThrow('SignatureDoesNotMatch');
});

it('a file that is no backup is not written over; others may not read one', async () => {
  const path = join(root, 'thesis.tar');
  writeFileSync(path, 'years of work');
  await expect(write(filePlace(path, Date.now), FIRST)).rejects.toThrow('is not a backup');
  const backup = join(root, 'own.tar');
  await write(filePlace(backup, Date.now), FIRST);
  await write(filePlace(backup, Date.now), SECOND);
  expect(await filePlace(backup, Date.now).list()).toEqual([SECOND]);
  expect(statSync(backup).mode & 0o777).toBe(0o600);
});
