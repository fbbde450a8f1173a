// Waits until an application is ready, or until it is certain that it will not be.
import type { Pod } from '../../../core/api/generated/types.ts';
import { uidOf } from '../../../core/api/meta/object.ts';
import { events } from '../../../core/api/resources.ts';
import { sleep, monotonicMs, systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import { isUp } from '../../../core/workload/plan/working-pods.ts';
import type { CheckOptions } from '../check-options.ts';
import { runAfterRestart } from '../cluster/after-restart.ts';
import {
  allMembers,
  declaredStartMs,
  fingerprintOf,
  isStuck,
  missingImages,
  podWaits,
  whatIsNotReady,
  type ApplicationState,
} from '../plan/application-state.ts';
import type { Application } from './application.ts';
import { waitReporter } from './wait-reporter.ts';

const POLL_MS = 100;
const POLL_MS_MAX = 500;
/** The longest grace period that is waited for. */
export const GRACE_MS_MAX = 300_000;
/**
 * How long to keep waiting while all starting pods fail repeatedly, unless `--timeout` is given.
 */
const STUCK_MS_MAX = 20_000;
/** A registry gets this long to answer a second pull. */
const PULL_RETRY_MS = 15_000;
/** The limit of a wait in which members keep being replaced, or an image is being pulled. */
const WAIT_MS_MAX = 1_800_000;

export interface ReadyWait {
  /** The limit, counted from the last time that another pod became ready. */
  readonly timeoutMs: number;
  /** How long it must stay ready. A container without a probe is ready before it can fail. */
  readonly settleMs: number;
  /**
   * For a first start, the limit is extended by the time that the pods' probes allow, and stuck
   * pods end the wait early even with `--timeout`.
   */
  readonly isFirstStart?: boolean;
  /**
   * Returns what is not ready yet. By default, that is the result of `whatIsNotReady`, and an
   * application without members is not ready either.
   */
  readonly waitsOf?: (state: ApplicationState) => string[];
  /** `--after-restart` does not run in this wait. */
  readonly isBeforeSetup?: boolean;
  /** The name of the waiting scenario. */
  readonly scenario?: string;
}

/** Each poll lists several kinds, so a wait in which nothing changes polls less often. */
export const pollDelayMs = (waitedMs: number): number =>
  Math.min(Math.max(waitedMs / 8, POLL_MS), POLL_MS_MAX);

export function readinessWaits(state: ApplicationState): string[] {
  const waits = whatIsNotReady(state);
  return waits.length > 0 || allMembers(state).length > 0
    ? waits
    : ['there are no pods that a controller has created'];
}

/** Returns a function that throws when pods have been unable to pull an image for too long. */
export function imagePullWatchdog(): (pods: readonly Pod[]) => void {
  let sinceMs: number | undefined;
  return (pods) => {
    const problems = missingImages(pods);
    const nowMs = monotonicMs(systemClock);
    sinceMs = problems.length > 0 ? (sinceMs ?? nowMs) : undefined;
    if (sinceMs === undefined || nowMs - sinceMs < PULL_RETRY_MS) return;
    throw imageError(problems);
  };
}

function imageError(problems: readonly string[]): OrdinalError {
  const action =
    'load it with `ordinal image load`, or run the programs of this machine with --images host';
  return new OrdinalError('ORD_CHECK_IMAGE', problems.join('\n'), { action });
}

/** Returns what is not ready when the time is up, or nothing. Throws if an image is missing. */
export async function untilReady(
  application: Application,
  wait: ReadyWait,
  options: CheckOptions,
): Promise<string[]> {
  const startMs = monotonicMs(systemClock);
  const seenReady = new Set<string>();
  const guardImages = imagePullWatchdog();
  let progressMs = startMs;
  let activeMs = startMs;
  let steadySinceMs = startMs;
  let changedMs = startMs;
  let lastWaits = '';
  let fingerprint = '';
  const isOwnCluster = application.cluster.namespace !== undefined;
  const report = waitReporter(options, wait.scenario);
  for (;;) {
    options.signal.throwIfAborted();
    const state = await application.read();
    guardImages(state.pods);
    const waits = [
      ...(wait.waitsOf ?? readinessWaits)(state),
      ...(wait.isBeforeSetup ? [] : await runAfterRestart(application, state, options)),
    ];
    const nowMs = monotonicMs(systemClock);
    const current = `${waits.length}:${fingerprintOf(state)}`;
    if (current !== fingerprint) {
      steadySinceMs = nowMs;
      fingerprint = current;
    }
    if (waits.length === 0 && nowMs - steadySinceMs >= wait.settleMs) return [];

    if (waits.length > 0) report(() => [...waits, ...podWaits(state.pods)].join('; '));
    const seenBefore = seenReady.size;
    for (const pod of state.pods.filter(isUp)) seenReady.add(uidOf(pod));
    const isMoving = seenReady.size > seenBefore || state.pods.some(isStopping);
    if (isMoving || (await isPulling(application, state))) progressMs = nowMs;
    if (!isStuck(state, { isOwnCluster })) activeMs = nowMs;
    const limitMs = wait.timeoutMs + (wait.isFirstStart ? declaredStartMs(state) : 0);
    const mayEndEarly = wait.isFirstStart || options.timeoutMs === undefined;
    const isHopeless = mayEndEarly && nowMs - Math.max(activeMs, progressMs) > STUCK_MS_MAX;
    const isOver = nowMs - progressMs > limitMs || nowMs - startMs > limitMs + WAIT_MS_MAX;
    if (waits.length > 0 && (isOver || isHopeless)) {
      const problems = missingImages(state.pods);
      if (problems.length > 0) throw imageError(problems);
      return waits;
    }
    if (nowMs - progressMs > 2 * limitMs + wait.settleMs) return ['the members keep restarting'];
    if (waits.join() !== lastWaits) {
      lastWaits = waits.join();
      changedMs = nowMs;
    }
    await sleep(systemClock, pollDelayMs(waits.length > 0 ? nowMs - changedMs : 0), options.signal);
  }
}

/**
 * Events are listed only for pods that take longer than this to start, because listing all events
 * is expensive.
 */
const SLOW_START_MS = 3000;

async function isPulling(application: Application, { pods }: ApplicationState): Promise<boolean> {
  const isSlow = ({ status, metadata }: Pod) =>
    status?.phase === 'Pending' &&
    systemClock.now() - (parseTime(metadata.creationTimestamp ?? undefined) ?? 0) > SLOW_START_MS;
  const pending = new Set(pods.filter(isSlow).map(uidOf));
  if (pending.size === 0) return false;
  const own = (await application.list(events)).filter(({ involvedObject }) =>
    pending.has(involvedObject?.uid ?? ''),
  );
  const count = (...reasons: string[]) =>
    own.filter(({ reason = '' }) => reasons.includes(reason)).length;
  return count('Pulling') > count('Pulled', 'Failed', 'ImageNotUsed');
}

/** Whether a pod is within its grace period. That time is not counted as recovery. */
function isStopping({ metadata }: Pod): boolean {
  const endMs = parseTime(metadata.deletionTimestamp ?? undefined);
  if (endMs === undefined) return false;
  const beginMs = endMs - 1000 * (metadata.deletionGracePeriodSeconds ?? 0);
  return systemClock.now() < Math.min(endMs, beginMs + GRACE_MS_MAX);
}
