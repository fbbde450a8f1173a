// Builds the root of a container without an image: a copy-on-write view of the host's files, with
// private and volatile directories emptied. The container can read only the files that a non-root
// user of the host can read.
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { join } from 'node:path';
import { hostNodeJsFolder } from '../environment.ts';
import type { HostMount } from './fstab.ts';
import { HIDDEN_FILES } from './hidden-files.ts';
import {
  addBind,
  addIdMappedMount,
  EMPTY_DIRECTORY,
  isDirectory,
  isWithin,
  overlayOptions,
  upperDirectory,
  type RootFsBuilder,
  type RootFsMode,
} from './root-draft.ts';

/**
 * Directories that are private or volatile on the host, with their modes. A container gets empty
 * directories in their place.
 */
const PRIVATE_DIRECTORIES: Readonly<Record<string, number>> = {
  '/run': 0o755,
  '/tmp': 0o1777,
  '/home': 0o755,
  '/root': 0o700,
};
/** Mounted later, in the same way for every container. */
const KERNEL_DIRECTORIES = ['/proc', '/sys', '/dev'];
/**
 * Host directories that are left out, because they are of no use to a container and are often slow
 * or removable.
 */
const OTHER_DIRECTORIES = ['/boot', '/media', '/mnt', '/lost+found', '/snap'];
/** Directories that hold programs and may be separate file systems on the host. */
const PROGRAM_DIRECTORIES = ['/usr', '/opt', '/nix', '/gnu', '/srv'];

export function addMachineFiles(draft: RootFsBuilder): void {
  if (isOneRoot(draft.options.level)) addOverlayOfRoot(draft);
  else addTopDirectories(draft);
  addPrivateDirectories(draft);
  addNode(draft);
}

/** Binds the host's Node.js if it is in a home directory, which has been emptied. */
function addNode(draft: RootFsBuilder): void {
  const source = hostNodeJsFolder();
  if (source === undefined || draft.view.stat(join(source, 'bin/node'))) return;
  const target = draft.view.resolve(source);
  draft.view.ensureMountPoint(target, 'directory');
  addBind(draft, target, { source, readOnly: true });
}

const isOneRoot = (level: RootFsMode) => level === 'overlay' || level === 'single-overlay';

function addOverlayOfRoot(draft: RootFsBuilder): void {
  const { options, view, entries } = draft;
  const isSingle = options.level === 'single-overlay';
  // The lower overlay shows what any user may read. The upper one holds the container's changes.
  if (!isSingle) entries.push({ ...ordinaryView(rootOf(draft)), target: 'root' });
  const mode = statSync('/').mode & 0o7777;
  const lowers = isSingle ? [HIDDEN_FILES, '/'] : ['root'];
  const overlay = overlayOptions(draft, { lowers, name: 'root', mode });
  entries.push({ source: 'overlay', target: 'root', type: 'overlay', options: overlay });
  const seen = isSingle ? lowers : ['/'];
  view.add({ at: '/', writable: upperDirectory(options, 'root'), lowers: seen });
  // Adds the other file systems that hold programs, because an overlay shows only one file system.
  for (const path of programMounts(options.machineMounts(), options.hiddenPaths)) {
    if (!isDirectory(path)) continue;
    addIdMappedMount(draft, path);
    // The path is relative because other users cannot traverse the data directory.
    entries.push({ ...ordinaryView(path), target: join('root', path) });
    view.add({ at: path, writable: undefined, lowers: [path] });
  }
}

/**
 * The host's mounts that may hold programs. Mounts below `hidden` paths are skipped, because a data
 * directory may be in `/srv` and its volumes hold no programs.
 */
export function programMounts(mounts: readonly HostMount[], hidden: readonly string[]): string[] {
  return mounts
    .map(({ path }) => path)
    .filter((path) => PROGRAM_DIRECTORIES.some((top) => isWithin(path, top)))
    .filter((path) => !hidden.some((folder) => path !== folder && isWithin(path, folder)));
}

/**
 * The path of the host's root. A pod with a user namespace gets an ID-mapped mount of it in the
 * container's directory.
 */
function rootOf(draft: RootFsBuilder): string {
  if (draft.options.ownRoot === undefined) return '/';
  mkdirSync(join(draft.options.dir, 'machine'));
  addIdMappedMount(draft, '/', 'machine');
  return 'machine';
}

/** A read-only view of a directory as a non-root user of the machine sees it. */
function ordinaryView(directory: string) {
  const options = `lowerdir=${EMPTY_DIRECTORY}:${directory},ro,nodev`;
  return { source: 'overlay', type: 'overlay', options, asNobody: true };
}

function addTopDirectories(draft: RootFsBuilder): void {
  const { root, view, options, entries } = draft;
  const readOnly = options.config.readOnlyRootFilesystem;
  const target = { source: root, target: root, type: 'none' };
  entries.push({ ...target, options: readOnly ? 'bind,ro' : 'bind' });
  view.add({ at: '/', writable: root, lowers: [] });
  const special = [...Object.keys(PRIVATE_DIRECTORIES), ...KERNEL_DIRECTORIES];
  for (const entry of readdirSync('/', { withFileTypes: true })) {
    const path = `/${entry.name}`;
    if (entry.isSymbolicLink()) symlinkSync(readlinkSync(path), join(root, entry.name));
    else if (!entry.isDirectory()) continue;
    else if (special.includes(path)) mkdirSync(join(root, entry.name));
    else if (!OTHER_DIRECTORIES.includes(path) && isReadable(path)) addTopDirectory(draft, path);
  }
}

function addTopDirectory(draft: RootFsBuilder, path: string): void {
  const { options, root, view, entries } = draft;
  const hasMounts = options.machineMounts().some((mount) => mount.path.startsWith(`${path}/`));
  mkdirSync(join(root, path));
  // A directory with submounts is bound instead of overlaid, because the kernel lets only root look
  // under mounts that another namespace has created.
  if (options.level === 'read-only' || hasMounts) {
    addBind(draft, path, { source: path, readOnly: true });
    return;
  }
  const name = path.slice(1);
  const mode = statSync(path).mode & 0o7777;
  const overlay = overlayOptions(draft, { lowers: [path], name, mode });
  entries.push({
    source: 'overlay',
    target: join(root, path),
    type: 'overlay',
    options: overlay,
  });
  view.add({ at: path, writable: upperDirectory(options, name), lowers: [path] });
}

function addPrivateDirectories(draft: RootFsBuilder): void {
  const { options } = draft;
  for (const [path, mode] of Object.entries(PRIVATE_DIRECTORIES)) {
    if (!lstatSync(path, { throwIfNoEntry: false })?.isDirectory()) continue;
    // With a root made of separate directories, these are already private.
    if (isOneRoot(options.level)) addEmptyDirectory(draft, path, mode);
    else chmodSync(join(draft.root, path), mode);
  }
  for (const path of options.hiddenPaths) {
    const target = draft.view.resolve(path);
    if (!draft.view.stat(target)?.isDirectory()) continue;
    addEmptyDirectory(
      draft,
      unseenMount(draft, target) ?? closedAbove(draft, target) ?? target,
      0o755,
    );
  }
}

/** The outermost host mount that contains `path`. The overlay shows only its mount point. */
function unseenMount({ options }: RootFsBuilder, path: string): string | undefined {
  if (!isOneRoot(options.level)) return undefined;
  const mounts = options.machineMounts().map((mount) => mount.path);
  const [outermost] = mounts.filter((mount) => mount !== '/' && isWithin(path, mount)).toSorted();
  const isShown = outermost && PROGRAM_DIRECTORIES.some((top) => isWithin(outermost, top));
  return isShown ? undefined : outermost;
}

/**
 * An ancestor of `path` that other users cannot enter. Containers see the host as such a user, so
 * nothing can be mounted below it.
 */
function closedAbove({ options }: RootFsBuilder, path: string): string | undefined {
  if (options.rootless || options.level !== 'overlay') return undefined;
  const names = path.split('/').slice(1, -1);
  const above = names.map((_, index) => `/${names.slice(0, index + 1).join('/')}`);
  return above.find((folder) => (statSync(folder).mode & 0o001) === 0);
}

function addEmptyDirectory(draft: RootFsBuilder, path: string, mode: number): void {
  const source = join(draft.options.dir, 'private', path);
  mkdirSync(source, { recursive: true });
  chmodSync(source, mode);
  addBind(draft, path, { source, readOnly: draft.options.config.readOnlyRootFilesystem });
  // We can create mount points here even if it is read-only for the container.
  draft.view.add({ at: path, writable: source, lowers: [] });
}

function isReadable(path: string): boolean {
  try {
    readdirSync(path);
    return true;
  } catch {
    return false;
  }
}
