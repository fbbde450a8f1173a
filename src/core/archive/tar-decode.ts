// Decodes a tar header block, with its preceding PAX or GNU records, into an entry.
import {
  damagedArchiveError,
  numberField,
  textField,
  type TarEntry,
  type TarEntryType,
} from './tar-entry.ts';
import type { EntryExtras } from './tar-pax.ts';

const TYPES: Readonly<Record<string, TarEntryType>> = {
  '0': 'file',
  '7': 'file',
  S: 'file',
  '1': 'link',
  '2': 'symlink',
  '3': 'character-device',
  '4': 'block-device',
  '5': 'directory',
  '6': 'fifo',
};

/** The letter that says what an entry is. */
export function typeFlagOf(block: Buffer): string {
  return String.fromCharCode(block[156] || 0x30);
}

/** Throws OrdinalError `ORD_IMAGE_LAYER` for an unknown entry type. */
export function decodeEntry(
  block: Buffer,
  extras: EntryExtras,
  sparseBlocks: readonly Buffer[] = [],
): TarEntry {
  const name = extras.path ?? headerName(block);
  const flag = typeFlagOf(block);
  // Pre-POSIX archives mark a directory only by a trailing slash.
  const type = block[156] === 0 && name.endsWith('/') ? 'directory' : TYPES[flag];
  if (!type) {
    throw damagedArchiveError(
      `the archive has an entry of unknown type ${JSON.stringify(flag)}: ${name}`,
    );
  }
  const size = extras.size ?? numberField(block, 124, 12);
  if (size < 0) throw damagedArchiveError('the archive is damaged: a size is negative');
  const sparse = flag === 'S' ? sparseMap(block, sparseBlocks) : extras.sparse;
  return {
    name,
    type,
    linkName: extras.linkpath ?? textField(block, 157, 100),
    attributes: {
      mode: numberField(block, 100, 8) & 0o7777,
      uid: extras.uid ?? numberField(block, 108, 8),
      gid: extras.gid ?? numberField(block, 116, 8),
      mtime: extras.mtime ?? `${numberField(block, 136, 12)}`,
      ...(extras.xattrs ? { xattrs: extras.xattrs } : {}),
    },
    // Only regular files have data, whatever the size field says.
    size: type === 'file' ? size : 0,
    ...(sparse ? { sparse } : {}),
  };
}

function headerName(block: Buffer): string {
  const name = textField(block, 0, 100);
  if (block[345] === 0) return name;
  if (block.toString('latin1', 257, 263) !== 'ustar\0') return name;
  const isStar = block.toString('latin1', 508, 512) === 'tar\0';
  const prefix = textField(block, 345, isStar ? 131 : 155);
  return prefix === '' ? name : `${prefix}/${name}`;
}

/** Converts the sparse map of a GNU header to its PAX form. */
function sparseMap(header: Buffer, more: readonly Buffer[]): Record<string, string> {
  const pieces: number[] = [];
  const collect = (block: Buffer, offset: number, count: number) => {
    for (let at = offset; at < offset + count * 24; at += 24) {
      if (block[at] === 0) return;
      pieces.push(numberField(block, at, 12), numberField(block, at + 12, 12));
    }
  };
  collect(header, 386, 4);
  for (const block of more) collect(block, 0, 21);
  return {
    size: `${numberField(header, 483, 12)}`,
    numblocks: `${pieces.length / 2}`,
    map: pieces.join(','),
  };
}
