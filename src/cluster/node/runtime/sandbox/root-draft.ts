// The view and the mounts that are collected while a container's root is prepared. Each kind of
// root (machine-root.ts, image-root.ts) adds its own layers, and the mounts on top of these layers
// are the same for both kinds.
import { chmodSync, mkdirSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { RootView } from '../root-view.ts';
import type { ContainerConfig, MountPropagation } from '../runtime.ts';
import { bindEntry, lockedOptions, type FstabEntry, type HostMount } from './fstab.ts';

/**
 * How a container sees the host's files. `overlay`: a writable overlay on top of a read-only
 * overlay of `/`. `single-overlay`: only one overlay, because `/` is itself an overlay and the
 * kernel stacks at most two. `directories`: one overlay for each top-level directory. `read-only`:
 * no overlay at all.
 */
export type RootFsMode = 'overlay' | 'single-overlay' | 'directories' | 'read-only';

export interface ContainerRootOptions {
  /** The container's directory. */
  readonly dir: string;
  /** The directory for writable layers: `dir`, or a tmpfs path without special characters. */
  readonly changes: string;
  readonly level: RootFsMode;
  readonly rootless: boolean;
  readonly config: ContainerConfig;
  /** Returns the host's mounts, which may be slightly stale. */
  readonly machineMounts: () => readonly HostMount[];
  /** Host directories that pods must not see. */
  readonly hiddenPaths: readonly string[];
  /** Directory whose entries name the devices, mounted at `devMount` in the cluster namespace. */
  readonly devTemplate: string;
  readonly devMount: string;
  /** The pod's shared memory directory in the cluster namespace; undefined: none. */
  readonly shmMount: string;
  readonly cgroups: readonly string[];
  /** Whether the container's /proc shows the host's processes. */
  readonly hostProcesses: boolean;
  /** The host UID of the pod's root, if the pod has a user namespace. */
  readonly ownRoot: number | undefined;
}

export interface RootFsBuilder {
  readonly options: ContainerRootOptions;
  /** Where the root is mounted. */
  readonly root: string;
  readonly view: RootView;
  readonly entries: FstabEntry[];
  readonly hostMounts: readonly HostMount[];
}

/** An empty directory that everyone can read, made in the cluster's memory file system. */
export const EMPTY_DIRECTORY = '/run/ordinal/empty';

/** Device files work in /dev only, unless a container is privileged. */
const deviceOptions = ({ options }: RootFsBuilder): readonly string[] =>
  options.config.privileged || options.rootless ? [] : ['nodev'];

/**
 * Returns the options of an overlay over `lowers` with the container's own layer `name` on top.
 * Paths are relative to the container's directory, so that special characters in that directory's
 * path need no escaping.
 */
export function overlayOptions(
  draft: RootFsBuilder,
  layer: {
    readonly lowers: readonly string[];
    readonly name: string;
    readonly mode: number;
    /** Writable even if the root is read-only. */
    readonly isWritable?: boolean;
  },
): string {
  const { lowers, name, mode, isWritable = false } = layer;
  const { options } = draft;
  const upper = upperDirectory(options, name);
  mkdirSync(upper, { recursive: true });
  chmodSync(upper, mode);
  mkdirSync(join(options.changes, 'work', name), { recursive: true });
  const at = options.changes === options.dir ? '' : `${options.changes}/`;
  return [
    `lowerdir=${lowers.join(':')},upperdir=${at}up/${name},workdir=${at}work/${name}`,
    ...(options.rootless ? ['userxattr'] : []),
    ...(options.config.readOnlyRootFilesystem && !isWritable ? ['ro'] : []),
    ...deviceOptions(draft),
  ].join(',');
}

/** Where the container's own layer `name` is. */
export function upperDirectory({ changes }: ContainerRootOptions, name: string): string {
  return join(changes, 'up', name);
}

/** Adds an ID-mapped mount of `source` at `place`, by default over `source` itself. */
export function addIdMappedMount(
  { options, entries }: RootFsBuilder,
  source: string,
  place?: string,
): void {
  if (options.ownRoot === undefined) return;
  // A symlink cannot be a mount point.
  const target = place ?? realpathSync(source);
  if (entries.some((entry) => entry.target === target)) return;
  entries.push({ source, target, type: 'none', options: 'bind', isTranslated: true });
}

export interface BindSource {
  readonly source: string;
  /** Needs an ID-mapped mount in a pod with a user namespace. */
  readonly isTranslated?: boolean;
  readonly readOnly: boolean;
  readonly propagation?: MountPropagation | undefined;
}

/** Binds host path `source` at container path `at`, which has no links. */
export function addBind(
  draft: RootFsBuilder,
  at: string,
  { source, readOnly, propagation, isTranslated = false }: BindSource,
): void {
  const entry = { ...bindEntry(source, join(draft.root, at), readOnly), propagation, isTranslated };
  const locked = readOnly && draft.options.rootless;
  const extra = locked ? lockedOptions(source, draft.hostMounts) : deviceOptions(draft);
  draft.entries.push({ ...entry, options: [entry.options, ...extra].join(',') });
  const layer = readOnly
    ? { writable: undefined, lowers: [source] }
    : { writable: source, lowers: [] };
  draft.view.add({ at, ...layer });
}

export function isWithin(path: string, top: string): boolean {
  return path === top || path.startsWith(`${top}/`);
}

/** Throws OrdinalError when there is nothing at `path`. */
export function isDirectory(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch (cause) {
    throw new OrdinalError('ORD_CONTAINER_START', `cannot mount ${path}: it does not exist`, {
      cause,
    });
  }
}
