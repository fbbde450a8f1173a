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

/** Prints something unless the volume at `mountPath` is seen to have no file. */
export function anyFileScript(container: Container, mountPath: string): string {
  const root = realPath(mountPath);
  const others = mountPathsOf(container).filter((path) => path !== mountPath);
  const entries = STORAGE_ENTRIES.map((name) => `"$root"/${shellWord(name)}`);
  const skipped = skipping([...entries, ...others.map(realPath)]);
  return `root=${root}; find "$root" ${skipped} -type f -print -quit || echo unreadable`;
}

/**
 * Prints the first database files outside the container's mounts that were written since `sinceMs`.
 * SQLite's files have any name, so they are recognized by their header. Their size is a multiple of
 * 512, and new rows may be only in the log `NAME-wal` (https://www.sqlite.org/fileformat2.html).
 */
export function strayFilesScript(
  container: Container,
  { sinceMs, database }: { sinceMs: number; database: Database | undefined },
): string {
  const distinct = CATALOG.flatMap(namesOf).filter((name) => !COMMON_NAME.test(name));
  const names = new Set([...distinct, ...(database ? namesOf(database) : [])]);
  const skipped = skipping([...NOT_DATA.map(shellWord), ...mountPathsOf(container).map(realPath)]);
  const since = Math.floor(sinceMs / 1000);
  const isRecent = `-mmin -$((($(date +%s) - ${since}) / 60 + 10))`;
  return `find / ${skipped} -type f -size +0 ${isRecent} -exec stat -c '%Y %s %n' {} + 2>/dev/null |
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
