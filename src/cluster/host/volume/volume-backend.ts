// Stores the data of volumes. A volume whose size is enforced has its own file system
// (volume-disks.ts). Other volumes are directories, which are created when they are first mounted.
import { mkdir, rm, statfs } from 'node:fs/promises';
import { resolve, sep } from 'node:path';
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { parseQuantity, quantityToNumber } from '../../../core/api/meta/quantity.ts';
import { hasOwnDisk, isBlock } from '../../../core/api/storage/volume-disk.ts';
import { exists } from '../../../core/base/path-exists.ts';
import {
  ExpansionRefusedError,
  type ProvisionedVolume,
  type VolumeBackend,
  type VolumeDataSource,
} from '../../controllers/persistentvolume/volume-backend.ts';
import { unpackedDisk } from '../../node/volume/unpack-disk.ts';
import type { CopyVolumes } from '../../node/volume/volume-copies.ts';
import { diskFile, type VolumeDisks } from '../../node/volume/volume-disks.ts';
import { ensureVolumeDirectory, snapshotPath } from './snapshot-backend.ts';

/**
 * As in Kubernetes, the data of a hostPath volume is deleted only if it is below this directory.
 */
const HOST_PATH_ROOT = '/tmp';
/**
 * The maximum size of a volume's disk image. The metadata of a larger file system would be slow to
 * create, and an image file on ext4 is limited to 16 TiB.
 */
const DISK_BYTES_MAX = 4 * 2 ** 40;

export interface VolumeBackendOptions {
  /** Where the volumes of the local class are. */
  readonly directory: string;
  /** Undefined: sizes are not enforced. */
  readonly disks?: VolumeDisks | undefined;
  /** Undefined if volumes cannot be created from a data source. */
  readonly copy?: CopyVolumes | undefined;
  /** An optional notice to report when sizes are not enforced. */
  readonly sizeNote?: string | undefined;
}

export function createVolumeBackend(options: VolumeBackendOptions): VolumeBackend {
  const { directory, disks, sizeNote } = options;
  return {
    async create(volume, origin) {
      await mkdir(directory, { recursive: true });
      const bytes = bytesOf(volume.spec?.capacity?.['storage']);
      if (origin) return await createFrom(origin, { volume, bytes, options });
      if (isBlock(volume)) return await createRaw(localPath(volume), bytes, disks);
      if (!disks) return sizeNote === undefined ? {} : { sizeNote };
      if (bytes > DISK_BYTES_MAX) return { sizeNote: TOO_LARGE };
      return { fsType: await disks.create(localPath(volume), bytes) };
    },
    async grow(volume, storage) {
      const mostBytes = hasOwnDisk(volume) ? DISK_BYTES_MAX : await directoryBytesMax(directory);
      if (bytesOf(storage) > mostBytes) throw refusal(storage, mostBytes);
      if (!hasOwnDisk(volume)) return true;
      if (!disks) return false;
      try {
        return await growDisk(volume, bytesOf(storage), disks);
      } catch (error) {
        // EFBIG means that the disk image would exceed the file size limit of the host's file
        // system.
        if (!(error instanceof Error && 'code' in error && error.code === 'EFBIG')) throw error;
        throw new ExpansionRefusedError(
          `the file system of this machine does not support files of ${storage}`,
        );
      }
    },
    async delete(volume) {
      const path = dataPath(volume, directory);
      if (path === undefined) return;
      if (hasOwnDisk(volume)) await removeDisk(path, disks);
      await rm(path, { recursive: true, force: true });
      await rm(unpackedDisk(path), { force: true });
    },
  };
}

async function growDisk(
  volume: PersistentVolume,
  bytes: number,
  disks: VolumeDisks,
): Promise<boolean> {
  if (!isBlock(volume)) {
    return await disks.grow(localPath(volume), volume.spec?.local?.fsType ?? '', bytes);
  }
  await disks.createRaw(localPath(volume), bytes);
  return true;
}

/**
 * The largest size that a directory volume may request. The size is not enforced, but a request
 * beyond the host's capacity is probably a typo.
 */
async function directoryBytesMax(directory: string): Promise<number> {
  const { blocks, bsize } = await statfs(directory);
  return Math.max(DISK_BYTES_MAX, blocks * bsize);
}

function refusal(storage: string, mostBytes: number): ExpansionRefusedError {
  const most = `${Math.floor(mostBytes / 2 ** 40)}Ti`;
  return new ExpansionRefusedError(
    `a volume on this machine cannot be expanded to ${storage}, only to ${most}; request a smaller size`,
  );
}

async function createRaw(
  path: string,
  bytes: number,
  disks: VolumeDisks | undefined,
): Promise<ProvisionedVolume> {
  if (!disks) throw new Error(NO_BLOCK_VOLUMES);
  await disks.createRaw(path, bytes);
  return {};
}

const NO_BLOCK_VOLUMES =
  'raw block volumes need root and loop devices, which this server does not have (see `ordinal doctor`)';

/** The new volume has the same form as its source: a disk image or a directory. */
async function createFrom(
  origin: VolumeDataSource,
  made: { volume: PersistentVolume; bytes: number; options: VolumeBackendOptions },
): Promise<ProvisionedVolume> {
  const { volume, bytes, options } = made;
  const { directory, disks, copy, sizeNote } = options;
  if (!copy) throw new Error('cloning a volume requires sandboxed pods');
  if ('volume' in origin) await ensureVolumeDirectory(origin.volume);
  const from =
    'volume' in origin ? localPath(origin.volume) : snapshotPath(directory, origin.snapshotHandle);
  const to = localPath(volume);
  // Snapshots are immutable, so a read-only volume can share the snapshot's data instead of copying
  // it.
  const isOnlyRead = volume.spec?.accessModes?.every((mode) => mode === 'ReadOnlyMany') === true;
  if ('snapshotHandle' in origin && isOnlyRead && !isBlock(volume) && disks) {
    const fsType = (await exists(diskFile(from))) && (await disks.share(from, to, bytes));
    if (fsType) return { fsType };
  }
  const isThere = (await exists(diskFile(to))) || (await exists(to));
  if (!isThere) await copy([{ from, to }]);
  if (isBlock(volume)) return await createRaw(to, bytes, disks);
  if (!(await exists(diskFile(to)))) return sizeNote === undefined ? {} : { sizeNote };
  if (!disks) throw new Error('the source volume is a disk image, which this machine cannot mount');
  const fsType = await disks.create(to, bytes);
  await disks.grow(to, fsType, bytes);
  return { fsType };
}

const TOO_LARGE = 'The size of volumes larger than 4 TiB is not enforced.';

const bytesOf = (storage = '0') => quantityToNumber(parseQuantity(storage));
const localPath = ({ spec }: PersistentVolume) => spec?.local?.path ?? '';

/** Without `disks` no image is mounted, so deleting the file is enough. */
async function removeDisk(path: string, disks: VolumeDisks | undefined): Promise<void> {
  if (disks) await disks.remove(path);
  else await rm(diskFile(path), { force: true });
}

/**
 * The path of a volume's data. Throws Error if it is outside the directories from which Ordinal may
 * delete data.
 */
function dataPath(volume: PersistentVolume, directory: string): string | undefined {
  const { local, hostPath } = volume.spec ?? {};
  if (local) return within(directory, local.path, volume);
  return hostPath ? within(HOST_PATH_ROOT, hostPath.path, volume) : undefined;
}

function within(root: string, path: string, volume: PersistentVolume): string {
  const absolute = resolve(path);
  if (absolute.startsWith(`${resolve(root)}${sep}`)) return absolute;
  throw new Error(
    `volume ${nameOf(volume)}: ${path} is outside ${root}, so its data was not deleted`,
  );
}
