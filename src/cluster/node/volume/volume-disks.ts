// Volumes with an enforced size. Each has a disk: an image file next to its directory, mounted
// there while pods use it. A raw block volume has no file system, and pods get its loop device.
import { link, mkdir, open, rename, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { sleep, monotonicMs, type Clock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { exists } from '../../../core/base/path-exists.ts';
import { runOrThrow, type CommandRunner } from '../runtime/command-runner.ts';
import {
  chooseFormat,
  DISK_FORMATS,
  type DiskFormat,
  type DiskFormatName,
  type DiskTools,
} from './disk-format.ts';
import { KeyedQueue } from './keyed-queue.ts';
import { attachDevice, detachDevices, growDevices } from './loop-devices.ts';
import { installFsShutdownProgram, shutDownCommand } from './shut-down.ts';
import type { EmptyVolume } from './volume-directory.ts';

/**
 * Manages the disks of volumes. `path` is always the volume's directory. All methods throw
 * OrdinalError `ORD_VOLUME_DISK`.
 */
export interface VolumeDisks {
  /** Creates the volume's disk if it is missing and returns its file system type. */
  create(path: string, bytes: number): Promise<DiskFormatName>;
  /**
   * Creates a read-only volume that shares the disk of `copy`. Returns undefined if that disk is
   * smaller than `bytes`.
   */
  share(copy: string, path: string, bytes: number): Promise<DiskFormatName | undefined>;
  /** Creates the disk of a raw block volume, or resizes an existing one. */
  createRaw(path: string, bytes: number): Promise<void>;
  /** The block device of a raw volume, for a pod. */
  attachRaw(path: string, user: { podUid: string; readOnly: boolean }): Promise<string>;
  /**
   * Mounts the disk for a pod, after finishing any expansion that had to wait for the next mount.
   * If the pod already has the disk, repairs the effects of a full host disk. Returns false if the
   * disk is read-only.
   */
  attach(path: string, format: string, podUid: string, options?: EmptyVolume): Promise<boolean>;
  /** Records that a pod has used the volume since before a server restart. */
  recall(path: string, podUid: string): void;
  /**
   * Unmounts the pod's volumes that no other pod uses. With `only`, releases just the volume at
   * that path.
   */
  release(podUid: string, only?: string): Promise<void>;
  /** Drops all writes that were not flushed, and fails all later ones, until `recover`. */
  cutPower(path: string): Promise<void>;
  /** Remounts the disk once no container has it open, which replays its journal. */
  recover(path: string): Promise<void>;
  /**
   * Expands the volume, online if possible. Returns false if the resize must wait for the next
   * mount.
   */
  grow(path: string, format: string, bytes: number): Promise<boolean>;
  /** Makes the volume appear full, even if programs delete files, or undoes that. */
  fill(path: string, format: string, isFull: boolean): Promise<void>;
  /** Removes the volume with all its data. */
  remove(path: string): Promise<void>;
}

export interface VolumeDisksOptions extends DiskTools {
  readonly runner: CommandRunner;
  readonly clock: Clock;
  /** A writable directory that allows executables. */
  readonly programDirectory: string;
}

/**
 * How long to wait for an unmounted disk to be released, because a starting container briefly holds
 * a copy of all mounts.
 */
const UNMOUNT_WAIT_MS_MAX = 20_000;
const UNMOUNT_POLL_MS = 20;
/**
 * Creates lost+found, but only in an empty file system, because a program may have removed it on
 * purpose.
 */
const ADD_LOST_AND_FOUND = '[ -n "$(ls -A "$1" | head -n 1)" ] || mkdir -m 700 "$1/lost+found"';
/**
 * Makes the root world-writable, but only in an empty file system, because a program may have
 * restricted the mode on purpose.
 */
const OPEN_TO_ALL = '[ -n "$(ls -A "$1" | head -n 1)" ] || chmod 777 "$1"';

/** The file that is the disk of the volume at `path`. */
export const diskFile = (path: string): string => `${path}.disk`;
/** A marker that exists while the file system is smaller than its disk. */
const growthFile = (path: string): string => `${path}.growing`;
/** A marker that exists while the volume is made to appear full. */
const fullFile = (path: string): string => `${path}.full`;
/** A marker that exists while a snapshot may share the disk, which must then not be written. */
const sharedFile = (path: string): string => `${path}.shared`;

export function createVolumeDisks(options: VolumeDisksOptions): VolumeDisks {
  return new Disks(options);
}

class Disks implements VolumeDisks {
  readonly #options: VolumeDisksOptions;
  /** The UIDs of the pods that use each mounted volume, by the volume's path. */
  readonly #users = new Map<string, Set<string>>();
  /** Volumes that the kernel does not let us grow while they are mounted. */
  readonly #refused = new Set<string>();
  readonly #turns = new KeyedQueue();
  #shutDown: readonly string[] | undefined;

  constructor(options: VolumeDisksOptions) {
    this.#options = options;
  }

  create(path: string, bytes: number): Promise<DiskFormatName> {
    return this.#turns.take(path, async () => {
      const file = diskFile(path);
      if (await exists(file)) {
        // An existing disk may be a copy whose source had a pending resize, so it is marked for
        // expansion.
        await writeFile(growthFile(path), '');
        return await formatOf(file);
      }
      const name = chooseFormat(bytes, this.#options);
      const format = DISK_FORMATS[name];
      await mkdir(dirname(path), { recursive: true });
      // Renamed into place only when complete, because the server may be killed at any moment.
      const draft = `${file}.new`;
      await rm(draft, { force: true });
      const handle = await open(draft, 'wx', 0o600);
      await handle.truncate(Math.max(bytes, format.leastBytes) + format.ownBytes);
      await handle.close();
      await this.#run('created', format.make(draft));
      await rename(draft, file);
      return name;
    });
  }

  share(copy: string, path: string, bytes: number): Promise<DiskFormatName | undefined> {
    return this.#turns.take(path, async () => {
      const file = diskFile(path);
      if (!(await exists(file))) {
        if ((await stat(diskFile(copy))).size < bytes) return undefined;
        await mkdir(dirname(path), { recursive: true });
        await writeFile(sharedFile(path), '');
        await link(diskFile(copy), file);
      }
      return await formatOf(file);
    });
  }

  createRaw(path: string, bytes: number): Promise<void> {
    return this.#turns.take(path, async () => {
      const file = diskFile(path);
      await mkdir(dirname(path), { recursive: true });
      await (await open(file, 'a', 0o600)).close();
      if ((await stat(file)).size < bytes) await truncate(file, bytes);
      await growDevices(this.#options.runner, file);
    });
  }

  attachRaw(path: string, { podUid, readOnly }: { podUid: string; readOnly: boolean }) {
    return this.#turns.take(path, async () => {
      await requireDisk(path);
      const device = await attachDevice(this.#options.runner, diskFile(path), { readOnly });
      this.recall(path, podUid);
      return device;
    });
  }

  attach(
    path: string,
    format: string,
    podUid: string,
    { lostAndFound, worldWritable }: EmptyVolume = {},
  ): Promise<boolean> {
    return this.#turns.take(path, async () => {
      const isOwn = !(await exists(sharedFile(path)));
      // A file system becomes read-only when the host has no space for its disk. Mounting it again
      // repairs that, once no container has it open.
      const isKnown = this.#users.get(path)?.has(podUid) === true;
      if (isKnown && isOwn && (await this.#isReadOnly(path))) await this.#unmount(path);
      const isNewMount = await this.#mount(path, formatNamed(format));
      if (isNewMount && isOwn) {
        // Programs such as initdb want an empty directory.
        const remove = ['rmdir', `${path}/lost+found`];
        const add = ['sh', '-c', ADD_LOST_AND_FOUND, 'sh', path];
        await this.#options.runner.run(lostAndFound ? add : remove);
        if (worldWritable) await this.#options.runner.run(['sh', '-c', OPEN_TO_ALL, 'sh', path]);
      }
      this.recall(path, podUid);
      return isOwn;
    });
  }

  recall(path: string, podUid: string): void {
    this.#users.set(path, (this.#users.get(path) ?? new Set()).add(podUid));
  }

  async release(podUid: string, only?: string): Promise<void> {
    const used = [...this.#users].filter(
      ([path, users]) => users.has(podUid) && path === (only ?? path),
    );
    for (const [path] of used) {
      await this.#turns.take(path, async () => {
        const users = this.#users.get(path);
        if (!users?.delete(podUid) || users.size > 0) return;
        this.#users.delete(path);
        await this.#unmount(path);
      });
    }
  }

  cutPower(path: string): Promise<void> {
    return this.#turns.take(path, async () => {
      // An xfs that is shut down already does not count as mounted here.
      if (!(await this.#isWritableDisk(path)) || !(await this.#isMounted(path))) return;
      this.#shutDown ??= installFsShutdownProgram(this.#options.programDirectory);
      await this.#run('shut down', shutDownCommand(this.#shutDown, { path, file: diskFile(path) }));
    });
  }

  recover(path: string): Promise<void> {
    return this.#turns.take(path, async () => {
      const { runner } = this.#options;
      if (!(await this.#isWritableDisk(path))) return;
      if ((await runner.run(['findmnt', '--mountpoint', path])).exitCode !== 0) return;
      this.#refused.delete(path);
      await this.#run('unmounted', ['umount', '--lazy', path]);
      // Until then, a new mount would get the file system that was shut down.
      if (!(await this.#becomesUnused(path))) {
        const message = `a process outside the node still uses the disk image ${diskFile(path)}`;
        throw new OrdinalError('ORD_VOLUME_DISK', message);
      }
      // Mounts again immediately to replay the journal, because a snapshot of the disk would be
      // mounted without a replay.
      await this.#mount(path, formatNamed(await formatOf(diskFile(path))));
    });
  }

  grow(path: string, name: string, bytes: number): Promise<boolean> {
    return this.#turns.take(path, async () => {
      if (await exists(sharedFile(path))) return false;
      const file = diskFile(path);
      const format = formatNamed(name);
      const diskBytes = bytes + format.ownBytes;
      if ((await stat(file)).size < diskBytes) {
        await writeFile(growthFile(path), '');
        await truncate(file, diskBytes);
      }
      return await this.#finishGrowth(path, format);
    });
  }

  fill(path: string, format: string, isFull: boolean): Promise<void> {
    return this.#turns.take(path, async () => {
      if (isFull === (await exists(fullFile(path)))) return;
      if (await this.#isMounted(path)) await this.#reserve(path, formatNamed(format), isFull);
      if (isFull) await writeFile(fullFile(path), '');
      else await rm(fullFile(path));
    });
  }

  remove(path: string): Promise<void> {
    return this.#turns.take(path, async () => {
      this.#users.delete(path);
      await this.#unmount(path);
      const files = [
        path,
        growthFile(path),
        fullFile(path),
        `${diskFile(path)}.new`,
        diskFile(path),
        sharedFile(path),
      ];
      for (const file of files) await rm(file, { recursive: true, force: true });
    });
  }

  async #run(what: string, argv: readonly string[]): Promise<string> {
    const failure = {
      code: 'ORD_VOLUME_DISK',
      what: `the disk image of the volume could not be ${what}`,
    } as const;
    return await runOrThrow(this.#options.runner, argv, failure);
  }

  async #isMounted(path: string): Promise<boolean> {
    const { exitCode } = await this.#options.runner.run(['mountpoint', '-q', path]);
    return exitCode === 0;
  }

  async #isWritableDisk(path: string): Promise<boolean> {
    return (await exists(diskFile(path))) && !(await exists(sharedFile(path)));
  }

  /** Empty if the disk has no loop device. */
  async #deviceOf(path: string): Promise<string> {
    const list = ['losetup', '--noheadings', '--output', 'NAME', '--associated', diskFile(path)];
    return (await this.#run('found', list)).trim().split('\n')[0] ?? '';
  }

  /** Waits until the disk's loop device is gone. Returns false if it stays. */
  async #becomesUnused(path: string): Promise<boolean> {
    const { clock } = this.#options;
    const deadlineMs = monotonicMs(clock) + UNMOUNT_WAIT_MS_MAX;
    while ((await this.#deviceOf(path)) !== '') {
      if (monotonicMs(clock) > deadlineMs) return false;
      await sleep(clock, UNMOUNT_POLL_MS);
    }
    return true;
  }

  async #isReadOnly(path: string): Promise<boolean> {
    const options = ['--noheadings', '--output', 'FS-OPTIONS', '--mountpoint', path];
    const { stdout } = await this.#options.runner.run(['findmnt', ...options]);
    const flags = stdout.trim().split(',');
    return flags.includes('ro') || flags.includes('emergency_ro');
  }

  /** Mounts the disk. Returns false if it was already mounted. */
  async #mount(path: string, format: DiskFormat): Promise<boolean> {
    // An earlier server may have left it mounted, for pods that are still running.
    if (await this.#isMounted(path)) return false;
    await requireDisk(path);
    // The last pod's mount may linger, and would put the expansion off until another restart.
    if (format.growFile && (await exists(growthFile(path)))) await this.#becomesUnused(path);
    await this.#finishGrowth(path, format);
    await mkdir(path, { recursive: true });
    if (await exists(sharedFile(path))) {
      // No journal replay is needed, because the file system was frozen when it was copied.
      const options = `loop,ro,norecovery,${format.mountOptions}`;
      await this.#run('mounted', ['mount', '-o', options, diskFile(path), path]);
      return true;
    }
    // `discard` frees host space when files are deleted. The loop device detaches with its last
    // mount.
    const mountOptions = `loop,discard,${format.mountOptions}`;
    await this.#run('mounted', ['mount', '-o', mountOptions, diskFile(path), path]);
    if (await exists(growthFile(path))) await this.#finishGrowth(path, format);
    if (await exists(fullFile(path))) await this.#reserve(path, format, true);
    return true;
  }

  async #reserve(path: string, format: DiskFormat, isFull: boolean): Promise<void> {
    const blocks = Number(await this.#run('read', ['stat', '-f', '-c', '%b', path]));
    const find = ['findmnt', '--noheadings', '--output', 'SOURCE', '--mountpoint', path];
    const device = (await this.#run('found', find)).trim();
    const reserve = isFull ? blocks - 1 : format.usualReserve(blocks);
    await this.#run('filled', format.reserve({ device, path }, reserve));
  }

  /** A lazy unmount: processes that still use the file system keep it. */
  async #unmount(path: string): Promise<void> {
    this.#refused.delete(path);
    if (await this.#isMounted(path)) await this.#run('unmounted', ['umount', '--lazy', path]);
    else if (await exists(diskFile(path))) {
      await detachDevices(this.#options.runner, diskFile(path));
    }
  }

  /**
   * Performs a pending file system expansion. Returns false if it has to wait for the next mount.
   */
  async #finishGrowth(path: string, format: DiskFormat): Promise<boolean> {
    if (!(await exists(growthFile(path)))) return true;
    if (this.#refused.has(path)) return false;
    const file = diskFile(path);
    const device = await this.#deviceOf(path);
    if (device === '' && format.growFile) {
      await this.#run('expanded', format.growFile(file));
    } else if (device === '' || !(await this.#isMounted(path))) return false;
    else {
      await this.#run('expanded', ['losetup', '--set-capacity', device]);
      const { exitCode } = await this.#options.runner.run(format.growMounted({ device, path }));
      if (exitCode !== 0) {
        this.#refused.add(path);
        return false;
      }
    }
    await rm(growthFile(path), { force: true });
    const isUsed = device !== '' && (await exists(fullFile(path)));
    if (isUsed && (await this.#isMounted(path))) await this.#reserve(path, format, true);
    return true;
  }
}

async function requireDisk(path: string): Promise<void> {
  if (await exists(diskFile(path))) return;
  throw new OrdinalError(
    'ORD_VOLUME_DISK',
    `the disk image ${diskFile(path)} of the volume is missing`,
  );
}

function formatNamed(name: string): DiskFormat {
  const format = Object.hasOwn(DISK_FORMATS, name) && DISK_FORMATS[name as DiskFormatName];
  if (format) return format;
  throw new OrdinalError(
    'ORD_VOLUME_DISK',
    `volumes with the file system ${name} are not supported`,
  );
}

const XFS_MAGIC = 'XFSB';

async function formatOf(file: string): Promise<DiskFormatName> {
  const handle = await open(file, 'r');
  try {
    const { buffer } = await handle.read(Buffer.alloc(XFS_MAGIC.length), { position: 0 });
    return buffer.toString('latin1') === XFS_MAGIC ? 'xfs' : 'ext4';
  } finally {
    await handle.close();
  }
}
