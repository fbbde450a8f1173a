// How large and how full a volume is, from its PVC and from the statistics of a kubelet.
import type { PersistentVolumeClaim } from '../generated/types.ts';
import { parseQuantity, quantityToNumber } from '../meta/quantity.ts';

export interface VolumeStats {
  readonly capacityBytes?: number;
  readonly usedBytes?: number;
  readonly availableBytes?: number;
  readonly inodes?: number;
  readonly inodesFree?: number;
}

/** What the kubelet has not reported is absent. */
export interface Usage {
  readonly usedBytes?: number;
  readonly availableBytes?: number;
  /** Absent for a file system that has no fixed number of them. */
  readonly inodesUsed?: number;
  readonly inodesFree?: number;
}

export const usageOf = ({ usedBytes, availableBytes, inodes, inodesFree }: VolumeStats): Usage => ({
  ...(usedBytes !== undefined && { usedBytes }),
  ...(availableBytes !== undefined && { availableBytes }),
  ...(inodes && inodesFree !== undefined && { inodesUsed: inodes - inodesFree, inodesFree }),
});

/** Of what programs can use, rounded up as `df` does. */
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

/** The requested size, until the PVC is bound. */
export const capacityOf = ({ spec, status }: PersistentVolumeClaim) =>
  bytesOf({ ...spec?.resources?.requests, ...status?.capacity });
