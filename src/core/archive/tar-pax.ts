// Reads and writes PAX records, which hold the values that do not fit in a tar header. Each is a
// line "<length> <key>=<value>\n".
import { damagedArchiveError } from './tar-entry.ts';

/** The values from PAX and GNU extension headers that apply to the next file. */
export interface EntryExtras {
  path?: string;
  linkpath?: string;
  size?: number;
  uid?: number;
  gid?: number;
  mtime?: string;
  xattrs?: Record<string, string>;
  /** `GNU.sparse.*` without that prefix. */
  sparse?: Record<string, string>;
}

const XATTR = 'SCHILY.xattr.';
const SPARSE = 'GNU.sparse.';

/** Adds the records of a PAX header; later ones win, an empty value unsets a field. */
export function addPaxRecords(extras: EntryExtras, data: Buffer): void {
  let at = 0;
  while (at < data.length) {
    const space = data.indexOf(0x20, at);
    const length = Number(data.toString('latin1', at, space < 0 ? at : space));
    const record = data.toString('latin1', space + 1, at + length - 1);
    const equals = record.indexOf('=');
    const isWhole = length > 0 && at + length <= data.length && data[at + length - 1] === 0x0a;
    if (!isWhole || equals <= 0)
      throw damagedArchiveError('the archive is damaged: a PAX record is broken');
    addRecord(extras, record.slice(0, equals), record.slice(equals + 1));
    at += length;
  }
}

/** The records as the content of a PAX header. */
export function encodePaxRecords(records: Iterable<readonly [string, string]>): Buffer {
  let text = '';
  for (const [key, value] of records) {
    const body = ` ${key}=${value}\n`;
    // The length counts its own digits.
    let length = body.length + 1;
    while (`${length}`.length + body.length !== length) length++;
    text += `${length}${body}`;
  }
  return Buffer.from(text, 'latin1');
}

function addRecord(extras: EntryExtras, key: string, value: string): void {
  if (key.startsWith(XATTR)) {
    (extras.xattrs ??= {})[key.slice(XATTR.length)] = value;
  } else if (key.startsWith(SPARSE)) addSparse(extras, key.slice(SPARSE.length), value);
  else if (key === 'path' || key === 'linkpath') addText(extras, key, value);
  else if (key === 'size' || key === 'uid' || key === 'gid') {
    if (value === '') delete extras[key];
    else extras[key] = wholeNumber(value);
  } else if (key === 'mtime' && /^-?\d{1,15}(\.\d*)?$/.test(value)) extras.mtime = value;
}

function addText(extras: EntryExtras, key: 'path' | 'linkpath', value: string): void {
  if (value.includes('\0')) throw damagedArchiveError('the archive is damaged: a name has a NUL');
  if (value === '') delete extras[key];
  else extras[key] = value;
}

/** Converts sparse format 0.0, which repeats its keys, to the single list of format 0.1. */
function addSparse(extras: EntryExtras, key: string, value: string): void {
  const sparse = (extras.sparse ??= {});
  if (key === 'name') addText(extras, 'path', value);
  else if (key === 'offset' || key === 'numbytes') {
    sparse['map'] = sparse['map'] === undefined ? value : `${sparse['map']},${value}`;
  } else sparse[key] = value;
}

function wholeNumber(value: string): number {
  const number = Number(value);
  if (/^\d+$/.test(value) && Number.isSafeInteger(number)) return number;
  throw damagedArchiveError(
    `the archive is damaged: ${JSON.stringify(value.slice(0, 50))} is not a number`,
  );
}
