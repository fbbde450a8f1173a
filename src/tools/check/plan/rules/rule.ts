// A rule is a pure function of a history. This file has the types and text helpers that rules
// share.
import { eventsOf, faultStepsOf, type History } from '../history.ts';
import { toSeconds, type ComparedData, type Finding } from '../report.ts';
import type { FaultName } from '../schedules/schedule.ts';

export interface Verdict {
  readonly findings: readonly Finding[];
  /**
   * What the rule has compared, regardless of its findings. This is the only evidence on which a
   * scenario can pass.
   */
  readonly compared: readonly ComparedData[];
  /** What the user should know although it is no failure. */
  readonly notes?: readonly string[];
}

export type Rule = (history: History) => Verdict;

export const NOT_APPLIED: Verdict = { findings: [], compared: [] };

export function mergeVerdicts(verdicts: readonly Verdict[]): Required<Verdict> {
  return {
    findings: verdicts.flatMap(({ findings }) => findings),
    compared: verdicts.flatMap(({ compared }) => compared).filter(({ count }) => count > 0),
    notes: verdicts.flatMap(({ notes = [] }) => notes),
  };
}

/** Returns a copy of `entry` for each pod group of the database. */
export function comparedForEachGroup(
  { layout }: History,
  database: string,
  entry: Omit<ComparedData, 'store'>,
): ComparedData[] {
  const { groups = [] } = layout.databases.find(({ name }) => name === database) ?? {};
  return groups.map((store) => ({ ...entry, store }));
}

export const countOfFaults = (history: History, ...names: FaultName[]): number =>
  faultStepsOf(history).filter(({ fault }) => fault && names.includes(fault)).length;

/** Describes a time relative to the nearest step. */
export function relativeTimeText(history: History, timeMs: number): string {
  const distance = ({ atMs }: { atMs: number }) => Math.abs(timeMs - atMs);
  const [step] = eventsOf(history, 'step').sort((left, right) => distance(left) - distance(right));
  if (!step) return 'before the first fault';
  const side = timeMs < step.atMs ? 'before' : 'after the start of';
  return `${toSeconds(distance(step))}s ${side} the step "${step.text}"`;
}

/** ` of NAME` where the application has several databases. */
export function databaseSuffix({ layout }: History, database: string): string {
  return layout.databases.length > 1 ? ` of ${database}` : '';
}

const ITEMS_SHOWN = 5;

export function truncateLines(lines: readonly string[], what: string): string[] {
  const more = lines.length - ITEMS_SHOWN;
  return [
    ...lines.slice(0, ITEMS_SHOWN),
    ...(more > 0 ? [`${more} more ${what} are not shown`] : []),
  ];
}
