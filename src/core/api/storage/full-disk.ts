// Recognizes and describes a full disk under the volumes of the embedded cluster.
import type { VolumeStats } from './volume-usage.ts';

/** A file system refuses writes before its last block is used. */
const FULL_BYTES = 16 * 2 ** 20;

export const isDiskFull = ({ availableBytes, inodes, inodesFree }: VolumeStats = {}) =>
  Number(availableBytes) <= FULL_BYTES || (Number(inodes) > 0 && Number(inodesFree) === 0);

/** Its volumes are sparse files, which report free space that their disk no longer has. */
export const FULL_DISK = {
  message:
    "the disk under the embedded cluster's data directory is full, so no volume can store more",
  remedy:
    'free up space on that disk, because expanding a PVC adds none. If a pod still cannot write afterwards, restart it',
};
