// Builds the waits of a plan. Settled members get none, and pods with the same cause share one
// wait, so that planning a large set stays cheap. A wait has three parts: the object that waits,
// the gate, which is the rule that delays it, and the blocker, which is what has to change.
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { secondsToMs } from '../../../../core/api/meta/duration.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import {
  isAvailable,
  isRunningReady,
  isTerminal,
} from '../../../../core/workload/plan/pod-state.ts';
import type { Member } from '../member.ts';
import type { Snapshot, MemberTask, Wait, WaitTarget } from '../snapshot.ts';
import { GATES, type GateName } from './gates.ts';

/** The cause of a wait, without the waiting object. */
export type Blocker = Pick<Wait, 'waitsFor' | 'sinceMs' | 'opensAtMs'>;

/** A gate, and what has to change for it to open. */
export interface WaitCause {
  readonly gate: GateName;
  readonly blocker: Blocker;
}

export const podWaitKey = (name: string) => `Pod/${name}`;
export const claimWaitKey = (name: string) => `PersistentVolumeClaim/${name}`;
export const setWaitKey = ({ set }: Snapshot) => `${set.kind}/${nameOf(set)}`;

/**
 * Returns the field of `object` that the gate waits for, and the value that opens the gate.
 * `wanted` replaces the gate's default value with a more specific one.
 */
export function waitTargetOf(gate: GateName, object: string, wanted?: string): WaitTarget {
  const { field, wanted: usual } = GATES[gate];
  return { object, field, wanted: wanted ?? usual };
}

/** Builds a wait in which `object` waits for its own state to change. */
export function waitForSelf(gate: GateName, object: string, sinceMs?: number): Wait {
  return { object, gate, waitsFor: waitTargetOf(gate, object), sinceMs };
}

/**
 * Returns the wait caused by the pod's own state, according to the first of SS-306 and SS-310 …
 * SS-312 that applies.
 */
export function podWait({ set, nowMs }: Snapshot, pod: Pod): Wait | undefined {
  const minReadySeconds = set.spec?.minReadySeconds ?? 0;
  const settled =
    !isTerminating(pod) && isRunningReady(pod) && isAvailable(pod, { minReadySeconds, nowMs });
  if (settled) return undefined;
  const object = podWaitKey(nameOf(pod));
  if (isTerminating(pod)) return waitForSelf('PodTerminating', object, deletedMs(pod));
  if (isTerminal(pod)) return waitForSelf('PodTerminal', object);
  const ready = pod.status?.conditions?.find(({ type }) => type === 'Ready');
  const sinceMs = parseTime(ready?.lastTransitionTime);
  if (!isRunningReady(pod)) {
    const gate = ready?.status === 'True' ? 'PodNotRunning' : 'PodNotReady';
    return waitForSelf(gate, object, sinceMs ?? parseTime(pod.metadata.creationTimestamp));
  }
  const wait = waitForSelf('PodNotAvailable', object, sinceMs);
  return sinceMs === undefined ? wait : { ...wait, opensAtMs: sinceMs + minReadySeconds * 1000 };
}

const HEALTH: ReadonlySet<GateName> = new Set([
  'PodTerminating',
  'PodNotRunning',
  'PodNotReady',
  'PodNotAvailable',
]);

/** Whether the wait is only for a pod to become healthy. */
export const isHealthWait = ({ gate }: Wait) => HEALTH.has(gate);

/** The gate for each `HookCall.mark`. */
const HOOK_GATES: Readonly<Record<string, GateName>> = {
  leave: 'MemberLeaves',
  stay: 'LeaveUnfinished',
  verify: 'MemberVerifies',
  'hand-over for a drain': 'LeaderCordoned',
};

/** Members whose hook has to succeed. */
export function hookWaits(tasks: readonly MemberTask[]): Wait[] {
  return tasks
    .flatMap(({ actions }) => actions)
    .flatMap((action) => {
      if (action.type !== 'run-hook') return [];
      const { pod, call } = action;
      const object = podWaitKey(nameOf(pod));
      if (call.refusal === undefined)
        return [waitForSelf(HOOK_GATES[call.mark] ?? 'LeaderHandsOver', object)];
      const ordinals = { first: ordinalOf(pod), last: ordinalOf(pod) };
      return [{ ...waitForSelf('HookRefused', object), ordinals }];
    });
}

/** When the deletion was asked for: the timestamp is the end of the grace period. */
function deletedMs({ metadata }: Pod): number | undefined {
  const endMs = parseTime(metadata.deletionTimestamp);
  return endMs && endMs - secondsToMs(metadata.deletionGracePeriodSeconds ?? 0);
}

/** The blocker that other members report while this member's pod is not settled. */
export function memberBlocker(member: Member, own: Wait | undefined): Blocker {
  if (own && member.pod) return own;
  const waitsFor = waitTargetOf('EarlierSlot', podWaitKey(member.podName));
  return { waitsFor, sinceMs: own?.sinceMs };
}

/** The blocker that other members report while an update waits for this member. */
export const updateBlocker = (snapshot: Snapshot, member: Member): Blocker =>
  memberBlocker(member, member.pod && podWait(snapshot, member.pod));

/**
 * A list of members. The indexes in `without` are skipped, so their neighbours count as adjacent.
 */
export interface MemberRange {
  readonly members: readonly Member[];
  readonly without?: ReadonlySet<number>;
}

/**
 * Builds one wait for each run of consecutive blocked members. `blocked` has their indexes in
 * ascending order.
 */
export function waitsOfBlockedRanges(
  row: MemberRange,
  blocked: readonly number[],
  { gate, blocker }: WaitCause,
): Wait[] {
  const { waitsFor, sinceMs, opensAtMs } = blocker;
  const opens = opensAtMs === undefined ? {} : { opensAtMs };
  const waits: Wait[] = [];
  let start: number | undefined;
  for (let at = 0; at < blocked.length; at++) {
    const index = blocked[at] as number;
    const next = blocked[at + 1];
    start ??= index;
    if (next !== undefined && (next === index + 1 || areTogether(row, index, next))) continue;
    const first = row.members[start] as Member;
    const last = row.members[index] as Member;
    const ordinals = { first: first.ordinal, last: last.ordinal };
    waits.push({ object: podWaitKey(first.podName), ordinals, gate, waitsFor, sinceMs, ...opens });
    start = undefined;
  }
  return waits;
}

function areTogether({ without }: MemberRange, index: number, next: number): boolean {
  let between = index + 1;
  while (between < next && without?.has(between)) between++;
  return between === next;
}

/** The wait of a member whose pod cannot be created because of one of its PVCs. */
export function claimWait(
  member: Member,
  gate: 'ClaimStale' | 'ClaimTerminating',
  claim: string,
): Wait {
  const waitsFor = waitTargetOf(gate, claimWaitKey(claim));
  return { object: podWaitKey(member.podName), gate, waitsFor, sinceMs: undefined };
}

/**
 * Returns a wait for each of a pod's unbound PVCs. These waits are informational and block nothing.
 */
export function waitsForUnboundClaims(claims: readonly PersistentVolumeClaim[]): Wait[] {
  const unbound = claims.filter(({ status }) => status?.phase !== 'Bound');
  return unbound.map(({ metadata }) => {
    const sinceMs = parseTime(metadata.creationTimestamp);
    return waitForSelf('ClaimUnbound', claimWaitKey(metadata.name ?? ''), sinceMs);
  });
}
