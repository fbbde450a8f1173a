// VolumeSnapshots, the newest first.
import type { VolumeSnapshot } from '../../../core/api/snapshot/snapshot-resources.ts';
import { OMIT_UNCHANGED_SINCE } from '../../../core/api/storage/volume-disk.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import { amountOf } from '../cluster/usage-history.ts';
import { refOf } from '../cluster/workloads.ts';
import type { SnapshotRow } from '../protocol.ts';

/** Why a snapshot cannot be restored now. */
export function snapshotProblem({ metadata, status }: VolumeSnapshot): string | undefined {
  if (metadata.deletionTimestamp) return 'being deleted';
  if (metadata.annotations?.[OMIT_UNCHANGED_SINCE] !== undefined)
    return 'an incomplete copy that belongs to a backup';
  if (status?.readyToUse === true) return undefined;
  return status?.error?.message ? `not ready: ${status.error.message}` : 'not ready';
}

export function snapshotRows(snapshots: readonly VolumeSnapshot[]): SnapshotRow[] {
  return snapshots
    .map((snapshot) => ({
      ...refOf(snapshot),
      claim: snapshot.spec.source.persistentVolumeClaimName,
      createdMs: parseTime(snapshot.status?.creationTime ?? snapshot.metadata.creationTimestamp),
      sizeBytes: amountOf(snapshot.status?.restoreSize),
      problem: snapshotProblem(snapshot),
    }))
    .toSorted((left, right) => (right.createdMs ?? 0) - (left.createdMs ?? 0));
}
