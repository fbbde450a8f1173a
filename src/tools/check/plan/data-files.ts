// Finds the data files that a pod has written outside its PVCs. Most applications are unknown to
// the check, so a file is reported only on good evidence.
import type { WrittenFile } from '../../../core/api/ordinal/written-files.ts';
import { isBelow } from '../../catalog/plan/data/data-paths.ts';
import { DATABASE_FILE, WRITE_AHEAD_LOG } from '../../catalog/plan/file-names.ts';
import type { ClaimMount, MemberFiles } from './history.ts';

const DATA_NAME = /\/(data[^/]*|[^/]*[-_]data|db|database|storage|store)(\/|$)|\.(db|sqlite3?)$/i;

const NOT_DATA_FOLDERS = [
  /^\/(var\/)?(run|lock)\//,
  /^\/(dev|etc|proc|sys|bin|sbin|lib|lib64)\//,
  /^\/usr\/(local\/)?(bin|sbin|lib|include)\//,
  /^\/var\/lib\/(apt|dpkg|apk|rpm|dnf|nginx|systemd)\//,
  /\/(__pycache__|node_modules|site-packages|\.git|conf|config|conf\.d|certs|tls|plugins)\//,
];
const DISPOSABLE = /(^|[/._-])(logs?|caches?|te?mp|scratch)([/._-]|$)/i;
const NOT_DATA_FILE =
  /\.(pid|lock|sock|out|err|conf|cnf|cfg|ini|ya?ml|toml|xml|properties|env|pem|crt|key|jks|p12|sh|py|pyc|js|css|html|jar|so)$|\/(pid|lock|ready|started|healthy)$/i;
const HIDDEN_FILE = /\/\.[^/]*$/;

export interface PodFiles {
  readonly files: readonly WrittenFile[];
  /** When the first container started. Earlier files are from init containers. */
  readonly startedMs: number;
  /** The mount paths of PVCs. */
  readonly claimPaths: readonly string[];
  /** See `GroupLayout`. */
  readonly transientDirectories?: readonly string[] | undefined;
  /** See `mentionsPath`. */
  readonly namesMount: boolean;
  /**
   * Nothing suggests that the pod keeps data, so a file counts as data only if its name says so.
   */
  readonly isStateless?: boolean;
  /** Patterns in which `*` matches any text. A folder stands for everything below it. */
  readonly notData: readonly string[];
}

/** Whether commands, arguments or environment values name one of the paths, or a file below it. */
export function mentionsPath(settings: readonly string[], paths: readonly string[]): boolean {
  const words = settings.flatMap((text) => text.split(/[\s=;'"]+/));
  return paths.some((path) => words.some((word) => `${word}/`.startsWith(`${path}/`)));
}

/** Files that a program removes when it stops, or writes again when it starts. */
const TRANSIENT =
  /\.(pid|lock|sock|tmp|swp|old|bak|opts)$|-(wal|shm|journal)$|\/\.?(pid|lock|ready|started|healthy)$/i;
/**
 * Up to this many empty files are taken for temporary markers. If there are more, they count as
 * data.
 */
const MARKERS_MAX = 10;

/** Returns how to find the mount that has a file. */
export function mountFinder(mounts: readonly ClaimMount[]) {
  const deepestFirst = mounts.toSorted((left, right) => right.path.length - left.path.length);
  return (file: string) => deepestFirst.find(({ path }) => `${file}/`.startsWith(`${path}/`));
}

/**
 * Returns the files on PVCs that must survive a fault. A file is judged by its path within the
 * volume, not by the mount path.
 */
export function storedFiles(
  { files = [], mounts }: Pick<MemberFiles, 'files' | 'mounts'>,
  notData: readonly string[] = [],
): WrittenFile[] {
  const excluded = notData.map(patternOf);
  const mountOf = mountFinder(mounts);
  const isStored = ({ storage, path }: WrittenFile) => {
    const mount = storage === 'claim' ? mountOf(path) : undefined;
    if (!mount || TRANSIENT.test(path) || excluded.some((pattern) => pattern.test(path)))
      return false;
    // If a chart divides a PVC among several mounts, the `subPath` shows which part holds logs or
    // temporary files.
    const isDivided = mounts.some((other) => other !== mount && other.claim === mount.claim);
    const inner = `${isDivided ? mount.subPath : ''}${path.slice(mount.path.length)}`;
    return !DISPOSABLE.test(inner);
  };
  const stored = files.filter(isStored);
  const filled = stored.filter(({ size }) => size > 0);
  return stored.length - filled.length > MARKERS_MAX ? stored : filled;
}

export function dataOutsideClaims(pod: PodFiles): WrittenFile[] {
  const onClaims = pod.files.filter(({ storage, size }) => storage === 'claim' && size > 0);
  // A PVC that the application's settings name counts as used, because the application may simply
  // have written nothing yet.
  const usesClaims = onClaims.length > 0 || pod.namesMount;
  // A .log file on a PVC may be a database journal. But if the database's files are outside the
  // PVC, it is just a log.
  const hasOnlyLogsOnClaims = onClaims.every(
    ({ path }) =>
      [DISPOSABLE, NOT_DATA_FILE, HIDDEN_FILE].some((pattern) => pattern.test(path)) &&
      !DATABASE_FILE.test(path),
  );
  const excluded = pod.notData.map(patternOf);
  const isData = (file: WrittenFile) => {
    const { path, storage } = file;
    // Files in a database's data or log directory count even on a deliberately chosen emptyDir,
    // because the data on the PVC is incomplete without them.
    const isInDirectory = pod.transientDirectories?.some((folder) => isBelow(path, folder));
    if (isInDirectory && file.size > 0 && !NOT_DATA_FILE.test(path)) return true;
    if (WRITE_AHEAD_LOG.test(path) && usesClaims && !/cache|te?mp/i.test(path)) return true;
    // Some databases keep their data in /tmp unless they are configured.
    if (DATABASE_FILE.test(path) && hasOnlyLogsOnClaims) return !/cache/i.test(path);
    if (!couldBeData(file, pod.startedMs)) return false;
    if (pod.isStateless) return DATA_NAME.test(path);
    if (!usesClaims) return true;
    // A pod that uses its PVC is assumed to have chosen an emptyDir for temporary files on purpose.
    if (storage === 'emptyDir') return false;
    const hidesClaim = pod.claimPaths.some((mount) => path.startsWith(`${mount}/`));
    return hidesClaim || DATABASE_FILE.test(path) || DATA_NAME.test(path);
  };
  return pod.files
    .filter(
      ({ storage, path }) => storage !== 'claim' && !excluded.some((pattern) => pattern.test(path)),
    )
    .filter(isData);
}

function couldBeData({ path, size, mode, modifiedMs }: WrittenFile, startedMs: number): boolean {
  if (size === 0 || (mode & 0o111) !== 0 || modifiedMs < startedMs) return false;
  const patterns = [...NOT_DATA_FOLDERS, DISPOSABLE, NOT_DATA_FILE, HIDDEN_FILE];
  return !patterns.some((pattern) => pattern.test(path));
}

function patternOf(glob: string): RegExp {
  const parts = glob.replace(/\/+$/, '').split(/\*+/);
  const text = parts.map((part) => part.replaceAll(/[^\w/]/g, '\\$&')).join('.*');
  return new RegExp(`${glob.startsWith('/') ? '^' : '(^|/)'}${text}(/|$)`);
}
