// Runs the conformance suite on both engines.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createDiskStore } from './disk-store.ts';
import { createMemoryStore } from './memory-store.ts';
import { storeConformance } from './testing/store-conformance.ts';
import type { StoreUnderTest } from './testing/store-under-test.ts';

/** Small segments, so that the log rotates constantly. */
const segmentBytes = 16 * 1024;
/** The tests of the disk store wait for flushes, which a busy machine makes very slow. */
const isFullRun = process.env['FULL_RUN'] === 'true';

storeConformance({
  name: 'createMemoryStore()',
  modelRuns: 500,
  largeValueBytes: 3_000_000,
  create: (options) => ({ store: createMemoryStore(options), dispose: async () => {} }),
});

storeConformance({
  name: 'createDiskStore()',
  modelRuns: isFullRun ? 100 : 15,
  largeValueBytes: isFullRun ? 3_000_000 : 100_000,
  create: (options) => {
    const directory = mkdtempSync(join(tmpdir(), 'ordinal-store-'));
    const underTest: StoreUnderTest = {
      store: createDiskStore({ directory, segmentBytes, ...options }),
      reopen: async () => {
        await underTest.store.stop();
        underTest.store = createDiskStore({ directory, segmentBytes, ...options });
        await underTest.store.start();
        return underTest.store;
      },
      dispose: async () => rmSync(directory, { recursive: true }),
    };
    return underTest;
  },
});
