import { expect, test } from 'vitest';
import { writeWithoutZeros } from './sparse-file.ts';

test.for([1000, 4096, 5000, 40_000])(
  'blocks of zeros are skipped in pieces of %i bytes',
  (size) => {
    const content = Buffer.alloc(10 * 4096);
    for (const at of [0, 4095, 5 * 4096 + 7, content.length - 1]) content[at] = 1;
    const file = Buffer.alloc(content.length);
    const blocks = new Set<number>();
    for (let at = 0; at < content.length; at += size)
      writeWithoutZeros(content.subarray(at, at + size), at, (piece, position) => {
        piece.copy(file, position);
        for (const offset of piece.keys()) blocks.add((position + offset) >> 12);
      });
    expect([file.equals(content), [...blocks]]).toEqual([true, [0, 5, 9]]);
  },
);
