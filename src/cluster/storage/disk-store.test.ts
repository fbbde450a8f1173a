// The durable store with corrupt, foreign and locked directories, and failing disks.
import { execFile, spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { crc32 } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { skipFor } from '../node/runtime/skip-reasons.fixture.ts';
import { createDiskStore } from './disk-store.ts';
import { FORMAT_VERSION } from './log-format.ts';
import type { Store } from './store.ts';
import { bundleChild } from './testing/bundle-child.ts';

let directory: string;
const segmentBytes = 64 * 1024;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ordinal-store-'));
});

afterEach(() => rmSync(directory, { recursive: true, force: true }));

async function started(options: { historyLimit?: number } = {}): Promise<Store> {
  const store = createDiskStore({ directory, segmentBytes, ...options });
  await store.start();
  return store;
}

const value = (number: number) => () => Buffer.alloc(10 + number * 20, `value ${number} `);

/** Creates a store with `writes` values of varied sizes, across several segments. */
async function seed(writes = 300): Promise<void> {
  const store = await started();
  for (let number = 0; number < writes; number += 10) {
    const numbers = Array.from({ length: 10 }, (_, index) => number + index);
    await Promise.all(numbers.map((one) => store.put(`/k${one % 200}`, value(one))));
  }
  await store.stop();
}

/** The files of the log, the oldest first. */
function logFiles(): string[] {
  const names = readdirSync(directory).filter((name) => /^log\.\d+$/.test(name));
  return names
    .sort((a, b) => Number(a.slice(4)) - Number(b.slice(4)))
    .map((name) => join(directory, name));
}

function fingerprint(): string {
  const hash = createHash('sha256');
  for (const file of logFiles()) hash.update(readFileSync(file));
  return hash.digest('hex');
}

/** Starting must fail with this, twice alike, and leave the files as they are. */
async function expectRefused(code: string, message: RegExp): Promise<void> {
  const before = fingerprint();
  for (let attempt = 0; attempt < 2; attempt++) {
    const error: unknown = await started().catch((reason: unknown) => reason);
    expect(error).toMatchObject({ code, message: expect.stringMatching(message) });
    expect(error).toHaveProperty('action', expect.stringMatching(/\w/));
  }
  expect(fingerprint()).toBe(before);
}

/** All that a store of the directory holds, as text. */
async function readAll(): Promise<string[]> {
  const store = await started();
  store.check();
  const { entries } = store.list('');
  await store.stop();
  return entries.map(({ key, value: own, revision }) => `${key}@${revision} ${own.toString()}`);
}

describe('the store refuses to open, and changes nothing, with', () => {
  const corrupt = 'ORD_STORE_CORRUPT';

  test('a file that is not a log', async () => {
    writeFileSync(join(directory, 'log.1'), 'something else entirely '.repeat(1000));
    await expectRefused(corrupt, /header of .*log\.1 is damaged/);
  });

  test('a log that is truncated at any point', async () => {
    await seed();
    const last = logFiles().at(-1)!;
    const whole = readFileSync(last);
    const used = whole.findLastIndex((byte) => byte !== 0);
    for (let part = 0; part < 20; part++) {
      writeFileSync(last, whole);
      truncateSync(last, Math.floor((used * part) / 20));
      await expectRefused(corrupt, /missing|damaged/);
    }
  });

  test('overwritten bytes at any position', async () => {
    await seed(100);
    const contents = await readAll();
    let refused = 0;
    for (const file of logFiles()) {
      const whole = readFileSync(file);
      for (let start = 0; start < whole.length; start += 4096) {
        const damaged = Buffer.from(whole);
        damaged.fill('garbage ', start, Math.min(start + 4096, damaged.length));
        writeFileSync(file, damaged);
        const outcome = await readAll().catch((error: unknown) => error);
        // Damage to obsolete data or beyond the end of the log is harmless.
        if (Array.isArray(outcome)) expect(outcome).toEqual(contents);
        else expect(outcome).toMatchObject({ code: corrupt });
        refused += Array.isArray(outcome) ? 0 : 1;
        writeFileSync(file, whole);
      }
    }
    expect(refused).toBeGreaterThan(20);
  });

  test('any one of its log files missing', async () => {
    await seed();
    const files = logFiles();
    expect(files.length).toBeGreaterThan(10);
    for (const file of [files.at(-1)!, files.at(-2)!, files[5]!, files[0]!]) {
      const bytes = readFileSync(file);
      rmSync(file);
      await expectRefused(corrupt, /missing|records, but should have/);
      writeFileSync(file, bytes);
    }
  });
});

test('data of another format version is refused and left as it is', async () => {
  await seed();
  const [first] = logFiles();
  const bytes = readFileSync(first!);
  bytes.writeUInt32BE(FORMAT_VERSION + 1, 4);
  // Data of a newer version is not broken: its checksum is right.
  bytes.writeUInt32BE(crc32(bytes.subarray(0, 28)), 28);
  writeFileSync(first!, bytes);
  await expectRefused('ORD_STORE_FORMAT', /format version 3, not 2/);
});

test('a write that a crash has torn at any byte is absent after reopening', async () => {
  const store = await started();
  await store.put('/a', value(1));
  const written = () => readFileSync(logFiles()[0]!).findLastIndex((byte) => byte !== 0) + 1;
  const before = written();
  await store.put('/b', value(50));
  const after = written();
  const copy = `${directory}-copy`;
  for (let size = before; size <= after; size += Math.ceil((after - before) / 40)) {
    // The store may rename its next spare file during the copy.
    cpSync(directory, copy, { recursive: true, filter: (path) => !path.endsWith('.new') });
    for (const name of readdirSync(copy)) if (name.startsWith('lock.')) rmSync(join(copy, name));
    truncateSync(join(copy, 'log.1'), size);
    const reopened = createDiskStore({ directory: copy, segmentBytes });
    await reopened.start();
    reopened.check();
    expect(reopened.count('')).toBe(size < after ? 1 : 2);
    const { revision } = await reopened.put('/c', value(2));
    expect(revision).toBe(size < after ? 2 : 3);
    await reopened.stop();
    rmSync(copy, { recursive: true });
  }
  await store.stop();
});

test('the log frees the disk space of compacted revisions', async () => {
  const store = await started({ historyLimit: 10 });
  for (let number = 0; number < 300; number++) {
    await Promise.all([store.put('/a', value(500)), store.put(`/k${number % 20}`, value(5))]);
  }
  store.check();
  await store.stop();
  // Of 3 MB written, 100 KB are live. The log may hold twice that plus four segments.
  expect(logFiles().length * segmentBytes).toBeLessThan(700_000);
  expect(await readAll()).toHaveLength(21);
});

test('empty log files at the end are ignored', async () => {
  await seed(100);
  const contents = await readAll();
  const last = Number(logFiles().at(-1)?.split('.').at(-1));
  for (const more of [1, 2]) writeFileSync(join(directory, `log.${last + more}`), Buffer.alloc(99));
  expect(await readAll()).toEqual(contents);
  const store = await started();
  await store.put('/a', value(1));
  await store.stop();
  expect(await readAll()).toHaveLength(contents.length + 1);
});

async function simulate(...args: string[]): Promise<string> {
  const script = fileURLToPath(new URL('../../../scripts/store-sim.mjs', import.meta.url));
  return (await promisify(execFile)(process.execPath, [script, ...args])).stdout;
}

test.each([
  ['linux', 40],
  ['darwin', 20],
  ['win32', 20],
])(
  'acknowledged writes survive a full disk, I/O errors and power loss, with the flushes of %s',
  async (system, seeds) => {
    const stdout = await simulate('--seeds', `${seeds}`, '--system', system);
    expect(stdout).toBe(`${seeds} seeds from 1: 0 failed\n`);
  },
);

test.each([
  ['an update that is the first to find the disk full is accepted', 'linux', '518621742'],
  ['a frame before an empty segment is flushed at the next start', 'darwin', '518622355'],
  ['a kill while the first frame of a segment is erased does no damage', 'darwin', '3678'],
])('the store passes the disk fault simulation: %s', async (_title, system, seed) => {
  expect(await simulate(seed, '--system', system)).toBe(`1 seeds from ${seed}: 0 failed\n`);
});

test('a directory that another store uses is refused', async () => {
  const store = await started();
  const second = createDiskStore({ directory });
  await expect(second.start()).rejects.toMatchObject({
    code: 'ORD_STORE_LOCKED',
    message: `${directory} is in use by process ${process.pid}`,
  });
  await store.put('/a', () => Buffer.from('1'));
  await store.stop();
  await second.start();
  expect(second.get('/a')).toBeDefined();
  await second.stop();
});

test('a directory that can not be opened is refused', async () => {
  writeFileSync(join(directory, 'plain-file'), '');
  const store = createDiskStore({ directory: join(directory, 'plain-file', 'data') });
  await expect(store.start()).rejects.toMatchObject({ code: 'ORD_STORE_OPEN' });
  mkdirSync(join(directory, 'log.1'));
  await expect(started()).rejects.toMatchObject({ code: 'ORD_STORE_OPEN' });
});

test('start() succeeds on a retry after the corrupt log file is removed', async () => {
  const file = join(directory, 'log.1');
  writeFileSync(file, 'garbage');
  const store = createDiskStore({ directory });
  await expect(store.start()).rejects.toMatchObject({ code: 'ORD_STORE_CORRUPT' });
  rmSync(file);
  await store.start();
  await store.put('/a', () => Buffer.from('1'));
  await store.stop();
});

test('a lower history limit takes effect with the next write', async () => {
  await seed();
  const store = await started({ historyLimit: 10 });
  expect(store.compactedRevision).toBe(0);
  await store.put('/a', () => Buffer.from('1'));
  expect(store.compactedRevision).toBe(291);
  store.check();
  await store.stop();
});

const canMount =
  spawnSync('unshare', ['--mount', 'mount', '-t', 'tmpfs', 'none', '/tmp']).status === 0;

test(
  'a full disk refuses writes that need space, accepts deletions, loses no data, and later recovers',
  skipFor(canMount ? undefined : 'no small disk can be mounted here'),
  async () => {
    const program = await bundleChild('full-disk-writer');
    const mount = 'mount -t tmpfs -o size=24m none "$2" && exec "$0" "$1" "$2"';
    const words = ['--mount', 'sh', '-c', mount, process.execPath, program, directory];
    const child = spawn('unshare', words, { stdio: ['ignore', 'inherit', 'pipe'] });
    let errors = '';
    child.stderr.setEncoding('utf8').on('data', (chunk: string) => (errors += chunk));
    expect(await once(child, 'close'), errors).toEqual([0, null]);
  },
);

test('after a takeover, late writes of the previous owner do not reach the store', async () => {
  const sleeper = await started();
  await sleeper.put('/a', value(1));
  const store = createDiskStore({ directory, segmentBytes, isTakenOver: true });
  await store.start();
  await store.put('/b', value(2));
  // A write that was in flight when it was suspended.
  await sleeper.put('/c', value(3));
  await store.put('/d', value(4));
  await store.stop();
  expect((await readAll()).map((text) => text.split('@')[0])).toEqual(['/a', '/b', '/d']);
});

test('a write is refused, and the files are unchanged, if beforeWrite throws', async () => {
  let isLost = false;
  const beforeWrite = () => {
    if (isLost) throw new Error('lost');
  };
  const store = createDiskStore({ directory, segmentBytes, beforeWrite });
  await store.start();
  await store.put('/a', value(1));
  const before = fingerprint();
  isLost = true;
  await expect(store.put('/b', value(2))).rejects.toThrow('lost');
  await store.stop();
  expect(fingerprint()).toBe(before);
  expect(await readAll()).toHaveLength(1);
});
