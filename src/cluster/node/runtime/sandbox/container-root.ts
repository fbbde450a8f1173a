// Prepares a container's root file system: the files of its image or the host, the kernel's file
// systems, and volumes. The result is a list of mounts that the container's first process makes in
// its own mount namespace.
import { existsSync, mkdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { readTextOrEmpty } from '../../../../core/base/read-or-empty.ts';
import { RootView } from '../root-view.ts';
import type { ContainerMount } from '../runtime.ts';
import { recordWritableMounts } from '../writable-places.ts';
import { CGROUP_VIEW, containerCgroupMounts } from './cgroup.ts';
import { bindEntry, hostMounts, type FstabEntry, type HostMount } from './fstab.ts';
import type { IdentityFile } from './identity-files.ts';
import { addImageLayers, addImageVolume, addImageVolumes, addLayersVolume } from './image-root.ts';
import { addMachineFiles } from './machine-root.ts';
import { shiftOwnersToPod } from './own-users.ts';
import {
  addBind,
  EMPTY_DIRECTORY,
  isDirectory,
  type ContainerRootOptions,
  overlayOptions,
  upperDirectory,
  type RootFsBuilder,
} from './root-draft.ts';

/** Directories that each container gets as new mounts, instead of from its image or the host. */
const KERNEL_DIRECTORIES = ['/proc', '/sys', '/dev'];
/** Parts of /proc that change the machine, not the container. */
const PROTECTED_PROC = ['/proc/bus', '/proc/fs', '/proc/irq', '/proc/sys', '/proc/sysrq-trigger'];
/** Paths that reveal information about the host. */
const MASKED = [
  '/proc/acpi',
  '/proc/asound',
  '/proc/interrupts',
  '/proc/kcore',
  '/proc/keys',
  '/proc/latency_stats',
  '/proc/sched_debug',
  '/proc/scsi',
  '/proc/timer_list',
  '/proc/timer_stats',
  '/sys/devices/virtual/powercap',
  '/sys/firmware',
];

/**
 * Creates the directories and files of a container's root, `<dir>/root`, and returns its view and
 * mounts. `files` generates the identity files, such as /etc/passwd, and can read the image's
 * versions through `original`. Throws OrdinalError `ORD_CONTAINER_START` for an impossible mount.
 */
export function prepareContainerRoot(
  options: ContainerRootOptions,
  files: (original: (path: string) => string) => readonly IdentityFile[],
): {
  view: RootView;
  entries: readonly FstabEntry[];
} {
  const { config } = options;
  const root = join(options.dir, 'root');
  mkdirSync(root);
  let mounts: readonly HostMount[] | undefined;
  const draft: RootFsBuilder = {
    options,
    root,
    view: new RootView(),
    entries: [],
    get hostMounts() {
      return (mounts ??= hostMounts());
    },
  };
  if (config.layers) addImageLayers(draft, config.layers);
  else addMachineFiles(draft);
  addKernelDirectories(draft);
  addCgroups(draft);
  const original = (path: string) => readTextOrEmpty(draft.view.hostPath(path) ?? '');
  const identity = files(original);
  for (const file of identity) addIdentityFile(draft, file);
  for (const mount of inMountOrder([...addImageVolumes(draft), ...config.mounts])) {
    if ('hostPath' in mount) addVolume(draft, mount);
    else addImageVolume(draft, mount);
  }
  const ownFiles = identity.map(({ path }) => draft.view.resolve(path));
  recordWritableMounts(options.dir, { layers: draft.view.layers, mounts: config.mounts, ownFiles });
  if (options.ownRoot !== undefined) giveFiles(options, options.ownRoot);
  return { view: draft.view, entries: draft.entries };
}

/** Chowns the container's own files into the pod's ID range. */
function giveFiles({ dir, changes }: ContainerRootOptions, ownRoot: number): void {
  const directories = [join(changes, 'up'), join(dir, 'private'), join(dir, 'files')];
  for (const directory of directories) shiftOwnersToPod(directory, ownRoot);
}

function addKernelDirectories(draft: RootFsBuilder): void {
  const { options, view, root, entries } = draft;
  const { privileged } = options.config;
  for (const path of KERNEL_DIRECTORIES) view.ensureMountPoint(path, 'directory');
  const mount = (type: string, path: string, flags: string) =>
    entries.push({ source: type, target: join(root, path), type, options: flags });
  // Only the host's root may mount a new /proc for the host's PID namespace.
  if (options.hostProcesses) entries.push(bindEntry('/proc', join(root, 'proc'), false));
  else mount('proc', '/proc', 'nosuid,nodev,noexec');
  mount('sysfs', '/sys', privileged ? 'nosuid,nodev,noexec' : 'ro,nosuid,nodev,noexec');
  addDevices(draft);
  mount('devpts', '/dev/pts', 'newinstance,ptmxmode=0666,mode=0620,nosuid,noexec');
  entries.push(bindEntry(options.shmMount, join(root, 'dev/shm'), false));
  if (!privileged && options.config.unmaskedProc !== true) protectKernelFiles(draft);
}

function addDevices(draft: RootFsBuilder): void {
  const { options, view, root, entries } = draft;
  const { privileged, mounts } = options.config;
  const target = join(root, 'dev');
  // Mount points in /dev are shared by all containers. They are empty, read-only files.
  if (!privileged) {
    entries.push(bindEntry(options.devMount, target, false));
    view.add({ at: '/dev', writable: options.devTemplate, lowers: [] });
  } else if (mounts.some((mount) => mount.isDevice && mount.containerPath.startsWith('/dev/'))) {
    // An overlay on the host's /dev, which we must not modify.
    const overlay = overlayOptions(draft, { lowers: ['/dev'], name: 'dev', mode: 0o755 });
    entries.push({ source: 'overlay', target, type: 'overlay', options: overlay });
    view.add({ at: '/dev', writable: upperDirectory(options, 'dev'), lowers: ['/dev'] });
  } else {
    entries.push(bindEntry('/dev', target, false));
    view.add({ at: '/dev', writable: undefined, lowers: ['/dev'] });
  }
}

function protectKernelFiles({ options, root, entries }: RootFsBuilder): void {
  const present = (paths: readonly string[]) => paths.filter((path) => existsSync(path));
  // Rootless clusters skip this, because a non-root user cannot write to these paths anyway.
  for (const path of options.rootless ? [] : present(PROTECTED_PROC)) {
    const target = join(root, path);
    entries.push({ source: target, target, type: 'none', options: 'bind,ro' });
  }
  for (const path of present(MASKED)) {
    const target = join(root, path);
    const cover = isDirectory(path)
      ? { source: EMPTY_DIRECTORY, options: 'bind,ro' }
      : { source: '/dev/null', options: 'bind' };
    entries.push({ ...cover, target, type: 'none' });
  }
}

/**
 * Mounts the container's cgroups read-only, because runtimes such as the JVM size themselves by the
 * limits that they find there.
 */
function addCgroups(draft: RootFsBuilder): void {
  const groups = containerCgroupMounts(draft.options.cgroups);
  if (groups.size === 0) return;
  if (!groups.has(CGROUP_VIEW)) {
    const source = join(draft.options.dir, 'cgroups');
    for (const path of groups.keys()) mkdirSync(join(source, basename(path)), { recursive: true });
    addBind(draft, CGROUP_VIEW, { source, readOnly: true });
  }
  for (const [path, source] of groups) addBind(draft, path, { source, readOnly: true });
}

function addIdentityFile(draft: RootFsBuilder, { path, content }: IdentityFile): void {
  if (draft.view.placeFile(path, content)) return;
  // /etc is read-only here, so the file is bind-mounted over the path that the host's symlinks
  // resolve to.
  const target = draft.view.resolve(path);
  const store = new RootView();
  const dir = join(draft.options.dir, 'files');
  mkdirSync(dir, { recursive: true });
  store.add({ at: '/', writable: dir, lowers: [] });
  store.placeFile(`/${path.split('/').at(-1)}`, content);
  const source = join(dir, path.split('/').at(-1) ?? '');
  draft.view.ensureMountPoint(target, 'file');
  addBind(draft, target, { source, readOnly: false });
}

function addVolume(draft: RootFsBuilder, mount: ContainerMount): void {
  const { hostPath, layers, containerPath, readOnly, isDevice, propagation } = mount;
  const kind = layers || isDirectory(hostPath) ? 'directory' : 'file';
  const target = draft.view.resolve(containerPath);
  if (target === '/') {
    throw new OrdinalError('ORD_CONTAINER_START', `cannot mount over ${containerPath}`);
  }
  draft.view.ensureMountPoint(target, kind);
  if (layers) addLayersVolume(draft, target, layers);
  else if (isDevice) addDevice(draft, target, mount);
  else addBind(draft, target, { source: hostPath, readOnly, propagation, isTranslated: true });
}

/** Creates a private device node, because only root can open the host's. */
function addDevice(draft: RootFsBuilder, at: string, { hostPath, readOnly }: ContainerMount): void {
  const { dir, config, rootless } = draft.options;
  if (rootless) return addBind(draft, at, { source: hostPath, readOnly });
  const place = join('devices', `${draft.entries.length}`);
  mkdirSync(join(dir, place), { recursive: true });
  const device = {
    // Keeps the device's name, by which volume-copies.ts finds the writers of a volume.
    path: join(place, basename(hostPath)),
    number: statSync(hostPath).rdev,
    mode: readOnly ? 0o440 : 0o660,
    group: config.user.gid,
  };
  draft.entries.push({ ...bindEntry(hostPath, join(draft.root, at), false), device });
}

/** Sorts parent paths first and otherwise keeps the order. */
function inMountOrder<T extends { containerPath: string }>(mounts: readonly T[]): T[] {
  const depth = ({ containerPath }: T) =>
    containerPath.split('/').filter((part) => part !== '').length;
  return [...mounts].sort((a, b) => depth(a) - depth(b));
}
