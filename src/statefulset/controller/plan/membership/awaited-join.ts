// An offline member keeps its vote, and a new member gets one only by joining, which needs a
// quorum. A member that this quorum needs therefore stays until the join has succeeded (OS-340).
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { isLeaving } from '../../../../core/api/ordinal/hook-marks.ts';
import { desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import { listedOrdinals } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { brokenFromMs, cannotRun } from '../../../../core/workload/plan/pod-health.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import type { Member } from '../member.ts';
import type { Snapshot, Wait } from '../snapshot.ts';
import { podWaitKey, waitTargetOf } from '../waits/waits.ts';
import { joinedMembers } from './join.ts';

/** The wait of a condemned pod without which a new member could never join. */
export function joinFirstWait(
  snapshot: Snapshot,
  members: readonly Member[],
  pod: Pod,
): Wait | undefined {
  const { set, nowMs } = snapshot;
  if (!set.spec?.hooks?.leave || isLeaving(set, pod)) return undefined;
  // A container that has only just crashed may vote again in a moment.
  if (!isRunningReady(pod) && cannotRun(pod) && brokenFromMs(pod, nowMs) <= nowMs) return undefined;
  const joined = listedOrdinals(joinedMembers(snapshot, members));
  const newcomer = members.find(({ ordinal }) => !joined.has(ordinal));
  if (!newcomer || !joined.has(ordinalOf(pod))) return undefined;
  // Readiness does not count here, because every member is unready while a quorum is interrupted.
  const voters = [...joined].filter(desiredOrdinals(set).isMember).length;
  const online = members.filter(({ ordinal }) => joined.has(ordinal)).length;
  if (online === voters || online > voters / 2) return undefined;
  const waitsFor = waitTargetOf('JoinFirst', podWaitKey(newcomer.podName));
  return { object: podWaitKey(nameOf(pod)), gate: 'JoinFirst', waitsFor, sinceMs: undefined };
}
