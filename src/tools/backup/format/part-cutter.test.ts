import { createCipheriv } from 'node:crypto';
import { expect, it } from 'vitest';
import { sha256 } from './backup-format.ts';
import { PartCutter } from './part-cutter.ts';

const MiB = 2 ** 20;

/** The same for everybody, and without any order in it. */
const mixedBytes = (length: number) =>
  createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16)).update(Buffer.alloc(length));

function cut(bytes: Buffer, pieceBytes: number): Buffer[] {
  const cutter = new PartCutter();
  const parts: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    parts.push(...cutter.push(bytes.subarray(at, at + pieceBytes)));
  }
  return [...parts, ...cutter.end()];
}

it('the parts add up to the stream, do not depend on its chunk sizes, and are at most 16 MiB', () => {
  const bytes = Buffer.concat([mixedBytes(5 * MiB), Buffer.alloc(20 * MiB)]);
  const parts = cut(bytes, 65_536);
  expect(Buffer.concat(parts).equals(bytes)).toBe(true);
  expect(Math.max(...parts.map(({ length }) => length))).toBe(16 * MiB);
  // Those of 1 MiB end where the largest part does.
  for (const pieceBytes of [1_234_567, MiB]) {
    const lengths = cut(bytes, pieceBytes).map(({ length }) => length);
    expect(lengths).toEqual(parts.map(({ length }) => length));
  }
  expect(cut(Buffer.alloc(33 * MiB), MiB).map(({ length }) => length / MiB)).toEqual([16, 16, 1]);
});

it('inserting bytes at the start of a stream changes at most two parts', () => {
  const bytes = mixedBytes(24 * MiB);
  const before = new Set(cut(bytes, MiB).map(sha256));
  const after = cut(Buffer.concat([Buffer.from('more'), bytes]), MiB);
  const changed = after.filter((part) => !before.has(sha256(part)));
  expect(after.length).toBeGreaterThan(3);
  expect(changed.length).toBeLessThanOrEqual(2);
});

it('an empty stream has no parts', () => {
  expect(cut(Buffer.alloc(0), 1)).toEqual([]);
});
