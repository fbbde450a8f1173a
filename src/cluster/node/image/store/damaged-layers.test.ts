import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { createGzip, gzipSync } from 'node:zlib';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { missingTools } from '../../runtime/command-runner.ts';
import { skipWithout } from '../../runtime/needs-tools.fixture.ts';
import { notInstalled, skipFor } from '../../runtime/skip-reasons.fixture.ts';
import { digestOf } from '../digest.ts';
import type { NewLayer } from './image-import.ts';
import { archive } from './testing/archive-builder.ts';
import { createTestImageStore, OWN_NAMESPACE } from './testing/overlay-test-kit.ts';

beforeEach((context) => skipWithout(context, ['tar']));

const MIB = 2 ** 20;
const limits = { layerBytes: 8 * MIB, layerEntries: 100 };
const { store } = await createTestImageStore(OWN_NAMESPACE, { limits });

/** Adds a layer and checks that no partial files remain, even after a failure. */
async function add(layer: Omit<NewLayer, 'parent'>): Promise<string> {
  const into = store.beginImport();
  try {
    return await into.addLayer({ ...layer, parent: undefined });
  } finally {
    const [workspace = ''] = readdirSync(join(store.directory, 'imports'));
    expect(readdirSync(join(store.directory, 'imports', workspace)).sort()).toEqual([
      'blobs',
      'claims',
    ]);
    await into.close();
  }
}

const stream = (...parts: Buffer[]) => Readable.from(parts);
const tar = await archive(['a', { name: 'b', content: 'x'.repeat(100_000) }]);
const packed = gzipSync(tar);

test("bytes after the end of a layer's archive are read and count for its digest", async () => {
  const long = Buffer.concat([tar, Buffer.alloc(100_000, 'y')]);
  const zeros = Buffer.alloc(100_000);
  const source = stream(gzipSync(long), zeros, zeros);
  expect(await add({ source, diffId: digestOf(long) })).toBe(digestOf(long));
  expect(source.readableEnded).toBe(true);
  await expect(
    add({ source: stream(gzipSync(long)), diffId: digestOf(tar) }),
  ).rejects.toMatchObject({
    code: 'ORD_IMAGE_DIGEST',
  });
});

test('a layer of several gzip members, or without an end marker, is unpacked', async () => {
  const half = tar.length / 2;
  const pieces = [gzipSync(tar.subarray(0, half)), gzipSync(tar.subarray(half))];
  // As `umoci insert` writes them: also without the padding of the last file.
  const endless = tar.subarray(0, tar.length - 1024 - 200);
  await add({ source: stream(...pieces), diffId: digestOf(tar) });
  await add({ source: stream(endless), diffId: digestOf(endless) });
});

test(
  'a zstd layer is unpacked, also in several frames, and a truncated one is refused',
  skipFor(notInstalled(missingTools(['zstd']))),
  async () => {
    const { execFileSync } = await import('node:child_process');
    const frame = (input: Buffer) => execFileSync('zstd', ['-c'], { input });
    const text = await archive(['zstd']);
    const frames = Buffer.concat([frame(text.subarray(0, 700)), frame(text.subarray(700))]);
    await add({ source: stream(frames), diffId: digestOf(text) });
    const cut = frame(await archive(['zstd', 'cut'])).subarray(0, 50);
    await expect(add({ source: stream(cut), diffId: digestOf('') })).rejects.toThrow(
      /zstd data is/,
    );
  },
);

test.each([
  ['cut off while packed', packed.subarray(0, packed.length - 20), /gzip data is damaged/],
  ['cut off in a file', gzipSync(tar.subarray(0, 50_000)), /the archive is truncated/],
  ['cut off in a header', gzipSync(tar.subarray(0, 1100)), /the archive is truncated/],
  ['with a wrong header', gzipSync(Buffer.alloc(1024, 'x')), /a header is invalid/],
  ['of another kind', Buffer.from('BZh91AY&SY…'), /compressed with bzip2 are not supported/],
  ['with names without end', paxBomb(), /more than 1 MiB of names/],
])('a layer is refused if it is %s', async (_, bytes, message) => {
  await expect(add({ source: stream(bytes), diffId: digestOf('') })).rejects.toThrow(message);
});

test('a layer with too many entries is refused', async () => {
  const many = await archive(Array.from({ length: 101 }, (_, index) => `${index}`));
  await expect(add({ source: stream(many), diffId: digestOf(many) })).rejects.toThrow(
    'the layer has more than 100 entries',
  );
});

test('a decompression bomb is refused at the size limit', async () => {
  const header = (await archive([{ name: 'big', size: 2 ** 32, content: '' }])).subarray(0, 512);
  const zeros = Buffer.alloc(MIB);
  let made = 0;
  const endless = Readable.from(
    (function* () {
      yield header;
      for (; made < 2000; made++) yield zeros;
    })(),
  );
  const source = endless.pipe(createGzip({ level: 1 }));
  await expect(add({ source, diffId: digestOf('') })).rejects.toThrow(/larger than 8388608 bytes/);
  expect(made).toBeLessThan(1000);
  endless.destroy();
});

test('a layer with too much data after its archive is refused', async () => {
  const { store: roomy } = await createTestImageStore(OWN_NAMESPACE, {}, onTestFinished);
  const into = roomy.beginImport();
  const rest = Array.from({ length: 70 }, () => Buffer.alloc(MIB));
  const adding = into.addLayer({
    source: stream(tar, ...rest),
    diffId: digestOf(''),
    parent: undefined,
  });
  await expect(adding).rejects.toThrow('has data after the end of its archive');
  await into.close();
});

test('unpacking fails when its source breaks or when it is aborted', async () => {
  const broken = Readable.from(
    (function* () {
      yield packed.subarray(0, 100);
      throw new Error('the line is dead');
    })(),
  );
  await expect(add({ source: broken, diffId: digestOf('never') })).rejects.toThrow(
    'the line is dead',
  );
  const abort = new AbortController();
  const waiting = new Readable({ read() {} });
  waiting.push(packed.subarray(0, 100));
  const adding = add({ source: waiting, diffId: digestOf('never'), signal: abort.signal });
  abort.abort(new Error('not wanted'));
  await expect(adding).rejects.toThrow('not wanted');
});

/** A header that announces 3 GiB of attributes. */
function paxBomb(): Buffer {
  const header = Buffer.alloc(512);
  header.write('x', 0);
  header.write('30000000000\0', 124);
  header.write('        x', 148);
  const sum = header.reduce((total, byte) => total + byte, 0);
  header.write(`${sum.toString(8).padStart(6, '0')}\0`, 148);
  return Buffer.concat([header, Buffer.alloc(MIB)]);
}
