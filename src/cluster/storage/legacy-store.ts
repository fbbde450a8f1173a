// Reads stores of format 1: an LMDB file with a record for each revision, and a head. Such a store
// is read whole and migrated to a log (log-format.ts) the first time that it is opened.
//
//   record: type 1 | revision 6 | createRevision 6 | key length 2 | key | value | crc 4
//   head:   magic 4 | format version 4 | revision 6 | compactedRevision 6 | record count 6 | crc 4
//
// Numbers are unsigned and big-endian, except for the crc, which is little-endian.
import { crc32 } from 'node:zlib';
import { readLmdbValues } from './legacy-file.ts';
import {
  EMPTY_HEAD,
  type StoreContents,
  type StoreHead,
  type StoreRecord,
} from './store-engine.ts';
import { StoreCorruptError, StoreFormatError } from './store-errors.ts';

const FORMAT_VERSION = 1;
const MAGIC = 'ORDS';
const TYPES = ['put', 'delete'] as const;
const RECORD_HEADER_BYTES = 15;
const HEAD_BYTES = 30;
const CRC_BYTES = 4;
/** The CRC-32 residue: the checksum of any data that has its own little-endian CRC-32 appended. */
const CRC_RESIDUE = 0x2144df1c;

/** Reads a format 1 file. Throws StoreCorruptError or StoreFormatError. */
export function readLegacyStore(path: string): StoreContents {
  const records: StoreRecord[] = [];
  let head: StoreHead | undefined;
  for (const value of readLmdbValues(path)) {
    if (isHead(value)) head = decodeHead(path, value);
    else records.push(decodeRecord(path, value));
  }
  if (!head && records.length > 0)
    throw new StoreCorruptError(`${path} has records but no header record`);
  records.sort((a, b) => a.entry.revision - b.entry.revision);
  return { head: head ?? EMPTY_HEAD, records };
}

/** True for the head, which begins with the magic number. A record begins with its type instead. */
function isHead(bytes: Buffer): boolean {
  return bytes.toString('latin1', 0, MAGIC.length) === MAGIC;
}

function decodeRecord(path: string, bytes: Buffer): StoreRecord {
  const isSealed = bytes.length >= RECORD_HEADER_BYTES + CRC_BYTES && crc32(bytes) === CRC_RESIDUE;
  const type = TYPES[bytes[0] ?? TYPES.length];
  const valueStart = isSealed ? RECORD_HEADER_BYTES + bytes.readUInt16BE(13) : 0;
  const valueEnd = bytes.length - CRC_BYTES;
  if (!isSealed || !type || valueStart > valueEnd) {
    throw new StoreCorruptError(`${path} has a damaged record`);
  }
  const key = bytes.toString('utf8', RECORD_HEADER_BYTES, valueStart);
  const value = bytes.subarray(valueStart, valueEnd);
  const revision = bytes.readUIntBE(1, 6);
  const createRevision = bytes.readUIntBE(7, 6);
  return { type, entry: { key, value, revision, createRevision } };
}

function decodeHead(path: string, bytes: Buffer): StoreHead {
  if (bytes.length < 8 + CRC_BYTES || crc32(bytes) !== CRC_RESIDUE) {
    throw new StoreCorruptError(`the header record of ${path} has a wrong checksum`);
  }
  const format = bytes.readUInt32BE(4);
  if (format !== FORMAT_VERSION) throw new StoreFormatError(path, format, FORMAT_VERSION);
  if (bytes.length !== HEAD_BYTES) {
    throw new StoreCorruptError(
      `the header record of ${path} has an invalid size of ${bytes.length} bytes`,
    );
  }
  return {
    revision: bytes.readUIntBE(8, 6),
    compactedRevision: bytes.readUIntBE(14, 6),
    recordCount: bytes.readUIntBE(20, 6),
  };
}
