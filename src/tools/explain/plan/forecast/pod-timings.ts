// How long the pods of a set take to start and to stop, from how long they have taken so far.
import type { Event, Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { secondsToMs } from '../../../../core/api/meta/duration.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { readySinceMs } from '../../../../core/workload/plan/pod-state.ts';
import { eventsAbout, eventTime, findNamed, type ClusterFacts } from '../facts.ts';

/** What a stop may take beyond its grace period, until the next pod is created. */
const RECREATION_MS = 5000;
/** Events are kept for an hour, so all of them are known for a revision that is younger. */
const KNOWN_EVENTS_MS = 55 * 60_000;

const SCHEDULING_MS_MAX = 60_000;
/** Times in the API are whole seconds, and the kubelet reports a status a little late. */
const REPORT_MS = 5000;
/** The kubelet reports only about this many failures of a probe in quick succession. */
const FAILURES_REPORTED = 20;

export interface PodTimings {
  /** Undefined if no pod shows how long it took. */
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
    if (createdMs === undefined || readyMs === undefined) return [];
    // A long wait for a node has another cause, which the next pod need not meet.
    const scheduledMs = parseTime(
      findCondition(pod.status?.conditions, 'PodScheduled')?.lastTransitionTime,
    );
    const fromMs =
      scheduledMs && scheduledMs - createdMs > SCHEDULING_MS_MAX ? scheduledMs : createdMs;
    return isFirstReadiness(pod, readyMs, facts) ? readyMs - fromMs : [];
  });
  const stops = pods
    .flatMap((pod) => stopBefore(pod, facts) ?? [])
    .filter((ms) => ms <= secondsToMs(graceSeconds) + RECREATION_MS);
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
  ({ nodes }: ClusterFacts) =>
  ({ metadata, spec, status }: Pod) => {
    const node = findNamed(nodes, spec?.nodeName ?? '');
    const backMs = parseTime(findCondition(node?.status?.conditions, 'Ready')?.lastTransitionTime);
    const hasRestarted = status?.containerStatuses?.some(({ restartCount }) => restartCount > 0);
    return !hasRestarted && (backMs ?? 0) <= (parseTime(metadata.creationTimestamp) ?? 0);
  };

/**
 * A pod that has failed a probe at any later time is ready only since then. So the time counts if
 * the first probes explain it, or if events show that they failed all along.
 */
function isFirstReadiness(pod: Pod, readyMs: number, { events }: ClusterFacts): boolean {
  const starts = (pod.status?.containerStatuses ?? []).map(
    ({ state }) => parseTime(state?.running?.startedAt) ?? readyMs,
  );
  const startedMs = Math.min(readyMs, Math.max(...starts, starts.length > 0 ? 0 : readyMs));
  const probes = (pod.spec?.containers ?? []).flatMap((one) =>
    [one.startupProbe ?? [], one.readinessProbe ?? []].flat(),
  );
  const periodMs = secondsToMs(
    Math.max(1, ...probes.map(({ periodSeconds = 10 }) => periodSeconds)),
  );
  const delayMs = secondsToMs(
    Math.max(0, ...probes.map(({ initialDelaySeconds = 0 }) => initialDelaySeconds)),
  );
  const firstProbesMs = startedMs + delayMs + 2 * periodMs + REPORT_MS;
  if (readyMs <= firstProbesMs) return true;
  const failures = eventsAbout(events, `Pod/${nameOf(pod)}`).filter(
    ({ reason, involvedObject: { uid } }) => reason === 'Unhealthy' && uid === pod.metadata.uid,
  );
  const count = failures.reduce((sum, event) => sum + (event.series?.count ?? event.count ?? 1), 0);
  const expected = Math.min((readyMs - startedMs - delayMs) / periodMs / 2, FAILURES_REPORTED);
  const isEarly = (event: Event) =>
    (parseTime(event.firstTimestamp) ?? timeOf(event)) <= firstProbesMs;
  return failures.some(isEarly) && count >= expected;
}

/**
 * The time from the `Killing` event of the pod's predecessor to the pod's creation. Undefined if
 * the member may have been scaled away in between.
 */
function stopBefore(pod: Pod, facts: ClusterFacts): number | undefined {
  const { events = [] } = facts;
  const createdMs = parseTime(pod.metadata.creationTimestamp) ?? 0;
  const ofPredecessors = eventsAbout(events, `Pod/${nameOf(pod)}`).filter(
    ({ involvedObject: { uid } }) => uid !== pod.metadata.uid,
  );
  const killedMs = lastTimeOf(
    ofPredecessors.filter((event) => event.reason === 'Killing' && timeOf(event) <= createdMs),
  );
  if (killedMs === 0) return undefined;
  const isBySet = events.some(
    (event) =>
      event.reason === 'SuccessfulDelete' &&
      event.message?.split(' ').includes(nameOf(pod)) === true &&
      timeOf(event) >= killedMs - RECREATION_MS,
  );
  if (!isBySet) return createdMs - killedMs;
  // A set deletes a pod for an update or for a scale-down. It was an update only if the pod's
  // revision appeared while the predecessor ran.
  const revision = findNamed(facts.revisions, revisionOf(pod));
  const revisedMs = parseTime(revision?.metadata.creationTimestamp) ?? 0;
  const bornMs = lastTimeOf(ofPredecessors.filter(({ reason }) => reason === 'Scheduled'));
  const isUpdate =
    bornMs < revisedMs && revisedMs <= killedMs && facts.nowMs - revisedMs < KNOWN_EVENTS_MS;
  return isUpdate ? createdMs - killedMs : undefined;
}

const timeOf = (event: Event) => parseTime(eventTime(event)) ?? 0;

const lastTimeOf = (events: readonly Event[]) =>
  events.reduce((last, event) => Math.max(last, timeOf(event)), 0);

/** The lower median, because unusually long times have other causes. */
function median(values: readonly number[]): number | undefined {
  return values.toSorted((left, right) => left - right)[Math.floor((values.length - 1) / 2)];
}
