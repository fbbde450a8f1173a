// Data of format 1, as the last version that wrote it left it when it was killed: 250 writes with
// deletions, of which 60 are history (testing/format-1.mdb.gz).
import {
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { createDiskStore } from './disk-store.ts';
import { readLegacyStore } from './legacy-store.ts';
import type { Store, StoreEvent } from './store.ts';
import { crashValue } from './testing/crash-protocol.ts';

const data = gunzipSync(readFileSync(new URL('testing/format-1.mdb.gz', import.meta.url)));
const LARGE = '/registry/configmaps/default/large';
const ODD = '/registry/configmaps/default/ümläut-\u{1f600}';

let directory: string;
let file: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ordinal-legacy-'));
  file = join(directory, 'store.mdb');
  writeFileSync(file, data);
});

afterEach(() => rmSync(directory, { recursive: true }));

async function started(): Promise<Store> {
  const store = createDiskStore({ directory });
  await store.start();
  return store;
}

function expectWhole(store: Store): void {
  store.check();
  expect(store).toMatchObject({ revision: 250, compactedRevision: 190 });
  expect(store.count('')).toBe(30);
  expect(store.get(LARGE)?.value).toHaveLength(300_000);
  expect(store.get(ODD)?.revision).toBe(249);
  const events: StoreEvent[] = [];
  store.watch('/registry/pods/', 190, { events: (some) => events.push(...some), end() {} }).stop();
  expect(events).toHaveLength(58);
  const entries = [...store.list('/registry/pods/').entries, ...events.map(({ entry }) => entry)];
  for (const { key, value, revision } of entries) {
    expect(value.equals(crashValue(key, revision)), `${key} at revision ${revision}`).toBe(true);
  }
}

describe('data of format 1', () => {
  test('opens whole, with its history, and accepts writes', async () => {
    const store = await started();
    expectWhole(store);
    await store.put('/new', () => Buffer.from('1'));
    await store.stop();
    const again = await started();
    expect(again).toMatchObject({ revision: 251 });
    expect(again.count('')).toBe(31);
    await again.stop();
  });

  test('is replaced after the migration by a notice file, which older versions refuse to open', async () => {
    await (await started()).stop();
    expect(readFileSync(file, 'utf8')).toMatch(/^The store is in the files log/);
    expect(() => readLegacyStore(file)).toThrow('is not an LMDB file of a supported version');
  });

  test('is migrated again if the machine crashed during the migration', async () => {
    await (await started()).stop();
    // The log was there, the notice was not.
    writeFileSync(file, data);
    const store = await started();
    expectWhole(store);
    await store.put('/new', () => Buffer.from('1'));
    await store.stop();
    // A backup has been put beside a store that was still in use.
    writeFileSync(file, data);
    await expect(started()).rejects.toMatchObject({
      code: 'ORD_STORE_CORRUPT',
      message: expect.stringContaining('contains two stores'),
    });
  });

  test('is refused and left unchanged if it is corrupt', async () => {
    const whole = readLegacyStore(file);
    let refused = 0;
    for (let start = 0; start < data.length; start += 4096) {
      const damaged = Buffer.from(data).fill('garbage ', start, start + 4096);
      writeFileSync(file, damaged);
      const outcome = await started().catch((error: unknown) => error);
      if (outcome instanceof Error) {
        refused += 1;
        expect(outcome).toMatchObject({ code: 'ORD_STORE_CORRUPT' });
        expect(existsSync(join(directory, 'log.1'))).toBe(false);
        expect(readFileSync(file).equals(damaged)).toBe(true);
        continue;
      }
      // Damage to free pages is harmless.
      expect((outcome as Store).list('').entries).toHaveLength(30);
      await (outcome as Store).stop();
      for (const name of ['log.1', 'log.spare', 'log.end'])
        rmSync(join(directory, name), { force: true });
    }
    expect(refused).toBeGreaterThan(whole.records.length / 2);
    writeFileSync(file, data);
    truncateSync(file, data.length / 2);
    await expect(started()).rejects.toMatchObject({ code: 'ORD_STORE_CORRUPT' });
  });
});
