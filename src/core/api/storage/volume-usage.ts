// How large and how full a volume is, from its PVC and from the statistics of a kubelet.
import type { PersistentVolumeClaim } from '../generated/types.ts';
import { parseQuantity, quantityToNumber } from '../meta/quantity.ts';

/** The file system that a volume is on, which may hold more than this volume. */
export interface FileSystem {
  readonly capacityBytes?: number;
  /** True for the node's own file system. */
  readonly isOfNode?: true;
}

export interface VolumeStats extends FileSystem {
  readonly usedBytes?: number;
  readonly availableBytes?: number;
  readonly inodes?: number;
  readonly inodesFree?: number;
}

/** The usage of a volume. Values that the kubelet has not reported are absent. */
export interface Usage extends FileSystem {
  readonly usedBytes?: number;
  readonly availableBytes?: number;
  /** Absent if the file system has no fixed number of inodes. */
  readonly inodesUsed?: number;
  readonly inodesFree?: number;
}

export const usageOf = ({ inodes, inodesFree, ...bytes }: VolumeStats): Usage => ({
  ...bytes,
  ...(inodes && inodesFree !== undefined && { inodesUsed: inodes - inodesFree, inodesFree }),
});

/** The usage relative to the space that programs can use, rounded up as `df` does. */
export const percentagesOf = (usage: Usage = {}) => ({
  bytes: percentage(usage.usedBytes, usage.availableBytes),
  inodes: percentage(usage.inodesUsed, usage.inodesFree),
});

function percentage(used?: number, free?: number): number | undefined {
  if (used === undefined || free === undefined) return undefined;
  return Math.ceil((100 * used) / Math.max(used + free, 1));
}

export const bytesOf = (resources: Readonly<Record<string, string>> | undefined) =>
  quantityToNumber(parseQuantity(resources?.['storage'] ?? '0'));

/** The capacity of a PVC in bytes, or its requested size while it is not bound. */
export const capacityOf = ({ spec, status }: PersistentVolumeClaim) =>
  bytesOf({ ...spec?.resources?.requests, ...status?.capacity });

/**
 * How much larger than its PVC a dedicated file system may be. Provisioners round sizes up, and no
 * file system is smaller than a few MiB.
 */
const ROUNDING = { factor: 1.25, bytes: 8 * 2 ** 20 };

/**
 * True for a volume that is a directory on a larger file system, such as a local path or an NFS
 * export. Its reported usage is the whole file system's, and expanding the PVC does not add any
 * space.
 */
export function sharesFileSystem(
  claim: PersistentVolumeClaim,
  { capacityBytes = 0, isOfNode }: FileSystem = {},
): boolean {
  // During an expansion, the file system grows before the PVC's status does.
  const ownBytes = Math.max(capacityOf(claim), bytesOf(claim.spec?.resources?.requests));
  return isOfNode ?? (ownBytes > 0 && capacityBytes > ROUNDING.factor * ownBytes + ROUNDING.bytes);
}
