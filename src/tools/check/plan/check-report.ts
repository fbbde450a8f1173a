// Computes the report of a check from what it has recorded.
import {
  keyOfChange,
  withSettings,
  type ChartSettings,
  type WantedChange,
} from '../../catalog/plan/wanted-change.ts';
import type { History } from './history.ts';
import { judgeHistory } from './judge.ts';
import { storesOf } from './layout.ts';
import type { ChartAdvice, CheckReport, Exploration, LintFinding, RunName } from './report.ts';
import { checkedStores } from './stores.ts';

/** What `--save-history` writes. */
export interface CheckRecord {
  readonly histories: readonly History[];
  readonly notes: readonly string[];
  readonly exploration?: Exploration | undefined;
  /** The lint findings. Records of earlier versions lack them. */
  readonly findings?: readonly LintFinding[];
  readonly seconds: number;
  readonly settings?: ChartSettings;
}

export function reportOf(
  record: CheckRecord,
  rerunCommand: (name: RunName) => string,
): CheckReport {
  const { histories, notes, exploration, findings = [], seconds } = record;
  const layouts = histories.map(({ layout }) => layout);
  const runs = histories.map((history) => ({
    history,
    result: judgeHistory(history, rerunCommand(history.name)),
  }));
  const sets = [...new Set(layouts.flatMap(({ groups }) => groups.map(({ object }) => object)))];
  const stateful = new Set(layouts.flatMap(storesOf).map(({ object }) => object));
  return {
    sets,
    stateless: sets.filter((object) => !stateful.has(object)),
    stores: checkedStores(runs),
    hasWorkload: layouts.some(({ databases }) => databases.length > 0),
    scenarios: runs.map(({ result }) => result),
    exploration,
    findings,
    notes,
    seconds,
  };
}

export const wantedChangesOf = ({ stores, scenarios }: CheckReport): WantedChange[] =>
  [...stores, ...scenarios.flatMap(({ failures }) => failures)].flatMap(
    ({ wanted }) => wanted ?? [],
  );

/** Adds the values of the chart to the advice. `word` quotes them for the user's shell. */
export function withChartSettings(
  report: CheckReport,
  settings: ChartSettings,
  word: (text: string) => string,
): CheckReport {
  const setOf = ({ wanted }: ChartAdvice) => wanted && settings[keyOfChange(wanted)];
  const stores = report.stores.map((store) => {
    const set = setOf(store);
    return set ? { ...store, set, nextStep: withSettings(store.nextStep ?? '', set, word) } : store;
  });
  const scenarios = report.scenarios.map((scenario) => {
    const failures = scenario.failures.map((failure) => {
      const set = setOf(failure);
      return set ? { ...failure, set, fix: withSettings(failure.fix, set, word) } : failure;
    });
    return { ...scenario, failures };
  });
  return { ...report, stores, scenarios };
}
