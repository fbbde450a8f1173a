// A tar entry, and the fields of its header. Text is kept as bytes: one character of a string is
// one byte (latin1), because names and attributes need not be UTF-8.
import { OrdinalError } from '../base/errors.ts';

export const BLOCK_BYTES = 512;

const SPACE = 0x20;
const CHECKSUM_AT = 148;
const CHECKSUM_BYTES = 8;

export type TarEntryType =
  | 'file'
  | 'directory'
  | 'symlink'
  /** A hard link to an earlier entry. */
  | 'link'
  | 'character-device'
  | 'block-device'
  | 'fifo';

export interface FileAttributes {
  /** Permission bits with set-user-id, set-group-id and sticky. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  /** Seconds since 1970 as a decimal string, because a double could not hold the full precision. */
  readonly mtime: string;
  readonly xattrs?: Readonly<Record<string, string>>;
}

export interface TarEntry {
  readonly name: string;
  readonly type: TarEntryType;
  /** The target of a symlink or hard link. */
  readonly linkName: string;
  readonly attributes: FileAttributes;
  /** Bytes in the archive. */
  readonly size: number;
  /** PAX records that describe the holes of a sparse file. */
  readonly sparse?: Readonly<Record<string, string>>;
}

/** Thrown for whatever is wrong with an archive. */
export function damagedArchiveError(message: string): OrdinalError {
  return new OrdinalError('ORD_IMAGE_LAYER', message, {
    action:
      'Build or pull the image again; if the error persists, report it to the author of the image.',
  });
}

export const WRONG_HEADER = 'this is not a tar archive, or it is damaged: a header is invalid';

// An image can have a million headers, so the functions below read single bytes wherever that
// avoids a call into native code.

/** The text of a field up to its NUL. */
export function textField(block: Buffer, offset: number, length: number): string {
  let end = offset;
  while (end < offset + length && block[end] !== 0) end++;
  return end === offset ? '' : block.toString('latin1', offset, end);
}

/** A number in octal digits, or in binary when its first bit is set (GNU). */
export function numberField(block: Buffer, offset: number, length: number): number {
  const end = offset + length;
  if (((block[offset] ?? 0) & 0x80) !== 0) return binaryNumber(block, offset, length);
  let at = offset;
  while (at < end && block[at] === SPACE) at++;
  let value = 0;
  for (; at < end; at++) {
    const digit = (block[at] ?? 0) - 0x30;
    if (digit < 0 || digit > 7) break;
    value = value * 8 + digit;
  }
  for (; at < end && block[at] !== 0; at++)
    if (block[at] !== SPACE) throw damagedArchiveError(WRONG_HEADER);
  return value;
}

function binaryNumber(block: Buffer, offset: number, length: number): number {
  const isNegative = (block[offset] ?? 0) === 0xff;
  let value = isNegative ? -1n : BigInt((block[offset] ?? 0) & 0x7f);
  for (const byte of block.subarray(offset + 1, offset + length)) {
    value = (value << 8n) | BigInt(byte);
  }
  const number = Number(value);
  if (!Number.isSafeInteger(number))
    throw damagedArchiveError('the archive is damaged: a number is too large');
  return number;
}

/** True when the header's checksum is right, counted with unsigned or (very old) signed bytes. */
export function isChecksumRight(block: Buffer): boolean {
  const said = numberField(block, CHECKSUM_AT, CHECKSUM_BYTES);
  let sum = CHECKSUM_BYTES * SPACE;
  for (let index = 0; index < BLOCK_BYTES; index++) sum += block[index] ?? 0;
  for (let index = 0; index < CHECKSUM_BYTES; index++) sum -= block[CHECKSUM_AT + index] ?? 0;
  return said === sum || said === sum - 256 * highBytes(block);
}

function highBytes(block: Buffer): number {
  return block.reduce((count, byte) => count + (byte >> 7), 0);
}

/** Bytes that fill the last block of `size` bytes of data. */
export function paddingOf(size: number): number {
  return (BLOCK_BYTES - (size % BLOCK_BYTES)) % BLOCK_BYTES;
}
