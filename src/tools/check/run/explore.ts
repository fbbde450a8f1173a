// Searches for a failure with random schedules, and shrinks the first one that it finds.
import { monotonicMs, systemClock } from '../../../core/base/clock.ts';
import { seededRandom } from '../../../core/base/random.ts';
import { eventsOf, type History } from '../plan/history.ts';
import type { Exploration, FailureReason } from '../plan/report.ts';
import { findFailures } from '../plan/rules/find-failures.ts';
import { randomSchedule } from '../plan/schedules/random-schedule.ts';
import type { Schedule } from '../plan/schedules/schedule.ts';
import { smallerSchedules } from '../plan/schedules/shrink.ts';
import type { Runner } from './runner.ts';

export interface ExploreOptions {
  readonly durationMs: number;
  readonly seed: number;
}

export interface ExploreResult {
  /** The history of the shortest failure, or else of an error or of the last run. */
  readonly history: History;
  readonly exploration: Exploration;
}

/**
 * How often a shorter schedule is tried. Timing is not deterministic, so a single passing run does
 * not prove that the removed step is needed.
 */
const SHRINK_TRIES = 2;
const REPETITIONS = 4;
/** The search gives up after this many consecutive skipped runs. */
const SKIPS_MAX = 5;

const failsWith = (history: History, reason: FailureReason) =>
  findFailures(history).some((finding) => finding.reason === reason);

/** `onFailure` gets each shorter failure at once, so that an interruption does not lose it. */
export async function explore(
  runner: Runner,
  { durationMs, seed }: ExploreOptions,
  onFailure: (found: ExploreResult) => void,
): Promise<ExploreResult> {
  runner.options.onMilestone?.(`explore: searching with the seed ${seed}`);
  const endMs = monotonicMs(systemClock) + durationMs;
  const random = seededRandom(seed);
  const last: Partial<Record<'failed' | 'passed' | 'skipped' | 'error', History>> = {};
  let schedules = 0;
  let errors = 0;
  let skipsInRow = 0;
  await runner.inLanes(async () => {
    do {
      // Each schedule has its own generator, so it does not depend on which cluster draws first.
      const own = random.integer(2 ** 31);
      const history = await runner.run({
        name: 'explore',
        plan: (layout) => {
          const dice = seededRandom(own);
          return randomSchedule(layout, (bound) => dice.integer(bound));
        },
      });
      const [skip] = eventsOf(history, 'skip');
      const [finding] = findFailures(history);
      if (finding) last.failed ??= history;
      else last[skip ? (skip.isError ? 'error' : 'skipped') : 'passed'] = history;
      if (skip?.isError) errors += 1;
      else if (!skip) schedules += 1;
      skipsInRow = skip ? skipsInRow + 1 : 0;
      const result = finding ? `failed: ${finding.message}` : 'passed';
      runner.options.onMilestone?.(
        skip
          ? `explore: a schedule was skipped: ${skip.cause}`
          : `explore: schedule ${schedules} ${result}`,
      );
    } while (!last.failed && skipsInRow < SKIPS_MAX && monotonicMs(systemClock) < endMs);
  });
  const exploration = { seed, schedules, errors };
  const reasons = (last.failed ? findFailures(last.failed) : []).map((finding) => finding.reason);
  const reason = reasons.includes('lost-writes') ? 'lost-writes' : reasons[0];
  const other = last.error ?? last.passed ?? last.skipped;
  if (!last.failed || !reason) {
    if (!other) throw new Error('no schedule has run');
    return { history: other, exploration };
  }
  const foundSteps = last.failed.schedule.length;
  const resultOf = (history: History, repeated: readonly History[] = []): ExploreResult => {
    const reproduced = repeated.filter((candidate) => failsWith(candidate, reason)).length;
    const counts = { foundSteps, reproduced, repetitions: repeated.length };
    const failure = { reason, steps: history.schedule, ...counts };
    return { history, exploration: { ...exploration, failure } };
  };
  let shortest = last.failed;
  for (let next: History | undefined = shortest; next; next = await shrink(runner, next, reason)) {
    shortest = next;
    onFailure(resultOf(shortest));
  }
  const repetitions = Array.from({ length: REPETITIONS }, () => shortest.schedule);
  return resultOf(shortest, await runAll(runner, repetitions));
}

/** Returns a run with fewer steps that fails for the same reason, if it finds one. */
async function shrink(runner: Runner, { schedule }: History, reason: FailureReason) {
  if (schedule.length < 2) return undefined;
  runner.options.onMilestone?.(
    `explore: shrinking ${schedule.length} steps that fail with ${reason}`,
  );
  const candidates = Array.from({ length: SHRINK_TRIES }, () => smallerSchedules(schedule)).flat();
  const isFailure = (history: History) => failsWith(history, reason);
  return (await runAll(runner, candidates, isFailure)).find(isFailure);
}

/**
 * Runs the schedules in parallel, and starts no further one once `isEnough` is true for a history.
 */
async function runAll(
  runner: Runner,
  schedules: readonly Schedule[],
  isEnough?: (history: History) => boolean,
) {
  const queue = [...schedules];
  const histories: History[] = [];
  await runner.inLanes(async () => {
    for (let schedule; (schedule = queue.shift());) {
      const steps = schedule;
      const history = await runner.run({ name: 'explore', plan: () => steps });
      histories.push(history);
      if (isEnough?.(history)) queue.length = 0;
    }
  });
  return histories;
}
