// The shell scripts that look for database files in a container whose PVCs are empty.
import type { Container } from '../../../core/api/generated/types.ts';
import { shellWord } from '../../../core/base/pure/shell-words.ts';
import { STORAGE_ENTRIES } from '../../../core/volume-guard/plan/storage-entries.ts';
import { CATALOG } from '../../catalog/plan/catalog.ts';
import type { Database } from '../../catalog/plan/database.ts';

/** Other programs use these names too, so they count only in the container of their database. */
const COMMON_NAME =
  /^(status|uuid|db|myid|CURRENT|segment\.json|(log|snapshot|checkpoint)\.\*|open-\*|\*\.(st|snap)|\*-checkpoint|\*-v1\.log|.*\.(lock|pid))$/;

const namesOf = ({ files }: Database) => [
  ...(files?.names ?? []),
  ...(files?.further ?? []).flatMap(({ names = [] }) => names),
];

/** The kernel's files, and the SQLite files of caches, package managers and certificate stores. */
const NOT_DATA = [
  '/proc',
  '/sys',
  '/var/cache',
  '*/.cache',
  '/var/lib/rpm',
  '/var/lib/dnf',
  '/var/lib/yum',
  '/usr/lib/sysimage',
  '*/nssdb',
];

/** Enough to show the user which data is meant. */
const FILES_MAX = 3;

/** `find` reports real paths, and a mount path may lead through a link such as `/var/run`. */
const realPath = (path: string) =>
  `"$(readlink -f ${shellWord(path)} || printf %s ${shellWord(path)})"`;

const skipping = (paths: readonly string[]) =>
  `\\( ${paths.map((path) => `-path ${path}`).join(' -o ')} \\) -prune -o`;

const mountPathsOf = ({ volumeMounts = [] }: Container) =>
  volumeMounts.map(({ mountPath }) => mountPath);

/** Prints something unless the volume at `mountPath` is seen to have no file with content. */
export function anyFileScript(container: Container, mountPath: string): string {
  const root = realPath(mountPath);
  const others = mountPathsOf(container).filter((path) => path !== mountPath);
  const entries = STORAGE_ENTRIES.map((name) => `"$root"/${shellWord(name)}`);
  const skipped = skipping([...entries, ...others.map(realPath)]);
  return `root=${root}; find "$root" ${skipped} -type f -size +0 -print -quit || echo unreadable`;
}

/**
 * Prints the start of each search, escaped for `printf %b`, and its options. A container with
 * host programs has all files of the machine in an overlay. To write a file there, Linux first
 * creates each directory above it in the container's own layer. A directory that is older than the
 * pod therefore has only the machine's files. It may have mounts below it, so each mount is
 * searched by itself. Without change times in `find`, or without mounts, the search starts at `/`.
 */
const WRITABLE_MOUNTS = String.raw`find / -prune $old -true >/dev/null &&
  mounts=$(sed 's/\\/\\0/g' /proc/mounts) && [ -n "$mounts" ] &&
  printf '%s\n' "$mounts" | while read -r _ path type options _; do
    case $type,$options, in
      "$type",ro,*) ;;
      overlay,*) printf '%s -xdev %s\n' "$path" "$old" ;;
      btrfs,*) printf '%s\n' "$path" ;; # -xdev would skip its subvolumes
      *) printf '%s -xdev\n' "$path" ;;
    esac
  done || echo /`;

/** Allows for a clock that was set back. */
const CLOCK_MARGIN_MINUTES = 10;

interface StraySearch {
  readonly sinceMs: number;
  readonly database: Database | undefined;
  /** When the pod was created. Set it only if the container runs host programs. */
  readonly hostPodCreatedMs?: number | undefined;
}

function searchStarts({ hostPodCreatedMs }: StraySearch): string {
  if (hostPodCreatedMs === undefined) return 'echo /';
  const seconds = Math.floor(hostPodCreatedMs / 1000) - CLOCK_MARGIN_MINUTES * 60;
  return `old='-type d ! -newerct @${seconds} -prune -o'; ${WRITABLE_MOUNTS}`;
}

/**
 * Prints the first database files outside the container's mounts that were written since `sinceMs`.
 * SQLite's files have any name, so they are recognized by their header. Their size is a multiple of
 * 512, and new rows may be only in the log `NAME-wal` (https://www.sqlite.org/fileformat2.html).
 */
export function strayFilesScript(container: Container, search: StraySearch): string {
  const { sinceMs, database } = search;
  const distinct = CATALOG.flatMap(namesOf).filter((name) => !COMMON_NAME.test(name));
  const names = new Set([...distinct, ...(database ? namesOf(database) : [])]);
  const paths = [...NOT_DATA.map(shellWord), ...mountPathsOf(container).map(realPath)];
  // A search may start at a mount below one of these paths.
  const skipped = skipping(paths.flatMap((path) => [path, `${path}'/*'`]));
  const since = Math.floor(sinceMs / 1000);
  const isRecent = `-mmin -$((($(date +%s) - ${since}) / 60 + ${CLOCK_MARGIN_MINUTES}))`;
  return `{ ${searchStarts(search)}; } 2>/dev/null | while read -r start options; do
      find "$(printf %b "$start")" $options ${skipped} -type f -size +0 ${isRecent} -exec stat -c '%Y %s %n' {} +
    done 2>/dev/null |
    while read -r time size path; do
      [ "$time" -ge ${since} ] || continue
      case \${path##*/} in
        ${[...names].join('|')}) printf '%s\\n' "$path"; continue ;;
        *-wal) path=\${path%-wal} ;;
        *) [ $((size % 512)) = 0 ] || continue ;;
      esac
      if [ "$(head -c 15 "$path")" = 'SQLite format 3' ]; then printf '%s\\n' "$path"; fi
    done 2>/dev/null | head -n ${FILES_MAX}`;
}
