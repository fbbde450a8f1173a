// Decides whether an application works, meaning that its pods are ready and stay ready without a
// restart. Being ready once is not enough, because a container without a probe counts as ready
// whenever it runs, even just before a crash.
import type { Pod } from '../../api/generated/types.ts';
import { isTerminating, uidOf } from '../../api/meta/object.ts';
import { parseTime } from '../../base/pure/time.ts';
import { isRunningReady, readySinceMs } from './pod-state.ts';

/**
 * How long pods must stay ready to count as working. A server that rejects its data files fails
 * within seconds, and this period also covers three probes at the default interval.
 */
export const MIN_READY_MS = 30_000;
/**
 * After this many restarts, a pod counts as crashing. With the kubelet's back-off, they take about
 * half a minute.
 */
const RESTARTS_MAX = 3;

export const isUp = (pod: Pod) => isRunningReady(pod) && !isTerminating(pod);

export const containerStatusesOf = ({ status }: Pod) => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
];

const restartsOf = (pod: Pod) =>
  containerStatusesOf(pod).reduce((sum, { restartCount }) => sum + restartCount, 0);

/**
 * When the pod will have been ready for long enough, judged from its status alone. Container start
 * times count too, because a quick restart may leave the condition `Ready` unchanged.
 */
export function readyLongEnoughAtMs(pod: Pod, minReadyMs = MIN_READY_MS): number {
  if (!isUp(pod)) return Infinity;
  const starts = containerStatusesOf(pod).flatMap(
    ({ state }) => parseTime(state?.running?.startedAt) ?? [],
  );
  return Math.max(readySinceMs(pod) ?? Infinity, ...starts) + minReadyMs;
}

/** The state that a command accumulates while it polls the pods, timed by its own clock. */
export interface StabilityState {
  /**
   * `ready` becomes `works` once the pods have stayed ready for long enough. `crashing` means that
   * further waiting is pointless.
   */
  readonly state: 'starting' | 'crashing' | 'ready' | 'works';
  readonly sinceMs: number;
  /**
   * A fingerprint of the pods. It changes if a pod was replaced, restarted or unready, even between
   * two observations.
   */
  readonly mark: string;
  /**
   * The restart counts by pod UID from the last time that any pod was still starting. These
   * restarts do not count as crashes, because a client may crash until its server is ready.
   */
  readonly excusedRestarts: ReadonlyMap<string, number>;
}

export interface PodsObservation {
  readonly pods: readonly Pod[];
  /** False while something else is missing, such as a further pod or a leader. */
  readonly isComplete: boolean;
  readonly nowMs: number;
  readonly minReadyMs?: number | undefined;
}

export function nextStabilityState(
  before: StabilityState | undefined,
  look: PodsObservation,
): StabilityState {
  const { pods, nowMs, minReadyMs = MIN_READY_MS } = look;
  const down = pods.filter((pod) => !isUp(pod));
  const excusedRestarts =
    before && down.every((pod) => restartsOf(pod) > 0)
      ? before.excusedRestarts
      : new Map(pods.map((pod) => [uidOf(pod), restartsOf(pod)]));
  if (down.length > 0 || !look.isComplete) {
    const crashes = (pod: Pod) =>
      restartsOf(pod) - (excusedRestarts.get(uidOf(pod)) ?? 0) >= RESTARTS_MAX &&
      !isRunningAgain(pod);
    const state = down.length > 0 && down.every(crashes) ? 'crashing' : 'starting';
    return { state, sinceMs: nowMs, mark: '', excusedRestarts };
  }
  const marks = pods.map((pod) => `${uidOf(pod)} ${restartsOf(pod)} ${readySinceMs(pod)}`);
  const mark = JSON.stringify(marks.toSorted());
  const sinceMs = before?.mark === mark ? before.sinceMs : nowMs;
  return {
    state: nowMs - sinceMs >= minReadyMs ? 'works' : 'ready',
    sinceMs,
    mark,
    excusedRestarts,
  };
}

const isRunningAgain = ({ status }: Pod) =>
  !!status?.containerStatuses?.every(({ state }) => state?.running);
