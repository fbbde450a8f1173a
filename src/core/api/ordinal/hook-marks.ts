// The annotations in which a pod records the progress of its hooks (OS-307 … OS-309).
import type { Pod } from '../generated/types.ts';
import type { AnySet } from './any-set.ts';
import { desiredOrdinals } from './members.ts';
import { ordinalOf } from './pod-identity.ts';

/**
 * The annotation on a pod whose `leave` hook has started. The hook is retried until it succeeds or
 * is cancelled.
 */
export const LEAVING_ANNOTATION = 'apps.ordinal.dev/leaving';

/** On a leaving pod: when the hook failed, and what it reported. */
export const LEAVE_FAILED = 'apps.ordinal.dev/leave-failed';

/** Set by the user on a leaving pod, to keep the member and its data (OS-308). */
export const CANCEL_LEAVE = 'apps.ordinal.dev/cancel-leave';

/** The annotation on a pod that identifies its last successful hook call. */
export const HOOK_DONE = 'apps.ordinal.dev/hook-done';

/** On a pod: the time of the last successful call. */
export const HOOK_DONE_AT = 'apps.ordinal.dev/hook-done-at';

export function isLeaving(set: AnySet, { metadata }: Pod): boolean {
  return set.kind === 'OrdinalSet' && metadata.annotations?.[LEAVING_ANNOTATION] !== undefined;
}

/** True if the member's `leave` hook has succeeded, so that only its pod and PVCs remain. */
export const hasLeft = ({ metadata }: Pod) => metadata.annotations?.[HOOK_DONE] === 'leave';

/**
 * True if the set has a `leave` hook that has not yet succeeded in this pod. Until then, the
 * member's data may exist nowhere else.
 */
export const hasYetToLeave = ({ spec }: AnySet, pod: Pod) =>
  spec?.hooks?.leave !== undefined && !hasLeft(pod);

/**
 * True if the user has cancelled the leave. A cancellation counts only while the spec includes the
 * member and the hook has not succeeded.
 */
export function isLeaveCancelled(set: AnySet, pod: Pod): boolean {
  const isAsked = pod.metadata.annotations?.[CANCEL_LEAVE] === 'true';
  return (
    isAsked && isLeaving(set, pod) && !hasLeft(pod) && desiredOrdinals(set).isMember(ordinalOf(pod))
  );
}
