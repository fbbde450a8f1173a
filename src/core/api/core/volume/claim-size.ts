// The current and desired sizes of PVCs.
import type { PersistentVolumeClaim } from '../../generated/types.ts';
import { findCondition } from '../../meta/conditions.ts';
import { compareQuantities, parseQuantity } from '../../meta/quantity.ts';

type ClaimShape = Pick<PersistentVolumeClaim, 'spec'>;

/** The requested size. */
export const requestedSizeOf = ({ spec }: ClaimShape) => spec?.resources?.requests?.['storage'];

/** The actual capacity. */
export const statusCapacityOf = ({ status }: PersistentVolumeClaim) =>
  status?.capacity?.['storage'];

/** False if either size is unknown. */
export function isSmallerSize(size: string | undefined, other: string | undefined): boolean {
  if (size === undefined || other === undefined || size === other) return false;
  return compareQuantities(parseQuantity(size), parseQuantity(other)) < 0;
}

export function withRequestedSize(
  claim: PersistentVolumeClaim,
  storage: string | undefined,
): PersistentVolumeClaim {
  const { spec } = claim;
  const requests = { ...spec?.resources?.requests, ...(storage ? { storage } : {}) };
  return { ...claim, spec: { ...spec, resources: { ...spec?.resources, requests } } };
}

/** The desired PVC, enlarged to at least the size of the existing one. */
export function withAtLeastSizeOf(
  wanted: PersistentVolumeClaim,
  found: PersistentVolumeClaim | undefined,
): PersistentVolumeClaim {
  if (!found) return wanted;
  const sizes = [requestedSizeOf(wanted), requestedSizeOf(found), statusCapacityOf(found)];
  const largest = sizes.reduce((most, size) => (isSmallerSize(most, size) ? size : (most ?? size)));
  return largest === requestedSizeOf(wanted) ? wanted : withRequestedSize(wanted, largest);
}

/** Selects the PVCs for `Snapshot.heldGrowth`. */
export function isFileSystemResizePending({ status }: PersistentVolumeClaim): boolean {
  return findCondition(status?.conditions, 'FileSystemResizePending')?.status === 'True';
}
