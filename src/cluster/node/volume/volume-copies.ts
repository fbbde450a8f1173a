// Point-in-time copies of volumes, for snapshots, restores and clones. A volume's writers are
// frozen during the copy, which is instant with reflinks.
import { rm } from 'node:fs/promises';
import { OrdinalError } from '../../../core/base/errors.ts';
import { exists } from '../../../core/base/path-exists.ts';
import { runOrThrow, type CommandRunner } from '../runtime/command-runner.ts';
import { COPY_CHANGED_SCRIPT } from './omit-unchanged.ts';
import { diskFile } from './volume-disks.ts';

export interface VolumeCopy {
  /** Path of a volume or of another copy: its directory, or where its disk is mounted. */
  readonly from: string;
  readonly to: string;
}

interface CopyReport {
  /** How long writers were frozen. */
  readonly frozenMs: number;
}

/**
 * The copy script. It runs as one process that survives a killed server, because frozen processes
 * must be resumed; the next server waits for it and finds its copies. Its first argument is the
 * time for `copy_changed`, which may be empty. Each copy then has four arguments: `disk` or
 * `directory`, the volume's path, the source and the target. A target is renamed into place only
 * once it is complete and flushed.
 */
const COPY_SCRIPT = `
trap '' PIPE
unchanged_since=$1
shift
${COPY_CHANGED_SCRIPT}
each() { act=$1; shift; while [ $# -gt 0 ]; do "$act" "$1" "$2" "$3" "$4" || return 1; shift 4; done; }
writers() { grep -lF -- "/\${1##*/}" /proc/[0-9]*/mountinfo 2>/dev/null | cut -d / -f 3; }
stop() {
  known=
  found=$(writers "$1")
  while [ "$found" != "$known" ]; do
    kill -STOP $found 2>/dev/null
    known=$found
    found=$(writers "$1")
  done
}
go_on() { kill -CONT $(writers "$1") 2>/dev/null; }
on_devices() {
  for device in $(losetup --noheadings --output NAME --associated "$2"); do
    "$1" "$device" || return 1
  done
}
freeze_device() { stop "$1 " && sync "$1"; }
thaw_device() { go_on "$1 " || :; }
freeze() {
  if [ "$1" = directory ]; then stop "$2"
  elif mountpoint -q "$2"; then fsfreeze --freeze "$2"
  else on_devices freeze_device "$3"; fi
}
thaw() {
  if [ "$1" = directory ]; then go_on "$2"
  elif mountpoint -q "$2"; then fsfreeze --unfreeze "$2" 2>/dev/null
  else on_devices thaw_device "$3"; fi
  :
}
flush() {
  if [ "$1" = directory ]; then return 0
  elif mountpoint -q "$2"; then sync -f "$2"
  else on_devices sync "$3"; fi && sync "$3"
}
shares_blocks() {
  rm -rf "$1.new" && mkdir "$1.new" && : >"$1.new/a" || return 1
  cp --reflink=always "$1.new/a" "$1.new/b" 2>/dev/null
  shared=$?
  rm -rf "$1.new"
  return "$shared"
}
keeps_holes() { cp --help 2>&1 | grep -q sparse; } # that of BusyBox fills them
need() {
  if [ "$1" = disk ] && ! keeps_holes; then needed=$((needed + $(stat -c %s "$3") / 1024))
  else needed=$((needed + $(du -sk "$3" | cut -f 1))); fi
}
now_ms() {
  ns=$(date +%s%N) # BusyBox may not know %N
  case $ns in
    ???????????????????) echo $((ns / 1000000));;
    *) read -r up _ </proc/uptime && echo "\${up%.*}\${up#*.}0";;
  esac
}
need_at_most() { [ "$1" = disk ] && needed=$((needed + $(stat -c %s "$3") / 1024)); }
has_room() {
  free=$(stat -f -c '%a * %S / 1024' "\${4%/*}") || return 1
  free=$(($free))
  needed=0
  # This is much quicker than the exact answer, and usually enough.
  each need_at_most "$@" && [ "$needed" -le $((free / 10 * 9)) ] && return 0
  needed=0
  shares_blocks "$4" || each need "$@"
  [ "$needed" -gt $((free / 10 * 9)) ] || return 0
  echo "it takes $((needed / 1024)) MiB, and the machine's disk has only $((free / 1024)) MiB left" >&2
  return 1
}
copy() {
  rm -rf "$4.new" || return 1
  if [ "$1" = disk ] && [ -n "$unchanged_since" ]; then
    copy_changed "$2" "$3" "$4.new" "$unchanged_since" 2>/dev/null && return
    rm -rf "$4.new" || return 1
  fi
  cp -a --reflink=auto "$3" "$4.new"
}
keep() { if [ -d "$4.new" ]; then sync -f "$4.new"; else sync "$4.new"; fi && mv -T "$4.new" "$4"; }
is_there() { [ -e "$4" ]; }
drop() { rm -rf "$4"; }
! each is_there "$@" || { echo 0; exit; }
each drop "$@"
trap 'each thaw "$@"' EXIT
trap 'exit 1' HUP INT TERM
has_room "$@" || exit 1 # a disk that is full to the brim harms all that write to it
each flush "$@" # most of it while writers go on
began=$(now_ms)
each freeze "$@" && each copy "$@" || exit 1
each thaw "$@"
trap - EXIT
ended=$(now_ms)
each keep "$@" && echo $((ended - began))`;

/** For `omitUnchangedSince`, see `OMIT_UNCHANGED_SINCE`. */
export type CopyVolumes = (
  copies: readonly VolumeCopy[],
  omitUnchangedSince?: number,
) => Promise<CopyReport>;

/** Throws OrdinalError `ORD_VOLUME_COPY`, leaving no targets. */
export function volumeCopier(runner: CommandRunner): CopyVolumes {
  return async (copies, omitUnchangedSince) => {
    const words = await Promise.all(copies.map(wordsOf));
    // Lock each source volume, because one copy would unfreeze the writers that a concurrent copy
    // has frozen. Locks are sorted to avoid deadlock.
    const sources = [...new Set(words.map(([_kind, _path, source = '/']) => source))].toSorted();
    const locks = sources.flatMap((source) => ['flock', source]);
    const since = `${omitUnchangedSince ?? ''}`;
    const argv = [...locks, 'sh', '-c', COPY_SCRIPT, 'copy', since, ...words.flat()];
    try {
      const what = 'cannot copy the volume';
      const report = await runOrThrow(runner, argv, { code: 'ORD_VOLUME_COPY', what });
      return { frozenMs: Number(report) };
    } catch (error) {
      for (const { to } of copies) await removeCopy(to);
      throw error;
    }
  };
}

async function wordsOf({ from, to }: VolumeCopy): Promise<string[]> {
  if (await exists(diskFile(from))) return ['disk', from, diskFile(from), diskFile(to)];
  if (await exists(from)) return ['directory', from, from, to];
  throw new OrdinalError('ORD_VOLUME_COPY', `no volume or snapshot exists at ${from}`);
}

/** Removes a copy that nobody has mounted. */
export async function removeCopy(path: string): Promise<void> {
  for (const location of [path, diskFile(path)]) {
    await rm(location, { recursive: true, force: true });
    await rm(`${location}.new`, { recursive: true, force: true });
  }
}
