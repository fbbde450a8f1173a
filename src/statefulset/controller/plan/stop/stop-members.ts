// Deletes the pods of a stopped set (OS-208). Neither the quorum nor the health of a member delays
// that.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import { isOrdered } from '../../../../core/api/ordinal/any-set.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { isLeaderPod } from '../../../../core/workload/plan/leader-pod.ts';
import { terminationLeftMs } from '../membership/removal-order.ts';
import type { MemberTask, PlanContribution, Snapshot, Wait } from '../snapshot.ts';
import { podWait, podWaitKey, waitTargetOf } from '../waits/waits.ts';

export function planStop(snapshot: Snapshot): PlanContribution {
  const { pods, nowMs } = snapshot;
  const leftMs = (pod: Pod) => terminationLeftMs(snapshot, pod);
  const descending = pods
    .filter((pod) => !isTerminating(pod) || leftMs(pod) > 0)
    .toSorted((a, b) => ordinalOf(b) - ordinalOf(a));
  const now = new Set(deletedNow(snapshot, descending));
  const [first] = now;
  const later = descending.filter((pod) => !now.has(pod) && !isTerminating(pod));
  const lostInMs = descending.map(leftMs).filter((ms) => ms > 0);
  const tasks = [...now].filter((pod) => !isTerminating(pod)).map(deletion);
  return {
    stages: [{ step: 'condemned', order: 'slow-start', tasks }],
    waits: [
      ...pods.filter(isTerminating).flatMap((pod) => podWait(snapshot, pod) ?? []),
      ...(first ? later.map((pod) => waitFor(first, pod)) : []),
    ],
    dueAtMs: lostInMs.length > 0 ? nowMs + Math.min(...lostInMs) : undefined,
  };
}

/**
 * A leader that outlives its replicas may acknowledge writes that only it has, and a replica that
 * outlives the leader may take over alone. So they all stop in one step, beginning with the leader.
 */
function deletedNow({ set }: Snapshot, descending: readonly Pod[]): readonly Pod[] {
  if (!set.spec?.leader) return isOrdered(set) ? descending.slice(0, 1) : descending;
  const leads = (pod: Pod) => isLeaderPod(set, pod);
  return [...descending.filter(leads), ...descending.filter((pod) => !leads(pod))];
}

const deletion = (pod: Pod): MemberTask => ({
  ordinal: ordinalOf(pod),
  actions: [{ type: 'delete-pod', name: nameOf(pod), uid: uidOf(pod), why: 'condemned' }],
});

const waitFor = (first: Pod, pod: Pod): Wait => ({
  object: podWaitKey(nameOf(pod)),
  gate: 'StopOrder',
  waitsFor: waitTargetOf('StopOrder', podWaitKey(nameOf(first))),
  sinceMs: undefined,
});
