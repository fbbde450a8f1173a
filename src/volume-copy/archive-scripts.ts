// The shell scripts that turn a volume into an archive and back. They run in the helper pod, so
// owners are as the pods see them. The archive of a raw block volume is all of its bytes.

export type Compression = 'zst' | 'gz';

/** The files of a volume, or all bytes of a raw block volume. */
export type DataKind = 'tar' | 'raw';

export interface Packing {
  readonly kind: DataKind;
  /** Absent: the stream is not compressed. */
  readonly compression?: Compression | undefined;
}

/** Lines of standard error that start with these come from the scripts, not from their programs. */
export const FAILED = 'ordinal-failed:';
export const DIGEST = 'ordinal-digest:';

/**
 * Sorted names and no access times, so that unchanged files give the same bytes. Sparse files, hard
 * links, numeric owners, ACLs and extended attributes are kept.
 */
const TAR_CREATE =
  'tar --create --format=posix --pax-option=exthdr.name=%d/PaxHeaders/%f,delete=atime,delete=ctime ' +
  "--sort=name --numeric-owner --sparse --acls --xattrs --xattrs-include='*' " +
  '--one-file-system --warning=no-file-ignored';
const TAR_EXTRACT =
  'tar --extract --numeric-owner --same-owner --preserve-permissions --acls --xattrs ' +
  "--xattrs-include='*' --delay-directory-restore --warning=no-timestamp";
/** That directory belongs to the file system, and only root can use it. */
const UNLESS_ROOT = `$([ "$(id -u)" = 0 ] || echo --anchored --exclude=./lost+found)`;

/**
 * With `--rsyncable` the compressed bytes after a change become what they were before. They are the
 * same with any number of threads; two leave most machines room for their work.
 */
const COMPRESS: Readonly<Record<Compression, string>> = {
  zst: 'zstd -q -1 -T2 --rsyncable',
  // Not every gzip has the option.
  gz: 'gzip -1 $(gzip --rsyncable </dev/null >/dev/null 2>&1 && echo --rsyncable)',
};
const DECOMPRESS: Readonly<Record<Compression, string>> = { zst: 'zstd -q -d', gz: 'gzip -d' };

/** Prints the features of the image, one a line. The programs of BusyBox lack our options. */
export const LIST_TOOLS = `for tool in zstd gzip sha1sum tee find node; do
  command -v $tool >/dev/null && echo $tool
done
case $(tar --version 2>&1) in *'GNU tar'*) echo GNU tar;; esac
case $(dd --help 2>&1) in *sparse*) echo GNU dd;; esac
[ "$(id -u)" = 0 ] && echo root
exit 0`;

/** Not every shell has `pipefail`, so each program of a pipe reports its own failure. */
const step = (name: string, command: string) => `{ ${command} || echo "${FAILED}${name}" >&2; }`;

/** Copies its input to its output, and reports the digest of what passed. */
const WITH_DIGEST = `{ { ${step('tee', 'tee /dev/fd/3')} 3>&1 >&4 | sha1sum | {
  read -r sum _; echo "${DIGEST}$sum" >&2; }; } 4>&1; }`;

/** Writes the archive of the volume at `path` to standard output. */
export function packScript(path: string, { kind, compression }: Packing): string {
  const read =
    kind === 'raw' ? `cat ${path}` : `${TAR_CREATE} ${UNLESS_ROOT} --file=- --directory=${path} .`;
  const compress = compression ? [step('compress', COMPRESS[compression])] : [];
  return `export LC_ALL=C\n${[step(kind, read), ...compress, WITH_DIGEST].join(' | ')}`;
}

/** Fills an empty volume with the archive on standard input, and flushes it. */
export function unpackScript(path: string, { kind, compression }: Packing): string {
  const write =
    kind === 'raw'
      ? `dd bs=1M iflag=fullblock conv=sparse,notrunc status=none of=${path}`
      : `${TAR_EXTRACT} ${UNLESS_ROOT} --file=- --directory=${path}`;
  const decompress = compression ? [step('decompress', DECOMPRESS[compression])] : [];
  return `export LC_ALL=C
${[WITH_DIGEST, ...decompress, step(kind, write)].join(' | ')}
${step('sync', kind === 'raw' ? `sync ${path}` : `sync -f ${path}`)}`;
}

const topLevel = (path: string) => `find ${path} -mindepth 1 -maxdepth 1 ! -name lost+found`;

/** Prints the directories whose files this user could not delete. */
export const undeletableScript = (path: string) =>
  `find ${path} -xdev -path ${path}/lost+found -prune -o -type d ! -user "$(id -u)" \\
  ! \\( -readable -writable -executable \\) -print -prune 2>/dev/null; exit 0`;

export function emptyScript(path: string, kind: DataKind): string {
  if (kind === 'raw') {
    // Not every driver provides empty devices, and not every device can discard its blocks.
    return `fallocate --punch-hole --length $(blockdev --getsize64 ${path}) ${path} 2>/dev/null ||
  blkdiscard --zeroout ${path}`;
  }
  // A user other than root cannot delete in its own read-only directories.
  return `[ "$(id -u)" = 0 ] || ${topLevel(path)} -type d -exec chmod -R u+rwX {} + 2>/dev/null
${topLevel(path)} -exec rm -rf --one-file-system {} +`;
}
