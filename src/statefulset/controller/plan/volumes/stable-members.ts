// Decides whether a member has worked for long enough that other copies of data may safely be
// deleted (OS-406, OS-413).
import { MIN_READY_MS, readyLongEnoughAtMs } from '../../../../core/workload/plan/working-pods.ts';
import type { Member } from '../member.ts';
import type { Snapshot } from '../snapshot.ts';

function stableFromMs({ set }: Snapshot, { pod, isDeleting }: Partial<Member>): number {
  const minReadyMs = Math.max(MIN_READY_MS, (set.spec?.minReadySeconds ?? 0) * 1000);
  return pod && !isDeleting ? readyLongEnoughAtMs(pod, minReadyMs) : Infinity;
}

export const isStable = (snapshot: Snapshot, member: Partial<Member>) =>
  stableFromMs(snapshot, member) <= snapshot.nowMs;

/**
 * When the next member will have worked for long enough. The set needs a timer for that, because no
 * event reports it.
 */
export function nextStableMs(snapshot: Snapshot, members: readonly Member[]): number | undefined {
  const nextMs = members
    .map((member) => stableFromMs(snapshot, member))
    .reduce((next, atMs) => (atMs > snapshot.nowMs ? Math.min(next, atMs) : next), Infinity);
  return nextMs === Infinity ? undefined : nextMs;
}
