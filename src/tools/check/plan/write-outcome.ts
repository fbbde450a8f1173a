// Compares what the clients of one database have written with what its members have at the end.
import { eventsOf, excusedMembersIn, faultStepsOf, type EventOf, type History } from './history.ts';
import { intersectIds, countOf, unionOf, subtractIds, type Ids } from './id-ranges.ts';
import { dataDestroyedBy } from './schedules/fault-traits.ts';
import type { MemberRead, Role, WriteRun } from './traffic.ts';

export interface MemberIds {
  readonly member: string;
  readonly role?: Role;
  readonly ids: Ids;
}

export interface ReadComparison {
  readonly readable: readonly MemberIds[];
  readonly unreadable: readonly { readonly member: string; readonly error: string }[];
  /**
   * The IDs that the database has stored: those that all leaders have or, if there is no leader,
   * those that any member has.
   */
  readonly stored: Ids;
  readonly lost: Ids;
  /** The members whose IDs are not the stored ones. */
  readonly differing: readonly { member: string; lacks: Ids; extra: Ids }[];
}

export const acknowledgedOf = (runs: readonly WriteRun[]): Ids =>
  unionOf(runs.filter(({ outcome }) => outcome === 'acknowledged').map(({ ids }) => ids));

export function compareReads(acknowledged: Ids, reads: readonly MemberRead[]): ReadComparison {
  const readable = reads.filter((read) => 'ids' in read);
  const unreadable = reads.filter((read) => 'error' in read);
  const leaders = readable.filter(({ role }) => role === 'leader').map(({ ids }) => ids);
  const stored: Ids =
    leaders.length > 0 ? leaders.reduce(intersectIds) : unionOf(readable.flatMap(({ ids }) => ids));
  const differing = readable
    .map(({ member, ids }) => ({
      member,
      lacks: subtractIds(stored, ids),
      extra: subtractIds(ids, stored),
    }))
    .filter(({ lacks, extra }) => lacks.length + extra.length > 0);
  const lost = readable.length > 0 ? subtractIds(acknowledged, stored) : [];
  return { readable, unreadable, stored, lost, differing };
}

export interface WriteOutcome {
  readonly database: string;
  readonly runs: readonly WriteRun[];
  /** Absent: the run ended before the members were read. */
  readonly final: ReadComparison | undefined;
}

export function writeOutcomes(history: History): WriteOutcome[] {
  const excused = excusedMembersIn(history);
  return eventsOf(history, 'writes').map(({ database, runs }) => {
    const read = eventsOf(history, 'reads').find(
      (event) => event.database === database && event.isFinal,
    );
    const members = read?.members.filter(({ member }) => !excused.includes(member));
    return { database, runs, final: members && compareReads(acknowledgedOf(runs), members) };
  });
}

/**
 * Cuts the runs of writes down to the given IDs. To estimate the times, the writes of a run are
 * assumed to be evenly spaced.
 */
export function writeRunsWithIds(runs: readonly WriteRun[], ids: Ids): WriteRun[] {
  return runs.flatMap((run) => {
    const stepMs = (run.endMs - run.startMs) / countOf([run.ids]);
    const timeOf = (id: number) => Math.round(run.startMs + (id - run.ids[0]) * stepMs);
    return intersectIds([run.ids], ids).map((part) => {
      return { ...run, ids: part, startMs: timeOf(part[0]), endMs: timeOf(part[1] + 1) };
    });
  });
}

/** The maximum delay between requesting a fault and its taking effect. */
const INJECTION_MS = 2000;

/** The longest pause between two writes that does not count as an outage. */
const UNBROKEN_MS = 300;

/**
 * Merges runs of writes that follow each other, so that overlapping faults do not split one loss
 * into several.
 */
function joinedRuns(runs: readonly WriteRun[]): WriteRun[] {
  const joined: WriteRun[] = [];
  for (const run of runs.toSorted((left, right) => left.startMs - right.startMs)) {
    const last = joined.at(-1);
    const follows =
      last && last.isFromCutNode === run.isFromCutNode && run.startMs - last.endMs <= UNBROKEN_MS;
    if (follows) joined[joined.length - 1] = { ...last, endMs: Math.max(last.endMs, run.endMs) };
    else joined.push(run);
  }
  return joined;
}

export interface WriteLoss {
  readonly runs: readonly WriteRun[];
  readonly count: number;
  /** The first fault for which all earlier writes were lost, if there is one. */
  readonly allBefore?: { readonly step: EventOf<'step'>; readonly count: number } | undefined;
  /**
   * Set if only the last writes before faults were lost: the longest such period, and the fault
   * that ended it.
   */
  readonly window?: { readonly step: EventOf<'step'>; readonly ms: number } | undefined;
}

export function lossOf(history: History, { runs, final }: WriteOutcome): WriteLoss | undefined {
  if (!final || final.lost.length === 0) return undefined;
  const acknowledged = runs.filter(({ outcome }) => outcome === 'acknowledged');
  const lost = writeRunsWithIds(acknowledged, final.lost);
  const kept = writeRunsWithIds(acknowledged, final.stored).filter(
    ({ isFromCutNode }) => !isFromCutNode,
  );
  const faults = faultStepsOf(history);
  const firstKeptMs = kept.reduce((first, { endMs }) => Math.min(first, endMs), Infinity);
  const wipe = faults.findLast(({ atMs }) => atMs < firstKeptMs);
  const earlier = lost.filter(({ startMs }) => startMs < firstKeptMs).map(({ ids }) => ids);
  const windows = joinedRuns(lost).map(({ startMs, endMs, isFromCutNode }) => {
    const step = faults.find(({ atMs }) => endMs <= atMs + INJECTION_MS);
    const isLast = step && !kept.some((run) => run.startMs >= endMs && run.endMs < step.atMs);
    return isLast && !isFromCutNode ? { step, ms: Math.max(step.atMs - startMs, 0) } : undefined;
  });
  const known = windows.filter((window) => window !== undefined);
  const longest = known.toSorted((left, right) => right.ms - left.ms)[0];
  const isDamaged = faults.some(({ fault }) => dataDestroyedBy(fault) === 'old-writes');
  return {
    runs: lost,
    count: countOf(final.lost),
    allBefore: wipe && earlier.length > 0 ? { step: wipe, count: countOf(earlier) } : undefined,
    window: known.length === windows.length && !isDamaged ? longest : undefined,
  };
}

/**
 * The tolerance on `--max-loss`. Write times are known only to a tenth of a second, and a flush
 * takes a moment too.
 */
const LOSS_MARGIN_MS = 250;

export function isAcceptedLoss({ limits }: History, { allBefore, window }: WriteLoss): boolean {
  if (limits.maxLossMs === undefined || allBefore || !window) return false;
  return limits.maxLossMs > 0 && window.ms <= limits.maxLossMs + LOSS_MARGIN_MS;
}

export interface WriteGap {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The longest time without an acknowledged write, up to the comparison of the data. */
export function longestGap(history: History, { database, runs }: WriteOutcome): WriteGap {
  const check = eventsOf(history, 'write-check').find((event) => event.database === database);
  const endMs = check?.outcome === 'ok' ? check.fromMs : history.durationMs;
  const times = runs
    .filter(({ outcome, isFromCutNode }) => outcome === 'acknowledged' && !isFromCutNode)
    .map((run) => run.endMs)
    .filter((atMs) => atMs > 0 && atMs < endMs)
    .sort((left, right) => left - right);
  let longest = { fromMs: 0, toMs: 0 };
  let fromMs = 0;
  for (const toMs of [...times, endMs]) {
    if (toMs - fromMs > longest.toMs - longest.fromMs) longest = { fromMs, toMs };
    fromMs = toMs;
  }
  return longest;
}
