// How the files of a volume become an archive and files again: by the programs of the pod that has
// it mounted, so that owners are as its pods see them. Of a raw volume it is all bytes.
import { OrdinalError } from '../base/errors.ts';
import type { Compression, VolumeFiles } from './backup-format.ts';

/**
 * Names in order and no times of reading: what did not change gives the same bytes. Sparse files,
 * hard links, owners by number, access lists and attributes stay.
 */
const TAR_CREATE =
  'tar --create --format=posix --pax-option=exthdr.name=%d/PaxHeaders/%f,delete=atime,delete=ctime ' +
  "--sort=name --numeric-owner --sparse --acls --xattrs --xattrs-include='*' " +
  '--one-file-system --warning=no-file-ignored';
const TAR_EXTRACT =
  'tar --extract --numeric-owner --same-owner --preserve-permissions --acls --xattrs ' +
  "--xattrs-include='*' --delay-directory-restore";

/**
 * `--rsyncable`: after a change the compressed bytes become again what they were. They are the same
 * with any number of threads; two leave most machines room for their work.
 */
const COMPRESS: Readonly<Record<Compression, string>> = {
  zst: 'zstd -q -1 -T2 --rsyncable',
  // Not every gzip can.
  gz: 'gzip -1 $(gzip --rsyncable </dev/null >/dev/null 2>&1 && echo --rsyncable)',
};
const DECOMPRESS: Readonly<Record<Compression, string>> = { zst: 'zstd -q -d', gz: 'gzip -d' };
const PROGRAMS: Readonly<Record<Compression, string>> = { zst: 'zstd', gz: 'gzip' };

/** Prints the best that there is. */
export const CHOOSE_COMPRESSION = 'if command -v zstd >/dev/null; then echo zst; else echo gz; fi';

/** A pipe of two programs that fails when either does: not every shell has `pipefail`. */
const piped = (first: string, second: string) =>
  `exec 4>&1; code=$( { { ${first}; echo $? >&3; } | ${second} >&4 || echo 1 >&3; } 3>&1 )
set -- $code; [ "$1" = 0 ] && [ $# = 1 ]`;

/** Asked before anything is read, or removed: the programs of BusyBox lack the options. */
const NEEDS: Readonly<Record<VolumeFiles['kind'], string>> = {
  tar: `case $(tar --version 2>&1) in *'GNU tar'*) ;; *)
  echo 'there is no GNU tar (Alpine: apk add tar)' >&2; exit 127;; esac`,
  raw: `case $(dd --help 2>&1) in *sparse*) ;; *)
  echo 'there is no dd that leaves holes (Alpine: apk add coreutils)' >&2; exit 127;; esac`,
};

type Packing = Pick<VolumeFiles, 'kind' | 'compression'>;

/** Writes the archive of the volume at `path` to standard output. */
export function packScript(path: string, { kind, compression }: Packing): string {
  if (kind === 'raw') return piped(`cat ${path}`, COMPRESS[compression]);
  const read = `${TAR_CREATE} --file=- --directory=${path} .`;
  return `${NEEDS.tar}\n${piped(read, COMPRESS[compression])}`;
}

/** Fills an empty volume with an archive from standard input, or `replaces` what is in one. */
export function unpackScript(
  path: string,
  { kind, compression }: Packing,
  { replaces = false } = {},
): string {
  const program = PROGRAMS[compression];
  const [write, flush] =
    kind === 'raw'
      ? [`${WRITE} of=${path}`, `sync ${path}`]
      : [`${TAR_EXTRACT} --file=- --directory=${path}`, `sync -f ${path}`];
  return `command -v ${program} >/dev/null || { echo 'there is no program ${program}' >&2; exit 127; }
${NEEDS[kind]}
${kind === 'raw' ? wipe(path) : replaces ? empty(path) : ''}{ ${piped(DECOMPRESS[compression], write)}; } && ${flush}`;
}

/** Leaves out what is empty. */
const WRITE = 'dd bs=1M iflag=fullblock conv=sparse,notrunc status=none';

const empty = (path: string) => `find ${path} -xdev -mindepth 1 -delete && `;

/** Not every driver gives empty devices, and not every device can forget what it has. */
const wipe = (path: string) =>
  `{ fallocate --punch-hole --length $(blockdev --getsize64 ${path}) ${path} 2>/dev/null ||
  blkdiscard --zeroout ${path}; } && `;

export function compressionOf(answer: string): Compression {
  const name = answer.trim();
  if (name === 'zst' || name === 'gz') return name;
  throw new OrdinalError('ORD_VOLUME_DATA', `the pod has no program that compresses: ${name}`);
}
