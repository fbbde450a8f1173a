import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { decompress } from './decompress.ts';

const ROWS = Array.from({ length: 12 }, (_, row) => `customer ${row} paid\n`).join('');
/** `ROWS` as `zstd -1` writes them: one compressed block, and a checksum. */
const FRAME = Buffer.from(
  '28b52ffd0448e501001402637573746f6d6572203020706169640a313233343536373839313120706169640a0b0024330be80e740c7402ba031d039d80ee40c74017a6984b418297e8',
  'hex',
);
const BLOCK_BYTES = 128 * 1024;

/** A frame with a window of 8 MiB, in which each block repeats `byte` for 128 KiB. */
function runOf(byte: number, blocks: number): Buffer {
  const block = (isLast: boolean) => Buffer.from([2 + Number(isLast), 0, 0x10, byte]);
  const all = Array.from({ length: blocks }, (_, at) => block(at === blocks - 1));
  return Buffer.concat([Buffer.from('28b52ffd0068', 'hex'), ...all]);
}

const piecesOf = (...parts: Buffer[]) => decompress(Readable.from(parts), 'zst');
const read = (...parts: Buffer[]) => buffer(piecesOf(...parts));
const flipped = (at: number) => Buffer.from(FRAME.map((byte, n) => (n === at ? ~byte : byte)));

test('several frames are read, wherever the parts are cut', async () => {
  const frames = Buffer.concat([FRAME, runOf(0x61, 2), FRAME]);
  const expected = Buffer.from(ROWS + 'a'.repeat(2 * BLOCK_BYTES) + ROWS);
  for (let cut = 0; cut <= frames.length; cut++) {
    const output = await read(frames.subarray(0, cut), frames.subarray(cut));
    expect(output.equals(expected), `cut at ${cut}`).toBe(true);
  }
});

test('a part may be larger than the buffers of the decoder', async () => {
  const output = await read(Buffer.concat(Array.from({ length: 5000 }, () => FRAME)));
  expect(output.equals(Buffer.from(ROWS.repeat(5000)))).toBe(true);
});

test('a truncated frame is refused', async () => {
  for (let length = 1; length < FRAME.length; length++)
    await expect(read(FRAME, FRAME.subarray(0, length))).rejects.toThrow('is truncated');
});

test('a frame is refused if any of its bytes is damaged', async () => {
  for (let at = 0; at < FRAME.length; at++)
    await expect(read(flipped(at)), `byte ${at}`).rejects.toThrow('zstd');
  await expect(read(flipped(FRAME.length - 1))).rejects.toThrow('does not match its checksum');
  expect(String(await read(FRAME))).toBe(ROWS);
});

test('a few bytes that stand for gigabytes are decoded only as far as they are read', async () => {
  const pieces = piecesOf(runOf(0, 50_000));
  expect((await pieces.next()).value).toHaveLength(BLOCK_BYTES);
  await pieces.return(undefined);
});

test('streams that are read in turns do not disturb each other', async () => {
  const streams = [1, 2, 3, 4, 5].map((byte) => ({ byte, pieces: piecesOf(runOf(byte, 3)) }));
  for (let block = 0; block < 3; block++) {
    for (const { byte, pieces } of streams)
      expect(Buffer.alloc(BLOCK_BYTES, byte).equals((await pieces.next()).value)).toBe(true);
  }
  for (const { pieces } of streams) expect((await pieces.next()).done).toBe(true);
});

test('a stream that is left early frees its window', async () => {
  // Together, these windows would exceed the 4 GiB that WebAssembly can address.
  for (let count = 0; count < 600; count++) {
    const pieces = piecesOf(runOf(0, 2));
    expect((await pieces.next()).done).toBe(false);
    await pieces.return(undefined);
  }
});
