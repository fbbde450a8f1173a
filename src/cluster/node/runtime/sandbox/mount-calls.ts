// The calls that mount what container-root.ts has prepared, in the container's own mount namespace.
import type { SyscallList, Word } from '../calls/call-list.ts';
import {
  AT_FDCWD,
  MNT_DETACH,
  MOUNT,
  MOVE_MOUNT_F_EMPTY_PATH,
  OPEN_TREE,
  S_IFBLK,
} from '../calls/linux-calls.ts';
import { close } from '../calls/processes.ts';
import type { DeviceFile, FstabEntry } from './fstab.ts';
import { openIdMappedMount } from './own-users.ts';
import { EMPTY_DIRECTORY } from './root-draft.ts';

/** The fstab(5) options that are mount flags. All others are passed to the file system. */
const FLAGS: Readonly<Record<string, number>> = {
  ro: MOUNT.RDONLY,
  nosuid: MOUNT.NOSUID,
  nodev: MOUNT.NODEV,
  noexec: MOUNT.NOEXEC,
  noatime: MOUNT.NOATIME,
  nodiratime: MOUNT.NODIRATIME,
  relatime: MOUNT.RELATIME,
  bind: MOUNT.BIND,
  rbind: MOUNT.BIND | MOUNT.REC,
};

/** The ID of an unprivileged user of the machine. */
const NOBODY = 65_534;

/**
 * Makes the cluster namespace's mounts shared before the container copies them, so that mount
 * propagation works. Runs only for containers that request propagation.
 */
export function shareMounts(list: SyscallList, entries: readonly FstabEntry[]): void {
  if (entries.every(({ propagation }) => propagation === undefined)) return;
  list.call('mount', [0, list.text('/'), 0, MOUNT.REC | MOUNT.SHARED, 0], {
    failure: 'cannot share mounts',
  });
}

/** Relative paths start at the container's directory, which is the working directory. */
export function mountAll(list: SyscallList, entries: readonly FstabEntry[], users?: Word): void {
  // Opens the mounts with propagation first, so that they stay shared when all others become
  // private.
  const shared = new Map(
    entries
      .filter(({ propagation }) => propagation !== undefined)
      .map((entry) => [entry, openTree(list, entry, users)]),
  );
  list.call('mount', [0, list.text('/'), 0, MOUNT.REC | MOUNT.PRIVATE, 0], {
    failure: 'cannot make mounts private',
  });
  makeDirectory(list, EMPTY_DIRECTORY);
  for (const entry of entries) {
    const tree = shared.get(entry);
    if (tree) placeTree(list, entry, tree);
    else if (users && entry.isTranslated) placeTree(list, entry, openTree(list, entry, users));
    else if (entry.device) mountDevice(list, entry, entry.device);
    else if (entry.asNobody) asNobody(list, () => mountOne(list, entry));
    else mountOne(list, entry);
  }
}

function openTree(list: SyscallList, entry: FstabEntry, users: Word | undefined): Word {
  const { source, target, isTranslated } = entry;
  const isDeep = wordsOf(entry.options).includes('rbind');
  if (users && isTranslated) return openIdMappedMount(list, { source, users, isDeep });
  const tree = list.word();
  const flags = OPEN_TREE.CLONE | OPEN_TREE.RECURSIVE;
  const failure = `mount ${target}`;
  list.call('open_tree', [AT_FDCWD, list.text(source), flags], { result: tree, failure });
  return tree;
}

function placeTree(list: SyscallList, entry: FstabEntry, tree: Word): void {
  const { target, propagation } = entry;
  const place = list.text(target);
  const failure = `mount ${target}`;
  const from = [tree, list.text('')];
  list.call('move_mount', [...from, AT_FDCWD, place, MOVE_MOUNT_F_EMPTY_PATH], { failure });
  close(list, tree);
  if (propagation === 'HostToContainer') {
    list.call('mount', [0, place, 0, MOUNT.REC | MOUNT.SLAVE, 0], { failure });
  }
  const flags = flagsOf(entry.options) & ~(MOUNT.BIND | MOUNT.REC);
  if (flags !== 0)
    list.call('mount', [0, place, 0, MOUNT.REMOUNT | MOUNT.BIND | flags, 0], { failure });
}

const wordsOf = (options: string) => options.split(',').filter((word) => word !== '');

const flagsOf = (options: string) =>
  wordsOf(options).reduce((sum, word) => sum | (FLAGS[word] ?? 0), 0);

function mountOne(list: SyscallList, { source, target, type, options }: FstabEntry): void {
  const flags = flagsOf(options);
  const data = wordsOf(options)
    .filter((word) => !(word in FLAGS))
    .join(',');
  const failure = `mount ${target}`;
  const isBind = (flags & MOUNT.BIND) !== 0;
  // A bind mount needs a remount to apply its other flags.
  const first = isBind ? flags & (MOUNT.BIND | MOUNT.REC) : flags;
  const place = list.text(target);
  const from = [list.text(source), place, list.text(isBind ? '' : type)];
  list.call('mount', [...from, first, data === '' ? 0 : list.text(data)], { failure });
  const later = flags & ~(MOUNT.BIND | MOUNT.REC);
  if (!isBind || later === 0) return;
  list.call('mount', [0, place, 0, MOUNT.REMOUNT | MOUNT.BIND | later, 0], { failure });
}

/**
 * Creates a device node and bind-mounts it, which makes it work even if the data directory is on a
 * `nodev` file system.
 */
function mountDevice(list: SyscallList, { target }: FstabEntry, device: DeviceFile): void {
  const file = list.text(device.path);
  const place = list.text(target);
  const failure = `mount ${target}`;
  const mask = list.word();
  list.call('umask', [0], { result: mask });
  list.call('setfsgid', [device.group], { onError: 'continue' });
  list.call('mknodat', [AT_FDCWD, file, S_IFBLK | device.mode, device.number], { failure });
  list.call('setfsgid', [0], { onError: 'continue' });
  list.call('umask', [mask]);
  list.call('mount', [file, place, 0, MOUNT.BIND, 0], { failure });
  list.call('mount', [0, place, 0, MOUNT.REMOUNT | MOUNT.BIND | MOUNT.NOSUID, 0], { failure });
}

/**
 * Runs the calls of `work` as `nobody`. An overlay opens its lower files with the credentials of
 * the user who mounted it, so root in a container can read only the host files that any user can.
 * The kernel drops the file capabilities while the file system UID is not root, and restores them
 * afterwards.
 */
function asNobody(list: SyscallList, work: () => void): void {
  const groups = list.word();
  const identity = (id: number) => {
    list.call('setfsgid', [id], { onError: 'continue' });
    list.call('setfsuid', [id], { onError: 'continue' });
  };
  list.call('setgroups', [0, groups.word]);
  identity(NOBODY);
  work();
  identity(0);
}

/** Pivots the root to `directory` and detaches the old root. */
export function changeRoot(list: SyscallList, directory: string): void {
  const here = list.text('.');
  list.call('chdir', [list.text(directory)]);
  list.call('pivot_root', [here, here], { failure: 'cannot change the root' });
  list.call('umount2', [here, MNT_DETACH], { failure: 'cannot leave the old root' });
  list.call('chdir', [list.text('/')]);
}

function makeDirectory(list: SyscallList, path: string): void {
  list.call('mkdirat', [AT_FDCWD, list.text(path), 0o755], { onError: 'continue' });
}
