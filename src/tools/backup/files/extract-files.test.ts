// Files of backups that the helper pod's scripts have packed, and of archives that nobody should.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { noGnuPrograms, skipWithout } from '../../../cluster/node/runtime/needs-tools.fixture.ts';
import { skipFor } from '../../../cluster/node/runtime/skip-reasons.fixture.ts';
import { ARCHIVE_END, dataPadding, encodeEntry } from '../../../core/archive/tar-encode.ts';
import type { TarEntryType } from '../../../core/archive/tar-entry.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { type Warning, warningLine } from '../../../core/base/pure/warning.ts';
import { packScript, type Compression } from '../../../core/volume-copy/archive-scripts.ts';
import { operationContextOf } from '../../../core/volume-copy/operation-context.ts';
import { formatSums, sha256 } from '../format/backup-format.ts';
import { openLocation } from '../storage/open-location.ts';
import { startS3Server } from '../testing/s3-server.ts';
import { openFiles, visitSelected, type OpenFilesOptions } from './backup-files.ts';
import { extractFiles } from './extract-files.ts';

let root: string;
let warnings: string[];
const work = operationContextOf({
  warn: (...warning: Warning) => warnings.push(warningLine(...warning)),
});
const sh = (script: string) => execFileSync('sh', ['-c', script], { cwd: root, stdio: 'pipe' });
const out = (path = '') => join(root, 'out', path);
const extract = (source: Partial<OpenFilesOptions> = {}) =>
  extractFiles({ from: join(root, 'backups'), ...source }, out(), work);

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'ordinal-extract-'));
  warnings = [];
});
afterEach(() => rmSync(root, { recursive: true }));

/** Stores the archive as the PVC `data`, in two parts. */
async function store(archive: Buffer, compression: Compression, source?: OpenFilesOptions) {
  const { place } = await openLocation(
    source?.from ?? join(root, 'backups'),
    source?.environment ?? {},
  );
  const draft = await place.create('20261221T020000.000Z-shop.db');
  const half = archive.length >> 1;
  const files = Object.entries({
    'backup.yaml': Buffer.from('{format: 1, set: shop/db}'),
    'objects.yaml': Buffer.from(''),
    [`volumes/shop/data.tar.${compression}.000000`]: archive.subarray(0, half),
    [`volumes/shop/data.tar.${compression}.000001`]: archive.subarray(half),
  });
  for (const [file, content] of files) await draft.write(file, content);
  await draft.finish(
    Buffer.from(formatSums(new Map(files.map(([file, one]) => [file, sha256(one)])))),
  );
}

type Entry = [name: string, type?: TarEntryType, linkName?: string];

const tarOf = (...entries: Entry[]) =>
  Buffer.concat([
    ...entries.flatMap(([name, type = 'file', linkName = '']) => {
      const data = Buffer.from(type === 'file' ? 'stored' : '');
      const attributes = { mode: 0o4755, uid: 0, gid: 0, mtime: '1' };
      const header = encodeEntry({ name, type, linkName, attributes, size: data.length });
      return [header, data, dataPadding(data.length)];
    }),
    ARCHIVE_END,
  ]);

const storeEntries = (...entries: Entry[]) => store(gzipSync(tarOf(...entries)), 'gz');

it('advises an empty folder after an interruption, because no file is overwritten', async () => {
  await storeEntries(['pipe', 'fifo'], ['rows']);
  const warn = () => {
    throw new OrdinalError('ORD_INTERRUPTED', 'interrupted', { action: 'run it again' });
  };
  await expect(
    extractFiles({ from: join(root, 'backups') }, out(), operationContextOf({ warn })),
  ).rejects.toMatchObject({
    code: 'ORD_INTERRUPTED',
    action: expect.stringMatching(/empty folder/),
  });
});

describe('a volume', skipFor(noGnuPrograms), () => {
  const pack = async (compression: Compression) => {
    sh(`mkdir -p volume/deep/empty; cd volume; seq 50000 >deep/rows; : >none; ln deep/rows twin
      echo start >sparse; truncate -s 3M sparse; echo middle >>sparse; truncate -s 5M sparse
      echo odd >"$(printf 'odd\\n\\351')"; echo long >deep/é$(printf '%0150d' 1)
      ln -s ../none deep/up; chmod 640 deep/rows; touch -d 2001-02-03 deep/rows`);
    await store(sh(packScript('volume', { kind: 'tar', compression })), compression);
  };

  it.for(['gz', 'zst'] as const)(
    'is extracted with its contents, modes, times and links from a %s archive',
    async (compression, context) => {
      if (compression === 'zst') skipWithout(context, ['zstd']);
      await pack(compression);
      expect(await extract({ set: 'sts/db' })).toMatchObject({ files: 7 });
      expect(sh('diff -r --no-dereference volume out/data || :').toString()).toBe('');
      const { mode, mtimeMs } = statSync(join(root, 'volume/twin'));
      expect(statSync(out('data/twin'))).toMatchObject({ mode, mtimeMs, nlink: 2 });
      expect(statSync(out('data/sparse')).blocks).toBeLessThan(1000);
    },
  );

  it('can be extracted in part by path, including a hard link', async () => {
    await pack('gz');
    await extract({ paths: ['./data//twin', 'data/deep/empty/'] });
    expect(
      sh('cd out; find . | sort; cmp data/twin ../volume/twin').toString().split('\n'),
    ).toEqual(['.', './data', './data/deep', './data/deep/empty', './data/twin', '']);
    await expect(extract({ paths: ['data/twi'] })).rejects.toThrow('does not contain data/twi');
  });
});

it.for([
  ['format-1', 'data-db-0/rows'],
  ['format-2', 'data-raw-0.raw'],
  ['format-3', 'data-db-0/rows'],
  ['format-4', 'pages/rows'],
  ['format-4-encrypted', 'pages/rows'],
])('reads %s of a released version', async ([name, path]) => {
  const inTesting = (file: string) => join(import.meta.dirname, '../testing', file);
  const source = {
    from: inTesting(`${name}.tar`),
    identityFiles: [inTesting('released-formats.key')],
  };
  const listed: string[] = [];
  await visitSelected(
    await openFiles(source, work),
    source,
    (entry) => void listed.push(entry.path),
  );
  expect(listed).toContain(path);
  await extract({ ...source, paths: [path!] });
  expect(readFileSync(out(path)).includes('rows of a released version')).toBe(true);
});

it('reads from a bucket', async ({ onTestFinished }) => {
  const server = await startS3Server('bucket');
  onTestFinished(() => server.stop());
  const source = { from: 's3://bucket/shop', environment: server.environment };
  await store(gzipSync(tarOf(['./rows'])), 'gz', source);
  await extract(source);
  expect(readFileSync(out('data/rows'), 'utf8')).toBe('stored');
});

it.for<[string, ...Entry[]]>([
  ['a path with ..', ['../../victim/new']],
  ['an absolute link', ['./link', 'symlink', '/']],
  ['a link upwards', ['./a/link', 'symlink', '../../../victim']],
  ['a link through a link', ['./here', 'symlink', '.'], ['./link', 'symlink', 'here/../../victim']],
  ['a file below a link', ['./a', 'directory'], ['./link', 'symlink', 'a'], ['./link/new']],
  ['a hard link to the outside', ['./link', 'link', '../../victim/file']],
  ['the same name twice', ['./twice'], ['./twice']],
])('refuses %s, and extracts the rest', async ([, ...entries]) => {
  sh('mkdir victim; echo own >victim/file');
  await storeEntries(...entries, ['./good']);
  await expect(extract()).rejects.toMatchObject({ code: 'ORD_BACKUP_EXTRACT' });
  expect(warnings).toEqual([expect.stringContaining('was not extracted')]);
  expect(readdirSync(join(root, 'victim'))).toEqual(['file']);
  expect(statSync(join(root, 'victim/file')).nlink).toBe(1);
  expect(statSync(out('data/good')).mode & 0o7000).toBe(0);
});

it('overwrites no file, and follows no link that is in the folder', async () => {
  sh('mkdir -p victim out/data; cd out/data; echo own >own; ln -s ../../victim a; ln -s a/new b');
  await storeEntries(['./own'], ['./a/new'], ['./b']);
  await expect(extract()).rejects.toThrow('3 of the entries');
  expect(readFileSync(out('data/own'), 'utf8')).toBe('own\n');
  expect(readdirSync(join(root, 'victim'))).toEqual([]);
});

it('leaves no partial file if the archive is truncated', async () => {
  await store(gzipSync(tarOf(['./rows']).subarray(0, 515)), 'gz');
  await expect(extract()).rejects.toMatchObject({ code: 'ORD_BACKUP_DAMAGED' });
  expect(existsSync(out('data/rows'))).toBe(false);
});
