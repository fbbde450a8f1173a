// Measures how long a stopped member has waited for the copy of its migration to begin (OS-422).
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { secondsToMs } from '../../../../core/api/meta/duration.ts';
import { progressDeadlineSeconds, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { formatTime, isFutureTime, parseTime } from '../../../../core/base/pure/time.ts';

/** On the new PVC: since when the stopped member has waited for the copy to begin. */
const WAITING_SINCE = 'apps.ordinal.dev/waiting-since';

const sinceMsOf = ({ metadata }: PersistentVolumeClaim) =>
  parseTime(metadata.annotations?.[WAITING_SINCE]);

/** The PVC with the start of the wait. It is the same object if it has that already. */
export function withWaitBegun(next: PersistentVolumeClaim, nowMs: number): PersistentVolumeClaim {
  const sinceMs = sinceMsOf(next);
  if (sinceMs !== undefined && !isFutureTime(sinceMs, nowMs)) return next;
  const annotations = { ...next.metadata.annotations, [WAITING_SINCE]: formatTime(nowMs) };
  return { ...next, metadata: { ...next.metadata, annotations } };
}

/** If the helper pod is lost during the copy, its successor gets a deadline of its own. */
export function withWaitEnded(next: PersistentVolumeClaim): PersistentVolumeClaim {
  const { [WAITING_SINCE]: since, ...annotations } = next.metadata.annotations ?? {};
  return since === undefined ? next : { ...next, metadata: { ...next.metadata, annotations } };
}

export const isOverdue = (set: AnySet, next: PersistentVolumeClaim, nowMs: number) =>
  (sinceMsOf(next) ?? nowMs) + secondsToMs(progressDeadlineSeconds(set)) <= nowMs;
