import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import { BodyReader, type ByteRange } from './body-reader.ts';

const MIB = 2 ** 20;
const content = randomBytes(5 * MIB + 3);
const folder = mkdtempSync(join(tmpdir(), 'ordinal-body-'));
const path = join(folder, 'file');
writeFileSync(path, content);
afterAll(() => rmSync(folder, { recursive: true }));

async function bytesOf(body: BodyReader, part: ByteRange): Promise<Buffer> {
  const copies: Buffer[] = [];
  for await (const piece of body.read(part)) copies.push(Buffer.from(piece));
  return Buffer.concat(copies);
}

test('BodyReader returns the requested byte ranges, and its CRC also covers the bytes between and after them', async () => {
  const parts = [
    { offset: 5, bytes: 10 },
    { offset: 15, bytes: MIB - 15 },
    { offset: 2 * MIB + 1, bytes: 2 * MIB },
  ];
  await BodyReader.with(path, content.length - 1, async (body) => {
    for (const part of parts) {
      const expected = content.subarray(part.offset, part.offset + part.bytes);
      expect((await bytesOf(body, part)).equals(expected)).toBe(true);
    }
    expect(await body.crc()).toBe(crc32(content.subarray(0, -1)));
  });
});

test('BodyReader fails for a truncated file, and for byte ranges that are read out of order', async () => {
  await BodyReader.with(path, content.length + 1, async (body) => {
    await expect(body.crc()).rejects.toThrow('ends too early');
  });
  await BodyReader.with(path, content.length, async (body) => {
    await bytesOf(body, { offset: 2 * MIB, bytes: 1 });
    await expect(bytesOf(body, { offset: 0, bytes: 1 })).rejects.toThrow('not in order');
  });
});
