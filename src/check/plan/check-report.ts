// Computes the report of a check from what it has recorded.
import type { History } from './history.ts';
import { judge } from './judge.ts';
import type { CheckReport, Exploration, RunName } from './report.ts';
import { checkedStores } from './stores.ts';

/** What `--save-history` writes. */
export interface CheckRecord {
  readonly histories: readonly History[];
  readonly notes: readonly string[];
  readonly exploration?: Exploration | undefined;
  readonly seconds: number;
}

export function reportOf(
  record: CheckRecord,
  rerunCommand: (name: RunName) => string,
): CheckReport {
  const { histories, notes, exploration, seconds } = record;
  const layouts = histories.map(({ layout }) => layout);
  const runs = histories.map((history) => ({
    history,
    result: judge(history, rerunCommand(history.name)),
  }));
  return {
    sets: [...new Set(layouts.flatMap(({ groups }) => groups.map(({ object }) => object)))],
    stores: checkedStores(runs),
    hasWorkload: layouts.some(({ databases }) => databases.length > 0),
    scenarios: runs.map(({ result }) => result),
    exploration,
    notes,
    seconds,
  };
}
