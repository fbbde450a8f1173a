// The shell scripts that turn a volume into an archive and back. They run in the helper pod, so
// owners are as the pods see them. The archive of a raw block volume is all of its bytes.
import type { WritablePath } from '../volume-guard/plan/reason.ts';
import { dataEntries } from '../volume-guard/plan/storage-entries.ts';

export type Compression = 'zst' | 'gz';

/** The files of a volume, or all bytes of a raw block volume. */
export type DataKind = 'tar' | 'raw';

export interface ArchiveFormat {
  readonly kind: DataKind;
  /** Absent: the stream is not compressed. */
  readonly compression?: Compression | undefined;
  /** Paths in the volume that are not read. They have no quotes and no wildcards. */
  readonly excluded?: readonly string[];
}

/** Lines of standard error that start with these come from the scripts, not from their programs. */
export const FAILURE_LINE_PREFIX = 'ordinal-failed:';
export const DIGEST_LINE_PREFIX = 'ordinal-digest:';
/** The digest of an archive before it is compressed. */
export const CONTENT_DIGEST_LINE_PREFIX = 'ordinal-content:';
/** Printed by `withBoundedInput` when its script has ended. */
export const SCRIPT_END_LINE_PREFIX = 'ordinal-ended:';
/** Printed each time tar has read another `CHECKPOINT_BYTES`. */
export const CHECKPOINT = 'ordinal-checkpoint';

/** The directory of a volume in which `restore --ordinal` unpacks the new data. */
export const STAGING_DIRECTORY = '.ordinal-restore';

/**
 * tar's record size, in blocks of 512 bytes. With the default of 20, tar spends most of its time in
 * system calls.
 */
const RECORD_BLOCKS = 256;
const CHECKPOINT_RECORDS = 64;
export const CHECKPOINT_BYTES = CHECKPOINT_RECORDS * RECORD_BLOCKS * 512;
const IN_RECORDS = `--blocking-factor=${RECORD_BLOCKS}`;
const WITH_CHECKPOINTS = `--checkpoint=${CHECKPOINT_RECORDS} --checkpoint-action=echo=${CHECKPOINT}`;

/**
 * The tar command that creates an archive. It sorts names and omits access times, so that unchanged
 * files give the same bytes. Sparse files, hard links, numeric owners, ACLs and extended attributes
 * are kept.
 */
export const TAR_CREATE =
  'tar --create --format=posix --pax-option=exthdr.name=%d/PaxHeaders/%f,delete=atime,delete=ctime ' +
  "--sort=name --numeric-owner --sparse --acls --xattrs --xattrs-include='*' " +
  '--one-file-system --warning=no-file-ignored';
export const TAR_EXTRACT =
  'tar --extract --numeric-owner --same-owner --preserve-permissions --acls --xattrs ' +
  "--xattrs-include='*' --delay-directory-restore --warning=no-timestamp";
/**
 * Excludes `lost+found` unless the script runs as root. That directory belongs to the file system,
 * and only root can read it.
 */
const UNLESS_ROOT = `$([ "$(id -u)" = 0 ] || echo --exclude=./lost+found)`;
const EXCLUSIONS = `--anchored --exclude=./${STAGING_DIRECTORY} ${UNLESS_ROOT}`;

/**
 * The compression commands. With `--rsyncable`, a change in the input affects only the nearby
 * compressed bytes. The output does not depend on the number of threads, and two threads leave most
 * machines enough CPU for their workloads.
 */
const COMPRESS: Readonly<Record<Compression, string>> = {
  zst: 'zstd -q -1 -T2 --rsyncable',
  // Not every gzip has the option.
  gz: 'gzip -1 $(gzip --rsyncable </dev/null >/dev/null 2>&1 && echo --rsyncable)',
};
const DECOMPRESS: Readonly<Record<Compression, string>> = { zst: 'zstd -q -d', gz: 'gzip -d' };

/**
 * Prints the tools that the image has, one per line. It checks for the GNU versions, because
 * BusyBox's programs lack the options that we use.
 */
export const LIST_TOOLS_SCRIPT = `for tool in zstd gzip sha1sum tee find node; do
  command -v $tool >/dev/null && echo $tool
done
case $(tar --version 2>&1) in *'GNU tar'*) echo GNU tar;; esac
case $(dd --help 2>&1) in *sparse*) echo GNU dd;; esac
case $(find --version 2>&1) in *'GNU findutils'*) echo GNU find;; esac
[ "$(id -u)" = 0 ] && echo root
exit 0`;

/** Not every shell has `pipefail`, so each program of a pipe reports its own failure. */
const step = (name: string, command: string) =>
  `{ ${command} || echo "${FAILURE_LINE_PREFIX}${name}" >&2; }`;

/**
 * OpenSSL uses the processor's SHA instructions, which many builds of `sha1sum` do not. The trial
 * run finds an OpenSSL that is missing or refuses SHA-1.
 */
const BULK_SHA1 =
  'if openssl dgst -sha1 -r </dev/null >/dev/null 2>&1; then openssl dgst -sha1 -r; else sha1sum; fi';
/** For less data than this, starting OpenSSL takes about as long as it saves. */
const BULK_BYTES = 32 * 2 ** 20;

/** Copies its input to its output, and reports the digest of what passed. */
const withDigest = (mark: string, sha1 = BULK_SHA1) =>
  `{ { ${step('tee', 'tee /dev/fd/3')} 3>&1 >&4 | ${sha1} | {
  read -r sum _; echo "${mark}$sum" >&2; }; } 4>&1; }`;

const pipeline = (...steps: readonly (string | false | undefined)[]) =>
  `export LC_ALL=C\n${steps.filter(Boolean).join(' | ')}`;

const compress = (compression: Compression | undefined) =>
  compression && step('compress', COMPRESS[compression]);
const decompress = (compression: Compression | undefined) =>
  compression && step('decompress', DECOMPRESS[compression]);

/**
 * Wraps a script so that it gets the first `inputBytes` of standard input, and so that the command
 * does not exit until the client closes standard input. This is needed because a container runtime
 * closes its connection as soon as a command exits. The API server's next ping would then reset the
 * connection, and a slow reader would lose the output that it has not read yet.
 */
export function withBoundedInput(script: string, inputBytes: number): string {
  const input = inputBytes === 0 ? ':' : copy(`${inputBytes}`);
  return `${input} | {\n${script}\n}\ncode=$?; echo ${SCRIPT_END_LINE_PREFIX} >&2; cat >/dev/null; exit $code`;
}

const copy = (bytes: string) => `dd bs=128K iflag=count_bytes,fullblock status=none count=${bytes}`;

/** Writes the archive of the volume at `path` to standard output. */
export function packScript(
  path: string,
  { kind, compression, excluded = [] }: ArchiveFormat,
): string {
  const own = excluded.map((entry) => ` '--exclude=./${entry}'`).join('');
  const options = `${IN_RECORDS} ${WITH_CHECKPOINTS} ${EXCLUSIONS}${own}`;
  const read =
    kind === 'raw' ? `cat ${path}` : `${TAR_CREATE} ${options} --file=- --directory=${path} .`;
  return pipeline(step(kind, read), compress(compression), withDigest(DIGEST_LINE_PREFIX));
}

/** The start of an expression of `find .` that skips these paths. */
export const findPruneExpression = (paths: readonly string[]) =>
  paths.map((path) => `-path './${path}' -prune -o`).join(' ');

/** Prints a record for each file: type, links, inode, ctime, mtime, size and name. */
export function listScript(path: string, excluded: readonly string[] = []): string {
  const skipped = `-path ./${STAGING_DIRECTORY} $([ "$(id -u)" = 0 ] || echo -o -path ./lost+found)`;
  const find = `find . -xdev \\( ${skipped} \\) -prune -o ${findPruneExpression(excluded)} ! -type s -printf '%y %n %i %C@ %T@ %s %p\\0'`;
  const digest = withDigest(DIGEST_LINE_PREFIX, 'sha1sum');
  return `cd ${path} || exit\n${pipeline(step('find', find), digest)}`;
}

/** Some files of a volume. The archives of all selections, joined, are one tar archive. */
export interface FileSelection {
  /** Each name ends with a NUL. */
  readonly names: Buffer;
  /** The size of the files. */
  readonly bytes: number;
  /** Only the last archive has the zeros that end a tar archive. */
  readonly isLast: boolean;
}

export interface SelectionOutput {
  /** Absent: only the digest is wanted. */
  readonly compression?: Compression | undefined;
  readonly withContentDigest: boolean;
}

/**
 * Writes the archive of some files to standard output, given `input` on standard input.
 *
 * tar cannot leave out the end of an archive, so a first pass, which reads no data, measures where
 * to cut. The second pass adds the root directory, whose header must come right after the cut.
 */
export function packSelection(
  path: string,
  { names, bytes, isLast }: FileSelection,
  { compression, withContentDigest }: SelectionOutput,
): { script: string; input: Buffer } {
  const tar = `${TAR_CREATE} --no-recursion --no-unquote --null`;
  const measure = `size=$(${copy(`${names.length}`)} |
  LC_ALL=C ${tar} --blocking-factor=1 --totals --file=/dev/null --files-from=- 2>&1)
size=\${size##*Total bytes written: }
root=$(LC_ALL=C ${tar} --file=- . 2>/dev/null | ${copy('512')} | sha1sum)`;
  const cut = `{ ${copy('$((${size%% *} - 1024))')} && [ "$(${copy('512')} | sha1sum)" = "$root" ] || {
  echo 'files changed while they were being read' >&2; echo "${FAILURE_LINE_PREFIX}cut" >&2; }; cat >/dev/null; }`;
  const sha1 = bytes >= BULK_BYTES ? BULK_SHA1 : 'sha1sum';
  const script = pipeline(
    step('tar', `${tar} ${IN_RECORDS} ${WITH_CHECKPOINTS} --file=- --files-from=-`),
    !isLast && cut,
    withContentDigest && withDigest(CONTENT_DIGEST_LINE_PREFIX, sha1),
    compress(compression) ?? 'cat >/dev/null',
    withDigest(DIGEST_LINE_PREFIX, compression ? sha1 : 'sha1sum'),
    // Combine the output into larger writes with dd, because tee writes 8 KiB at a time and each
    // write may become a separate message through the API server.
    step('dd', 'dd bs=256K iflag=fullblock status=none'),
  );
  return {
    script: `cd ${path} || exit\n${isLast ? '' : measure}\n${script}`,
    input: isLast ? names : Buffer.concat([names, names, Buffer.from('.\0')]),
  };
}

const FROM_INPUT = `${IN_RECORDS} --read-full-records ${EXCLUSIONS} --file=-`;
/**
 * Runs `script` and then discards the remaining input. tar stops reading at the end of the archive,
 * and the earlier programs in the pipeline must not get a broken pipe.
 */
const drained = (script: string) => `{ ${script}; cat >/dev/null; }`;

/**
 * Runs `flush` repeatedly while `script` runs, so that data reaches the disk in the meantime. Linux
 * reports a write error to only one flush, so every flush must run to its end and report its
 * result.
 */
const whileFlushing = (flush: string, script: string) => `{ trap 'ended=1' TERM
  while sleep 0.1 2>/dev/null && [ -z "$ended" ] && kill -0 $$; do ${flush}; done; } </dev/null &
${script}
kill $! 2>/dev/null`;

/** Fills an empty volume with the archive on standard input, and flushes it. */
export function unpackScript(
  path: WritablePath,
  { kind, compression, flushesEarly }: ArchiveFormat & { readonly flushesEarly: boolean },
): string {
  const write =
    kind === 'raw'
      ? step(kind, `dd bs=1M iflag=fullblock conv=sparse,notrunc status=none of=${path}`)
      : drained(step(kind, `${TAR_EXTRACT} ${FROM_INPUT} --directory=${path}`));
  const unpack = pipeline(withDigest(DIGEST_LINE_PREFIX), decompress(compression), write);
  const flush = step('sync', kind === 'raw' ? `sync ${path}` : `sync -f ${path}`);
  return `${flushesEarly ? whileFlushing(flush, unpack) : unpack}\n${flush}\nwait`;
}

/** Reads the archive on standard input, and prints its entries or, for a raw volume, its size. */
export function inspectScript({ kind, compression }: ArchiveFormat): string {
  const list = `tar --list --verbose --block-number --numeric-owner ${FROM_INPUT}`;
  const inspect = kind === 'raw' ? step(kind, 'wc -c') : drained(step(kind, list));
  return pipeline(withDigest(DIGEST_LINE_PREFIX), decompress(compression), inspect);
}

export const topLevelFindExpression = (path: string) =>
  `${dataEntries(path)} ! -name ${STAGING_DIRECTORY}`;

/** Empties a volume. The script also works with the `rm` of BusyBox, which has fewer options. */
export function emptyVolumeScript(path: WritablePath, kind: DataKind): string {
  if (kind === 'raw') {
    // Zeroes the device, because not every driver provides empty ones. `blkdiscard --zeroout` is
    // the fallback for devices that cannot discard their blocks.
    return `fallocate --punch-hole --length $(blockdev --getsize64 ${path}) ${path} 2>/dev/null ||
  blkdiscard --zeroout ${path}`;
  }
  const remove = `${topLevelFindExpression(path)} -exec rm -rf $(rm -f --one-file-system 2>/dev/null && echo --one-file-system) {} +`;
  // If the removal fails, make the directories writable and retry. A non-root user cannot delete
  // files in read-only directories, even in its own.
  return `${remove} 2>/dev/null || { ${topLevelFindExpression(path)} -type d -exec chmod -R u+rwX {} + 2>/dev/null
${remove}; }`;
}
