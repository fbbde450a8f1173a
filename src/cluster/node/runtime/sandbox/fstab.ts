// Builds fstab lines for a single `mount -a -T FILE`, because separate `mount` commands cost four
// times as much.
import { monotonicMs, type Clock } from '../../../../core/base/clock.ts';
import { readTextOrEmpty } from '../../../../core/base/read-or-empty.ts';
import type { MountPropagation } from '../runtime.ts';

export interface FstabEntry {
  readonly source: string;
  /** Must not go through symbolic links: mount(8) would follow them on the host's side. */
  readonly target: string;
  /** `none` for bind mounts. */
  readonly type: string;
  readonly options: string;
  /**
   * Mounts as `nobody`, so that the files are no more accessible than to a non-root user of the
   * host.
   */
  readonly asNobody?: boolean;
  /** An ID-mapped mount, if the pod has a user namespace. */
  readonly isTranslated?: boolean;
  /** Instead of `source`: a device file of the container's own. */
  readonly device?: DeviceFile;
  /** The propagation mode of a bind mount that keeps sharing mounts with its source. */
  readonly propagation?: MountPropagation | undefined;
}

export interface DeviceFile {
  /** Where it is made, below the container's directory. */
  readonly path: string;
  /** As stat(2) gives it. */
  readonly number: number;
  readonly mode: number;
  readonly group: number;
}

export interface HostMount {
  /** Mount point. */
  readonly path: string;
  readonly options: readonly string[];
}

const MOUNTS_AGE_MS = { least: 1000, most: 30_000 };
/**
 * The mount table is cached for this multiple of the time that reading it took, so reading takes at
 * most a thousandth of a node's time.
 */
const AGE_PER_READING_TIME = 1000;
const OF_PODS = /^\/run\/(netns|ordinal)\//;

/** Mount flags that a user namespace may not take away from a mount it inherited. */
const LOCKED_OPTIONS = ['nosuid', 'nodev', 'noexec', 'noatime', 'relatime', 'nodiratime'];

/** Bind mount of `source` with what is mounted below it. */
export function bindEntry(source: string, target: string, readOnly: boolean): FstabEntry {
  return { source, target, type: 'none', options: readOnly ? 'rbind,ro' : 'rbind' };
}

/** File content for `mount -a -T`. */
export function formatFstab(entries: readonly FstabEntry[]): string {
  const line = ({ source, target, type, options }: FstabEntry) =>
    [source, target, type, options].map(escapeField).join(' ');
  return entries.map((entry) => `${line(entry)} 0 0\n`).join('');
}

/** The mounts of this process's namespace, in mount order. */
export function hostMounts(): HostMount[] {
  const lines = readTextOrEmpty('/proc/self/mountinfo').split('\n');
  return lines.flatMap((line) => {
    const fields = line.split(' ');
    const path = fields[4];
    const options = fields[5];
    if (path === undefined || options === undefined) return [];
    return { path: unescapeField(path), options: options.split(',') };
  });
}

/**
 * Caches the host's mounts, which rarely change. Pods' mounts make the table slow to read and are
 * filtered out.
 */
export function cachedHostMounts(clock: Clock, read = hostMounts): () => readonly HostMount[] {
  let mounts: readonly HostMount[] = [];
  let goodUntilMs = -Infinity;
  return () => {
    const nowMs = monotonicMs(clock);
    if (nowMs <= goodUntilMs) return mounts;
    mounts = read().filter(({ path }) => !OF_PODS.test(path));
    const ageMs = (monotonicMs(clock) - nowMs) * AGE_PER_READING_TIME;
    goodUntilMs = nowMs + Math.min(Math.max(ageMs, MOUNTS_AGE_MS.least), MOUNTS_AGE_MS.most);
    return mounts;
  };
}

/**
 * Returns the mount flags that a read-only bind of `path` must keep if we are not the host's root,
 * because a user namespace may not remove them.
 */
export function lockedOptions(path: string, mounts: readonly HostMount[]): string[] {
  const isAbove = (mount: HostMount) =>
    mount.path === '/' || path === mount.path || path.startsWith(`${mount.path}/`);
  const nearest = mounts
    .filter(isAbove)
    .reduce<HostMount | undefined>(
      (best, mount) => (best && best.path.length > mount.path.length ? best : mount),
      undefined,
    );
  return (nearest?.options ?? []).filter((option) => LOCKED_OPTIONS.includes(option));
}

function escapeField(text: string): string {
  return text.replace(/[\s\\]/g, (char) => `\\${char.charCodeAt(0).toString(8).padStart(3, '0')}`);
}

function unescapeField(text: string): string {
  return text.replace(/\\([0-7]{3})/g, (_, octal: string) =>
    String.fromCharCode(Number.parseInt(octal, 8)),
  );
}
