// Entries in the form that GNU tar reads: plain headers, with PAX records where they are needed.
import { BLOCK_BYTES, paddingOf, type FileAttributes, type TarEntryType } from './tar-entry.ts';
import { encodePaxRecords } from './tar-pax.ts';

export interface OutgoingEntry {
  readonly name: string;
  readonly type: TarEntryType;
  readonly attributes: FileAttributes;
  readonly linkName?: string;
  readonly size?: number;
  readonly sparse?: Readonly<Record<string, string>>;
}

const FLAGS: Readonly<Record<TarEntryType, string>> = {
  file: '0',
  link: '1',
  symlink: '2',
  'character-device': '3',
  'block-device': '4',
  directory: '5',
  fifo: '6',
};

const NAME_BYTES = 100;
/**
 * The largest values of octal header fields: seven digits for IDs, and eleven for sizes and times.
 */
const ID_MAX = 0o7777777;
const NUMBER_MAX = 0o77777777777;

const PLAIN_TIME = /^\d{1,10}$/;

const ZEROS = Buffer.alloc(BLOCK_BYTES);
/** The two zero blocks that end an archive. */
export const ARCHIVE_END = Buffer.alloc(2 * BLOCK_BYTES);

/** The zeros that pad `size` bytes of data to a whole block. */
export function dataPadding(size: number): Buffer {
  return ZEROS.subarray(0, paddingOf(size));
}

/** The header of an entry; its data follows. Devices are always number 0:0. */
export function encodeEntry(entry: OutgoingEntry): Buffer {
  const records = neededRecords(entry);
  const header = encodeHeader(entry, FLAGS[entry.type]);
  if (records.length === 0) return header;
  const content = encodePaxRecords(records);
  const attributes = { mode: 0o644, uid: 0, gid: 0, mtime: '0' };
  const extra = { name: 'pax', type: 'file', attributes, size: content.length } as const;
  return Buffer.concat([encodeHeader(extra, 'x'), content, dataPadding(content.length), header]);
}

function neededRecords(entry: OutgoingEntry): [string, string][] {
  const { name, linkName = '', size = 0, attributes, sparse } = entry;
  const { uid, gid, mtime, xattrs } = attributes;
  const records: [string, string][] = [];
  if (name.length > NAME_BYTES) records.push(['path', name]);
  if (linkName.length > NAME_BYTES) records.push(['linkpath', linkName]);
  if (size > NUMBER_MAX) records.push(['size', `${size}`]);
  if (uid > ID_MAX) records.push(['uid', `${uid}`]);
  if (gid > ID_MAX) records.push(['gid', `${gid}`]);
  if (!PLAIN_TIME.test(mtime)) records.push(['mtime', mtime]);
  for (const key in xattrs) records.push([`SCHILY.xattr.${key}`, xattrs[key] ?? '']);
  for (const key in sparse) records.push([`GNU.sparse.${key}`, sparse[key] ?? '']);
  return records;
}

function encodeHeader(entry: OutgoingEntry, flag: string): Buffer {
  // Uses Buffer's pool, because an allocation for each header slows down large images.
  const block = Buffer.allocUnsafe(BLOCK_BYTES).fill(0);
  const { mode, uid, gid, mtime } = entry.attributes;
  const seconds = Number.parseInt(mtime, 10);
  const sum =
    writeText(block, 0, entry.name) +
    writeOctal(block, 100, mode) +
    writeOctal(block, 108, uid > ID_MAX ? 0 : uid) +
    writeOctal(block, 116, gid > ID_MAX ? 0 : gid) +
    writeOctal(block, 124, Math.min(entry.size ?? 0, NUMBER_MAX), 11) +
    writeOctal(block, 136, seconds < 0 || seconds > NUMBER_MAX ? 0 : seconds, 11) +
    writeText(block, 148, `        ${flag}`) +
    writeText(block, 157, entry.linkName ?? '') +
    writeText(block, 257, 'ustar\x0000') +
    writeOctal(block, 329, 0) +
    writeOctal(block, 337, 0);
  writeOctal(block, 148, sum, 6);
  return block;
}

// The following functions write bytes one by one, which avoids the native calls of Buffer's
// methods. Each returns the sum of the bytes that it wrote, for the header's checksum.

function writeText(block: Buffer, at: number, text: string): number {
  const length = Math.min(text.length, NAME_BYTES);
  let sum = 0;
  for (let index = 0; index < length; index++) {
    const byte = text.charCodeAt(index);
    block[at + index] = byte;
    sum += byte;
  }
  return sum;
}

/** Writes an octal number that ends with a NUL, like all numbers in a header. */
function writeOctal(block: Buffer, at: number, value: number, digits = 7): number {
  let rest = value;
  let sum = 0;
  for (let index = at + digits - 1; index >= at; index--) {
    const byte = 0x30 + (rest % 8);
    block[index] = byte;
    sum += byte;
    rest = Math.floor(rest / 8);
  }
  block[at + digits] = 0;
  return sum;
}
