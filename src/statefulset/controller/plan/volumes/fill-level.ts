// Decides when a volume is full enough to be expanded, and computes its new size (OS-408).
import { requestedSizeOf } from '../../../../core/api/core/volume/claim-size.ts';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { parseQuantityToNumber } from '../../../../core/api/meta/quantity.ts';
import type { VolumeGrowth } from '../../../../core/api/ordinal/any-set.ts';

/** `used` and `free` have the same unit. As in `df`, blocks reserved for root count as neither. */
export interface FillLevel {
  readonly used: number;
  readonly free: number;
  /** The size of the file system. */
  readonly capacityBytes?: number;
  /** Whether the values count inodes instead of bytes. */
  readonly isOfInodes?: true;
}

const MIB = 2 ** 20;
const THRESHOLD = '80%';
const INCREASE = '25%';

export const usedPercentOf = ({ used, free }: FillLevel): number =>
  Math.ceil((100 * used) / Math.max(used + free, 1));

/** A volume is full when it runs out of either bytes or inodes. */
export const fullerLevelOf = (bytes: FillLevel, inodes: FillLevel | undefined): FillLevel =>
  inodes && usedPercentOf(inodes) > usedPercentOf(bytes)
    ? { ...bytes, ...inodes, isOfInodes: true }
    : bytes;

/** The PVC's new size, or its current size at the limit. Undefined if it need not grow. */
export function expandedSizeFor(
  claim: PersistentVolumeClaim,
  level: FillLevel,
  { threshold = THRESHOLD, increase = INCREASE, limit }: VolumeGrowth,
): string | undefined {
  const size = requestedSizeOf(claim);
  const isGrowing =
    parseQuantityToNumber(claim.status?.capacity?.['storage'] ?? 0) <
    parseQuantityToNumber(size ?? 0);
  if (usedPercentOf(level) < Number.parseInt(threshold) || isGrowing || size === undefined) {
    return undefined;
  }
  const bytes = parseQuantityToNumber(size);
  const isShare = String(increase).endsWith('%');
  const more = isShare
    ? (bytes * Number.parseInt(String(increase))) / 100
    : parseQuantityToNumber(increase);
  const next = Math.ceil((bytes + more) / MIB) * MIB;
  if (next < parseQuantityToNumber(limit)) return `${next / MIB}Mi`;
  return bytes < parseQuantityToNumber(limit) ? String(limit) : size;
}
