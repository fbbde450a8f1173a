// Reads the values of an LMDB data file, in which stores of format 1 were kept, and checks its
// structure on the way. Nothing is written, and no library is needed.
// What values hold is not checked here; records have checksums (legacy-store.ts).
// Layouts: liblmdb data version 2, 64 bit, little endian (`MDB_page_header`, `MDB_meta`,
// `MDB_node`).
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { StoreCorruptError } from './store-errors.ts';

const PAGE_HEADER_BYTES = 24;
const META_BYTES = PAGE_HEADER_BYTES + 144;
const NODE_HEADER_BYTES = 8;
/**
 * The size of the reference to a value on overflow pages: its page number, transaction ID and page
 * count.
 */
const BIG_DATA_REFERENCE_BYTES = 24;
const LMDB_MAGIC = 0xbeefc0de;
const LMDB_DATA_VERSION = 2;
const PAGE_BYTES_MIN = 512;
const PAGE_BYTES_MAX = 65_536;
/** Bits of the page flags. */
const BRANCH = 0x01;
const LEAF = 0x02;
const META = 0x08;
/**
 * Node flags. BIG_DATA means that the value is on overflow pages, and SUBTREES that it is a subtree
 * or a set of values.
 */
const BIG_DATA = 0x01;
const SUBTREES = 0x06;
/** Page number of the root of an empty tree. */
const NO_PAGE = 2 ** 64;

interface Meta {
  pageBytes: number;
  /** Root of the main tree. */
  root: number;
  lastPage: number;
  transaction: number;
}

interface DataFile {
  path: string;
  descriptor: number;
  pageBytes: number;
  /** The number of pages that both exist in the file and are within LMDB's last used page. */
  pageCount: number;
  /** One byte per page, set to 1 when the tree refers to that page. */
  used: Uint8Array;
  values: Buffer[];
}

interface TreePage {
  file: DataFile;
  number: number;
  page: Buffer;
}

/** All values of the file, in no order. Throws StoreCorruptError for a file that is not sound. */
export function readLmdbValues(path: string): Buffer[] {
  const descriptor = openSync(path, 'r');
  try {
    return readValues(path, descriptor);
  } finally {
    closeSync(descriptor);
  }
}

function readValues(path: string, descriptor: number): Buffer[] {
  const { size } = fstatSync(descriptor);
  if (size === 0) return [];
  const { pageBytes, lastPage, root } = newestMeta(path, descriptor);
  const pageCount = Math.min(Math.floor(size / pageBytes), lastPage + 1);
  const used = new Uint8Array(pageCount);
  const file: DataFile = { path, descriptor, pageBytes, pageCount, used, values: [] };
  if (root !== NO_PAGE) readTree(file, root);
  return file.values;
}

function newestMeta(path: string, descriptor: number): Meta {
  const first = readMeta(path, descriptor, 0);
  const second = readMeta(path, descriptor, first.pageBytes);
  return second.transaction > first.transaction ? second : first;
}

function readMeta(path: string, descriptor: number, offset: number): Meta {
  const page = Buffer.alloc(META_BYTES);
  const length = readSync(descriptor, page, 0, META_BYTES, offset);
  const pageBytes = page.readUInt32LE(48);
  const isMeta =
    length === META_BYTES &&
    (page.readUInt16LE(18) & META) !== 0 &&
    page.readUInt32LE(24) === LMDB_MAGIC &&
    page.readUInt16LE(28) === LMDB_DATA_VERSION &&
    pageBytes >= PAGE_BYTES_MIN &&
    pageBytes <= PAGE_BYTES_MAX;
  if (!isMeta) throw new StoreCorruptError(`${path} is not an LMDB file of a supported version`);
  const lastPage = readUInt64(page, 144);
  return { pageBytes, root: readUInt64(page, 136), lastPage, transaction: readUInt64(page, 152) };
}

function readTree(file: DataFile, root: number): void {
  const page = Buffer.allocUnsafe(file.pageBytes);
  const waiting = [root];
  for (let number = waiting.pop(); number !== undefined; number = waiting.pop()) {
    use(file, number, 1);
    readSync(file.descriptor, page, 0, file.pageBytes, number * file.pageBytes);
    for (const child of readPage({ file, number, page })) waiting.push(child);
  }
}

/** Reads a page of the tree; returns the numbers of the pages below it. */
function readPage(treePage: TreePage): number[] {
  const { file, number, page } = treePage;
  const isBranch = page.readUInt16LE(18) === BRANCH;
  const bodyBytes = file.pageBytes - PAGE_HEADER_BYTES;
  const lower = page.readUInt16LE(20);
  const upper = page.readUInt16LE(22);
  const isSound =
    readUInt64(page, 0) === number &&
    (isBranch || page.readUInt16LE(18) === LEAF) &&
    lower <= upper &&
    upper <= bodyBytes;
  if (!isSound) throw broken(file, number);
  const children: number[] = [];
  for (let position = 0; position < lower; position += 2) {
    const offset = PAGE_HEADER_BYTES + page.readUInt16LE(PAGE_HEADER_BYTES + position);
    if (offset + NODE_HEADER_BYTES > file.pageBytes) throw broken(file, number);
    const keyEnd = offset + NODE_HEADER_BYTES + page.readUInt16LE(offset + 6);
    if (keyEnd > file.pageBytes) throw broken(file, number);
    if (isBranch) children.push(page.readUIntLE(offset, 6));
    else readLeafNode(treePage, offset);
  }
  return children;
}

/** Takes the value of the node at `offset` of a leaf. */
function readLeafNode({ file, number, page }: TreePage, offset: number): void {
  const valueBytes = page.readUInt32LE(offset);
  const flags = page.readUInt16LE(offset + 4);
  const valueStart = offset + NODE_HEADER_BYTES + page.readUInt16LE(offset + 6);
  const isBig = (flags & BIG_DATA) !== 0;
  const inPageBytes = isBig ? BIG_DATA_REFERENCE_BYTES : valueBytes;
  if ((flags & SUBTREES) !== 0 || valueStart + inPageBytes > page.length) {
    throw broken(file, number);
  }
  if (!isBig) {
    file.values.push(Buffer.from(page.subarray(valueStart, valueStart + valueBytes)));
    return;
  }
  const first = readUInt64(page, valueStart);
  const pages = readUInt64(page, valueStart + 16);
  if (PAGE_HEADER_BYTES + valueBytes > pages * file.pageBytes) throw broken(file, number);
  use(file, first, pages);
  const value = Buffer.allocUnsafeSlow(valueBytes);
  const start = first * file.pageBytes + PAGE_HEADER_BYTES;
  readSync(file.descriptor, value, 0, valueBytes, start);
  file.values.push(value);
}

/** Notes that the tree uses these pages: they must be in the file and used once. */
function use(file: DataFile, first: number, count: number): void {
  if (first + count > file.pageCount) {
    throw new StoreCorruptError(`${file.path} is truncated: page ${first + count - 1} is missing`);
  }
  for (let number = first; number < first + count; number++) {
    if (file.used[number]) throw broken(file, number);
    file.used[number] = 1;
  }
}

function broken({ path }: DataFile, number: number): StoreCorruptError {
  return new StoreCorruptError(`page ${number} of ${path} is damaged`);
}

/** Exact below 2^53. A larger value is beyond the end of any file anyway. */
function readUInt64(bytes: Buffer, offset: number): number {
  return bytes.readUInt32LE(offset) + bytes.readUInt32LE(offset + 4) * 2 ** 32;
}
