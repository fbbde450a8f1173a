// For tests: a process that writes to a store on a small disk while other files fill that disk.
// disk-store.test.ts runs it as `full-disk-writer DIRECTORY`. It exits with 0 if no data was ever
// lost.
import { appendFileSync, existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { systemErrorCode } from '../../../core/base/errors.ts';
import { assert } from '../../../core/base/pure/assert.ts';
import { nextEventLoopTurn } from '../commit-queue.ts';
import { createDiskStore } from '../disk-store.ts';
import type { Store } from '../store.ts';

const value = Buffer.alloc(10_000, 'x');

/** Writes until refused; returns the keys that were acknowledged. */
async function fill(store: Store, name: string): Promise<string[]> {
  const written: string[] = [];
  for (let number = 0; ; number += 10) {
    const keys = Array.from({ length: 10 }, (_, offset) => `/${name}${number + offset}`);
    const results = await Promise.allSettled(keys.map((key) => store.put(key, () => value)));
    const refused = results.filter((result) => result.status === 'rejected');
    if (refused.length === 0) written.push(...keys);
    else {
      // A batch may have both accepted and rejected writes.
      results.forEach(({ status }, at) => status === 'fulfilled' && written.push(keys[at] ?? ''));
      for (const { reason } of refused) {
        assert(systemErrorCode(reason) === 'ORD_STORE_WRITE', String(reason));
        assert(/no space/i.test(String(reason)), String(reason));
      }
      return written;
    }
  }
}

function assertHolds(store: Store, written: readonly string[]): void {
  store.check();
  assert(store.count('') === written.length, `${store.count('')} keys, not ${written.length}`);
  for (const key of written) assert(store.get(key)?.value.equals(value), `${key} is lost`);
}

/** Fills all free space on the disk, as a growing database would. */
function fillDisk(file: string): void {
  try {
    for (;;) appendFileSync(file, Buffer.alloc(2 ** 20));
  } catch (error) {
    assert(systemErrorCode(error) === 'ENOSPC', String(error));
  }
}

async function reopened(directory: string, store: Store): Promise<Store> {
  await store.stop();
  const next = createDiskStore({ directory });
  await next.start();
  return next;
}

async function run(disk: string): Promise<void> {
  const directory = join(disk, 'store');
  const others = join(disk, 'others');
  let store = createDiskStore({ directory });
  await store.start();
  await store.put('/first', () => value);
  while (!existsSync(join(directory, 'log.spare'))) await nextEventLoopTurn();
  fillDisk(others);

  const written = ['/first', ...(await fill(store, 'a'))];
  assert(written.length > 50, `only ${written.length} writes were taken from the reserve`);
  assertHolds(store, written);
  // A deletion often starts with an update that makes the object larger.
  const grown = Buffer.alloc(13_000, 'x');
  for (const key of written.slice(0, 60)) await store.put(key, () => grown);
  for (const key of written.slice(0, 60)) await store.put(key, () => value);
  // Writes that need no more space keep working indefinitely: heartbeats, and then deletions.
  for (let beat = 0; beat < 3000; beat++) await store.put('/first', () => value);
  store = await reopened(directory, store);
  assertHolds(store, written);
  const deleted = written.splice(written.length / 2);
  for (const key of deleted) await store.delete(key, () => value);
  assertHolds(store, written);
  written.push(...(await fill(store, 'b')));
  assertHolds(store, written);

  rmSync(others);
  for (let number = 0; number < 600; number++) {
    await store.put(`/c${number}`, () => value);
    written.push(`/c${number}`);
  }
  assertHolds(store, written);
  store = await reopened(directory, store);
  assertHolds(store, written);
  await store.stop();
}

await run(process.argv[2] ?? '');
