import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { systemClock } from '../../../core/base/clock.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { settle } from '../../../core/client/testing/settle.ts';
import { dataDirectory, type DataDirectory } from './data-directory.ts';
import {
  acquireDirectory,
  ownerState,
  readOwner,
  releaseDirectory,
  type AcquireOptions,
} from './directory-owner.ts';
import { keepOwnership } from './keep-ownership.ts';
import { encodeOwner, ownRecord, type OwnerRecord } from './owner-record.ts';

let directory: DataDirectory;

beforeEach(() => {
  directory = dataDirectory(mkdtempSync(join(tmpdir(), 'ordinal-owner-')));
});
afterEach(() => rmSync(directory.root, { recursive: true, force: true }));

const acquire = (options: Partial<AcquireOptions> = {}) =>
  acquireDirectory(directory, {
    clock: systemClock,
    id: 'me',
    takeOver: false,
    onWait: () => {},
    ...options,
  });

/** A disk that other machines may share, and that has no locks. */
const shared = { isLocal: () => false, lock: async () => 'unknown' as const };

/** An owner of another machine. */
function writeStranger(more: Partial<OwnerRecord> = {}): OwnerRecord {
  const own = ownRecord({ id: 'stranger', isLocked: false, device: 1 });
  const process = { ...own.process, bootId: 'another boot' };
  const owner = { ...own, process, host: 'far', ...more };
  writeFileSync(directory.ownerFile, encodeOwner(owner));
  return owner;
}

/** Lets time pass until the promise is settled; `each` is called for every quarter of a second. */
async function passing<T>(clock: ManualClock, promise: Promise<T>, each = () => {}): Promise<T> {
  let isOver = false;
  const done = promise.finally(() => (isOver = true));
  done.catch(() => {});
  for (await settle(); !isOver; await settle()) {
    each();
    clock.advance(250);
  }
  return await done;
}

const inUse = expect.objectContaining({
  code: 'ORD_DATA_DIR_IN_USE',
  message: expect.stringMatching(/in use by a server on far \(process \d+\)/) as string,
}) as Error;

test('a data directory cannot be acquired by a second owner until the first releases it', async () => {
  const held = await acquire();
  if (!held) throw new Error('not free');
  expect(readOwner(directory.ownerFile)).toMatchObject({ id: 'me', isLocked: true });
  expect(await acquire({ id: 'other' })).toBeUndefined();
  releaseDirectory(held);
  expect(readOwner(directory.ownerFile)).toEqual({ application: 'ordinal' });
  const next = await acquire({ id: 'other' });
  expect(next?.ownership.id).toBe('other');
  if (next) releaseDirectory(next);
  expect(readdirSync(directory.root)).toEqual(['owner.json']);
});

test('an owner without a heartbeat for 15 s loses a directory on a shared disk', async () => {
  writeStranger();
  const clock = new ManualClock();
  const startMs = clock.now();
  const waits: string[] = [];
  const acquiring = acquire({ clock, disk: shared, onWait: (text) => waits.push(text) });
  const held = await passing(clock, acquiring);
  expect(waits).toEqual([
    expect.stringContaining('waiting 15 s to see whether it is still running'),
  ]);
  expect(clock.now() - startMs).toBeGreaterThanOrEqual(15_000);
  expect(held && ownerState(held.ownership)).toBe('ours');
});

test('an owner with a heartbeat keeps the directory, whatever its clock says', async () => {
  const owner = writeStranger({ beat: 1 });
  const clock = new ManualClock();
  let looks = 0;
  const acquiring = acquire({ clock, disk: shared });
  const giveSign = () => {
    if (++looks === 50) writeFileSync(directory.ownerFile, encodeOwner({ ...owner, beat: 2 }));
  };
  await expect(passing(clock, acquiring, giveSign)).rejects.toThrow(inUse);
  expect(readOwner(directory.ownerFile)?.id).toBe('stranger');
});

test("--take-over acquires the directory without waiting for the owner's heartbeat to expire", async () => {
  writeStranger({ beat: 1 });
  const clock = new ManualClock();
  const startMs = clock.now();
  const held = await passing(clock, acquire({ clock, disk: shared, takeOver: true }));
  expect(clock.now() - startMs).toBeLessThan(15_000);
  expect(held?.ownership.id).toBe('me');
});

test.each([true, false])(
  'the former owner notices that the directory was taken over (local disk: %s)',
  async (local) => {
    const disk = local ? undefined : shared;
    const first = await acquire(disk && { disk });
    if (!first) throw new Error('not free');
    const clock = new ManualClock();
    const lost: (OwnerRecord | undefined)[] = [];
    const keeper = keepOwnership(first.ownership, { clock, onLost: (next) => lost.push(next) });
    const [one, two] = [0, 1].map(() => {
      clock.advance(3000);
      return readOwner(directory.ownerFile)?.beat ?? 0;
    });
    expect(two).toBeGreaterThan(one ?? 0);
    keeper.assertOurs();

    // As after a pause of this process: nothing happened here in between.
    rmSync(directory.ownerFile);
    writeStranger();
    expect(() => keeper.assertOurs()).toThrow(
      expect.objectContaining({ code: 'ORD_DATA_DIR_LOST' }) as Error,
    );
    expect(lost).toEqual([expect.objectContaining({ id: 'stranger' })]);
    clock.advance(60_000);
    keeper.release();
    expect(readOwner(directory.ownerFile)).toMatchObject({ id: 'stranger' });
    expect(lost).toHaveLength(1);
  },
);

test('the owner notices that it has lost a directory that was removed', async () => {
  const held = await acquire();
  if (!held) throw new Error('not free');
  const clock = new ManualClock();
  const lost: unknown[] = [];
  keepOwnership(held.ownership, { clock, onLost: (next) => lost.push(next) });
  rmSync(directory.root, { recursive: true });
  clock.advance(3000);
  expect(lost).toEqual([undefined]);
});
