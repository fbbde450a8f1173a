// A backup asks Ordinal's own driver to leave files that the last backup has out of its snapshots.
// Such files read as zeros, so a backup that needs one after all starts again with full snapshots.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { isBlock, LOCAL_PROVISIONER } from '../../../../core/api/storage/volume-disk.ts';
import { hasSegments, type PreviousBackup } from '../../format/volume-index.ts';
import { reliableCtimeBefore } from '../writing/volume-segments.ts';
import { claimProvisionerOf } from './snapshot-classes.ts';

/** The backup has to read a file whose data may be missing from the snapshot. */
export class OmittedFileNeeded extends Error {}

/**
 * Returns a ctime: snapshots may omit large files that have not changed since then. Undefined if
 * full snapshots are needed.
 */
export async function omissionCutoff(
  claims: readonly PersistentVolumeClaim[],
  earlier: PreviousBackup | undefined,
): Promise<number | undefined> {
  if (!earlier || !(earlier.createdMs > 0)) return undefined;
  for (const claim of claims.filter((pvc) => !isBlock(pvc))) {
    const volume = { namespace: namespaceOf(claim), claim: nameOf(claim) };
    if (claimProvisionerOf(claim) !== LOCAL_PROVISIONER) return undefined;
    if (!(await hasSegments(earlier, volume))) return undefined;
  }
  return reliableCtimeBefore(earlier.createdMs);
}

/** `attempt` must leave nothing behind when it throws. */
export async function withFullSnapshotsIfNeeded<T>(
  attempt: (options: { readonly mayOmit: boolean }) => Promise<T>,
): Promise<T> {
  try {
    return await attempt({ mayOmit: true });
  } catch (error) {
    if (!(error instanceof OmittedFileNeeded)) throw error;
    return await attempt({ mayOmit: false });
  }
}
