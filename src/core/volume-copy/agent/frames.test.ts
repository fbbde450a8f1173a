// Frames on their way between the ends of a copy.
import { Readable } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { frameWriter, readFrames, type Frame } from './frames.ts';

const blockAt = (at: number, bytes: Buffer): Frame => ({
  message: { op: 'block', at, mayHaveHoles: false },
  bytes,
});

async function bundlesOf(frames: readonly Frame[]): Promise<Buffer[]> {
  const bundles: Buffer[] = [];
  const send = frameWriter(async (bundle) => bundles.push(bundle));
  for (const { message, bytes } of frames) await send(message, bytes);
  await turn();
  return bundles;
}

const read = (pieces: readonly Buffer[]) =>
  Readable.from(readFrames(Readable.from(pieces))).toArray();

test('a thousand small frames take one compressed write, which needs no further frame', async () => {
  const frames = Array.from({ length: 1000 }, (_, at) => blockAt(at, Buffer.from(`row ${at}`)));
  const bundles = await bundlesOf(frames);
  expect(bundles).toHaveLength(1);
  expect(bundles[0]!.length).toBeLessThan(20_000);
  expect(await read(bundles)).toEqual(frames);
});

test('frames arrive however the stream is cut, and an incomplete bundle is dropped', async () => {
  const large = Buffer.alloc(200_000, 'data');
  const frames: Frame[] = [
    { message: { op: 'remove', path: '0/\u00e9' }, bytes: Buffer.alloc(0) },
    blockAt(0, large),
    blockAt(1, Buffer.from('end')),
  ];
  const stream = Buffer.concat(await bundlesOf(frames));
  const texts = (all: Frame[]) => all.map(({ message, bytes }) => [message, bytes.toString()]);
  expect(texts(await read([...stream].map((byte) => Buffer.of(byte))))).toEqual(texts(frames));
  expect(texts(await read([stream.subarray(0, -1)]))).toEqual(texts(frames.slice(0, 2)));
});

test('the caller may reuse its buffer at once, and waits for a slow reader', async () => {
  const bundles: Buffer[] = [];
  const reader = new AbortController();
  const send = frameWriter(async (bundle) => {
    bundles.push(bundle);
    await new Promise((resolve) => reader.signal.addEventListener('abort', resolve));
  });
  const { message, bytes } = blockAt(0, Buffer.from('first'));
  await send(message, bytes);
  bytes.fill('x');
  await turn();
  expect(String((await read(bundles))[0].bytes)).toBe('first');
  const next = send(message, bytes).then(() => 'sent');
  expect(await Promise.race([next, turn('waiting')])).toBe('waiting');
  reader.abort();
  expect(await next).toBe('sent');
});
