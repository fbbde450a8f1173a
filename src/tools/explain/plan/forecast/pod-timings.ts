// How long the pods of a set take to start and to stop, from how long they have taken so far.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { secondsToMs } from '../../../../core/api/meta/duration.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { readySinceMs } from '../../../../core/workload/plan/pod-state.ts';
import { eventTime, type ClusterFacts } from '../facts.ts';

export interface PodTimings {
  /** Undefined if no pod was ever ready. */
  readonly startMs: number | undefined;
  readonly stopMs: number;
  /** If false, no stop was observed and `stopMs` is the upper limit. */
  readonly hasStopped: boolean;
}

/**
 * Estimates how long the pods take to start and to stop. Pods that became unready after their start
 * are skipped, because their Ready time does not measure startup.
 */
export function timingsOf(
  pods: readonly Pod[],
  graceSeconds: number,
  facts: ClusterFacts,
): PodTimings {
  const starts = pods.filter(isSinceItsStart(facts)).flatMap((pod) => {
    const createdMs = parseTime(pod.metadata.creationTimestamp);
    const readyMs = readySinceMs(pod);
    return createdMs === undefined || readyMs === undefined ? [] : [readyMs - createdMs];
  });
  const stops = pods.flatMap((pod) => stopBefore(pod, facts) ?? []);
  return {
    startMs: median(starts),
    stopMs: median(stops) ?? secondsToMs(graceSeconds),
    hasStopped: stops.length > 0,
  };
}

/**
 * Whether the pod's Ready time may still date from its start. False if a container has restarted or
 * the node was down, although other pods may have been unready in between too.
 */
const isSinceItsStart =
  ({ nodes = [] }: ClusterFacts) =>
  ({ metadata, spec, status }: Pod) => {
    const node = nodes.find((candidate) => nameOf(candidate) === spec?.nodeName);
    const backMs = parseTime(findCondition(node?.status?.conditions, 'Ready')?.lastTransitionTime);
    const hasRestarted = status?.containerStatuses?.some(({ restartCount }) => restartCount > 0);
    return !hasRestarted && (backMs ?? 0) <= (parseTime(metadata.creationTimestamp) ?? 0);
  };

/** The time from the `Killing` event of the pod's predecessor to the pod's creation. */
function stopBefore(pod: Pod, { events = [] }: ClusterFacts): number | undefined {
  const createdMs = parseTime(pod.metadata.creationTimestamp);
  const killed = events
    .filter(({ reason, involvedObject: { kind, name, uid } }) => {
      return (
        reason === 'Killing' && kind === 'Pod' && name === nameOf(pod) && uid !== pod.metadata.uid
      );
    })
    .map((event) => parseTime(eventTime(event)))
    .filter((ms) => ms !== undefined && createdMs !== undefined && ms <= createdMs);
  const lastMs = killed.reduce<number>((last, ms) => Math.max(last, ms ?? 0), 0);
  return createdMs === undefined || lastMs === 0 ? undefined : createdMs - lastMs;
}

/** The lower median, because unusually long times have other causes. */
function median(values: readonly number[]): number | undefined {
  return values.toSorted((left, right) => left - right)[Math.floor((values.length - 1) / 2)];
}
