// The disks of the real cluster: a sparse file with a file system each, mounted on the control
// plane below DIR/volumes, from where the mounts propagate to the nodes. The file system is XFS,
// because a mounted ext4 grows only with CAP_SYS_RESOURCE, which some CI machines lack.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, rm, rmdir, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

export const CLOUD_DRIVER = 'disk.csi.cloud.test';
/** Like OpenEBS LVM, it mounts a volume for only one pod. */
export const EXCLUSIVE_DRIVER = 'exclusive.csi.cloud.test';
/** Like Hetzner's, it cannot mount a volume read-only for one pod and writable for another. */
export const ONE_MODE_DRIVER = 'one-mode.csi.cloud.test';
export const CSI_DRIVERS = [CLOUD_DRIVER, EXCLUSIVE_DRIVER, ONE_MODE_DRIVER];

/** The smallest file system that mkfs.xfs can create, plus its log. */
const SIZE_MIN_BYTES = 24 * 1024 * 1024;
/** With these variables, mkfs.xfs accepts less than 300 MB. */
const SMALL_XFS = { TEST_DIR: '1', TEST_DEV: '1', QA_CHECK_FS: '1' };

async function run(command: string, ...args: string[]): Promise<string> {
  const env = { ...process.env, ...SMALL_XFS };
  return (await promisify(execFile)(command, args, { env })).stdout.trim();
}

export class Disks {
  readonly #directory: string;

  constructor(clusterDirectory: string) {
    this.#directory = clusterDirectory;
  }

  mountPath(disk: string): string {
    return join(this.#directory, 'volumes', disk);
  }

  /** Creates and mounts a disk, which is empty or a copy of a snapshot. */
  async create(disk: string, bytes: number, snapshot?: string): Promise<void> {
    const file = this.#file(disk);
    const path = this.mountPath(disk);
    if (existsSync(path)) return;
    if (snapshot) {
      await run('cp', '--sparse=always', this.#file(snapshot), file);
    } else {
      await writeFile(file, '');
      await truncate(file, Math.max(bytes, SIZE_MIN_BYTES));
      await run('mkfs.xfs', '-q', '-K', file);
    }
    await mkdir(path);
    await run('mount', '-o', 'loop,nouuid', file, path);
    // Cloud disks usually have ext4, where only root can read this directory.
    if (!snapshot) await mkdir(join(path, 'lost+found'), { mode: 0o700 });
    await this.grow(disk, bytes);
  }

  async grow(disk: string, bytes: number): Promise<void> {
    const file = this.#file(disk);
    const path = this.mountPath(disk);
    if ((await stat(file)).size >= bytes) return;
    await truncate(file, bytes);
    await run('losetup', '--set-capacity', await run('findmnt', '-no', 'SOURCE', path));
    await run('xfs_growfs', path);
  }

  /** Copies the disk as it is at one moment. */
  async snapshot(disk: string, snapshot: string): Promise<void> {
    await run('fsfreeze', '--freeze', this.mountPath(disk));
    try {
      await run('cp', '--sparse=always', this.#file(disk), this.#file(snapshot));
    } finally {
      await run('fsfreeze', '--unfreeze', this.mountPath(disk));
    }
  }

  /** Deletes a disk or a snapshot. */
  async delete(name: string): Promise<void> {
    const path = this.mountPath(name);
    if (existsSync(path)) {
      await run('umount', '--lazy', path);
      await rmdir(path);
    }
    await rm(this.#file(name), { force: true });
  }

  #file(name: string): string {
    return join(this.#directory, 'disks', name);
  }
}
