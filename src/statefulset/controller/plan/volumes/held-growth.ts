// Finds expanded volumes whose file system can only grow when the pod is recreated. Such a member's
// pod is replaced as in an update (OS-410).
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { claimNames } from '../../../../core/api/ordinal/members.ts';
import { LOCAL_PROVISIONER } from '../../../../core/api/storage/volume-disk.ts';
import { isFutureTime, parseTime } from '../../../../core/base/pure/time.ts';
import type { Snapshot } from '../snapshot.ts';

const PROVISIONER = 'volume.kubernetes.io/storage-provisioner';
/**
 * How long to wait before restarting a pod whose volume is not from our provisioner. Third-party
 * kubelets also report `FileSystemResizePending` before an online expansion, which takes a while.
 */
const OTHERS_MS = 120_000;

/**
 * The time from which the PVC's expansion counts as needing a pod restart. Undefined if the pod was
 * recreated after the PVC got the condition FileSystemResizePending.
 */
function restartMs(claim: PersistentVolumeClaim, pod: Pod, nowMs: number): number | undefined {
  const held = findCondition(claim.status?.conditions, 'FileSystemResizePending');
  const heldMs = parseTime(held?.lastTransitionTime);
  const startMs = parseTime(pod.metadata.creationTimestamp);
  if (heldMs === undefined || startMs === undefined) return undefined;
  // A timestamp that lies in the future was written before the clock was set back, so it is older
  // than any timestamp in the past.
  const isHeldOld = isFutureTime(heldMs, nowMs);
  const isPodOld = isFutureTime(startMs, nowMs);
  if (isHeldOld === isPodOld ? startMs > heldMs : isHeldOld) return undefined;
  if (isHeldOld) return nowMs;
  const isOurs = claim.metadata.annotations?.[PROVISIONER] === LOCAL_PROVISIONER;
  return isOurs ? heldMs : heldMs + OTHERS_MS;
}

function restartsOf(snapshot: Snapshot, pod: Pod, ordinal: number): number[] {
  const { set, heldGrowth = [], nowMs } = snapshot;
  if (heldGrowth.length === 0 || set.kind !== 'OrdinalSet') return [];
  const names = claimNames(set, ordinal);
  return heldGrowth
    .filter((claim) => names.includes(nameOf(claim)))
    .map((claim) => restartMs(claim, pod, nowMs))
    .filter((ms) => ms !== undefined);
}

/** True for a member that has to be restarted, so that one of its volumes can grow. */
export function awaitsRestart(snapshot: Snapshot, pod: Pod, ordinal: number): boolean {
  return restartsOf(snapshot, pod, ordinal).some((ms) => ms <= snapshot.nowMs);
}

/** The next time at which the member will count as needing a restart, if any. */
export function nextRestartMs(snapshot: Snapshot, pod: Pod, ordinal: number): number | undefined {
  const later = restartsOf(snapshot, pod, ordinal).filter((ms) => ms > snapshot.nowMs);
  return later.length > 0 ? Math.min(...later) : undefined;
}
