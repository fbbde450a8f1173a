// Places the data of a sparse file, and leaves its holes unwritten.
import { paddingOf } from '../../../core/archive/tar-entry.ts';
import { OrdinalError } from '../../../core/base/errors.ts';

/** The map is kept in memory. This is enough for about two million regions. */
const MAP_BYTES_MAX = 32 * 2 ** 20;
const NEWLINE = 0x0a;

/** A block of most file systems, and so the smallest hole. */
const ZEROS = Buffer.alloc(4096);

type WriteAt = (piece: Buffer, position: number) => void;

/** Writes a piece that belongs at `position`, except for the blocks in which it has only zeros. */
export function writeWithoutZeros(piece: Buffer, position: number, writeAt: WriteAt): void {
  let start = 0;
  for (let at = 0; at < piece.length;) {
    const end = Math.min(at + ZEROS.length - ((position + at) % ZEROS.length), piece.length);
    if (piece.compare(ZEROS, 0, end - at, at, end) === 0) {
      if (at > start) writeAt(piece.subarray(start, at), position + start);
      start = end;
    }
    at = end;
  }
  writeAt(piece.subarray(start), position + start);
}

/**
 * Returns a function that takes the bytes in order, as GNU tar stores them: a map in decimal lines,
 * which is padded to whole blocks, and then the data of each region.
 */
export function sparseWriter(
  { name, bytes }: { readonly name: string; readonly bytes: number },
  writeAt: WriteAt,
): (piece: Buffer) => void {
  /** The number of regions, and then the position and the length of each. */
  const numbers: number[] = [];
  let digits = '';
  let mapBytes = 0;
  let padding = 0;
  let region = 1;
  let done = 0;
  const hasMap = () => numbers.length === 2 * (numbers[0] ?? Infinity) + 1;
  const invalid = () =>
    new OrdinalError('ORD_BACKUP_DAMAGED', `the sparse file ${name} has an invalid map`);
  const readMap = (piece: Buffer) => {
    let at = 0;
    for (; at < piece.length && !hasMap(); at++) {
      if (++mapBytes > MAP_BYTES_MAX || digits.length > 15) throw invalid();
      if (piece[at] !== NEWLINE) digits += String.fromCharCode(piece[at]!);
      else if (/^\d+$/.test(digits)) [numbers[numbers.length], digits] = [Number(digits), ''];
      else throw invalid();
    }
    padding = paddingOf(mapBytes);
    return piece.subarray(at);
  };
  return (piece) => {
    let rest = hasMap() ? piece : readMap(piece);
    const skipped = Math.min(padding, rest.length);
    rest = rest.subarray(skipped);
    padding = padding - skipped;
    while (rest.length > 0) {
      const position = numbers[region];
      const length = numbers[region + 1];
      if (position === undefined || length === undefined || position + length > bytes)
        throw invalid();
      const part = rest.subarray(0, length - done);
      writeAt(part, position + done);
      rest = rest.subarray(part.length);
      done = done + part.length;
      if (done === length) {
        region = region + 2;
        done = 0;
      }
    }
  };
}
