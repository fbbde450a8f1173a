import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'vitest';
import { archive, buildImage } from './testing/archive-builder.ts';
import {
  createTestImageStore,
  namesOfImage,
  overlayTest,
  OWN_NAMESPACE,
} from './testing/overlay-test-kit.ts';

const testImage = await overlayTest();
import { pullLayers, type PullOptions } from './pull-layers.ts';

const bench = await createTestImageStore(OWN_NAMESPACE);

interface Blob {
  readonly digest: string;
  readonly blob: Buffer;
}

async function pull(prefix: string, download: PullOptions<Blob>['download'], onEnd = () => {}) {
  const files = [1, 2, 3, 4, 5].map((number) => archive([`${prefix}${number}`]));
  const [first = Buffer.alloc(0), ...rest] = await Promise.all(files);
  // The same layer twice, as images with empty ones have it.
  const image = buildImage([first, ...rest, first]);
  const into = bench.store.beginImport();
  const seen: string[] = [];
  try {
    const chain = await pullLayers<Blob>({
      into,
      layers: image.layers,
      diffIds: image.layers.map(({ diffId }) => diffId),
      download,
      onLayer: (_, was) => seen.push(was),
    });
    expect(chain).toHaveLength(6);
    return { seen, stored: await into.commit({ config: image.config, references: [] }) };
  } finally {
    onEnd();
    await into.close();
  }
}

testImage('three downloads at a time, each blob once; the next pull needs none', async () => {
  const running = new Set<string>();
  const loaded: string[] = [];
  let most = 0;
  const download = async ({ digest, blob }: Blob, file: string) => {
    running.add(digest);
    most = Math.max(most, running.size);
    await new Promise((resolve) => setImmediate(resolve));
    writeFileSync(file, blob);
    loaded.push(digest);
    running.delete(digest);
  };
  const { seen, stored } = await pull('a', download);
  expect(seen).toEqual(Array(6).fill('pulled'));
  expect(await namesOfImage(bench, stored)).toEqual(['a1', 'a2', 'a3', 'a4', 'a5']);
  expect([loaded.length, new Set(loaded).size, most]).toEqual([5, 5, 3]);
  expect((await pull('a', download)).seen).toEqual(Array(6).fill('present'));
  expect(loaded).toHaveLength(5);
});

testImage(
  'a download that fails ends the others; what is there is used by the next pull',
  async () => {
    let running = 0;
    let calls = 0;
    const failing = async ({ blob }: Blob, file: string, signal: AbortSignal) => {
      const call = ++calls;
      running++;
      try {
        if (call === 1) return writeFileSync(file, blob);
        writeFileSync(file, blob.subarray(0, 10));
        if (call === 3) throw new Error('connection lost');
        await new Promise((_, reject) => {
          signal.addEventListener('abort', () => reject(signal.reason as Error));
        });
      } finally {
        running--;
      }
    };
    const atEnd = () => expect(running).toBe(0);
    await expect(pull('b', failing, atEnd)).rejects.toThrow('connection lost');
    const found: number[] = [];
    const resuming = async ({ blob }: Blob, file: string) => {
      try {
        found.push(readFileSync(file).length);
      } catch {
        found.push(0);
      }
      writeFileSync(file, blob);
    };
    const { stored } = await pull('b', resuming);
    expect(found).toContain(10);
    expect(await namesOfImage(bench, stored)).toEqual(['b1', 'b2', 'b3', 'b4', 'b5']);
  },
);
