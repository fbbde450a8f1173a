// `ordinal check`: runs scenarios, a saved schedule or a search, and returns their histories.
import type { CheckOptions } from './check-options.ts';
import type { ClusterSource } from './checked-cluster.ts';
import type { History } from './plan/history.ts';
import type { Exploration, ScenarioName } from './plan/report.ts';
import { planScenario } from './plan/schedules/scenarios.ts';
import type { Schedule } from './plan/schedules/schedule.ts';
import { explore, type ExploreResult, type ExploreOptions } from './run/explore.ts';
import { Runner, type ScenarioTask } from './run/runner.ts';

export type CheckWork =
  | { readonly scenarios: readonly ScenarioName[] }
  | { readonly replay: Schedule }
  | { readonly explore: ExploreOptions };

export interface CheckOutcome {
  readonly histories: readonly History[];
  readonly notes: readonly string[];
  readonly exploration?: Exploration | undefined;
}

/** Throws OrdinalError if the application cannot be checked at all. */
export async function runCheck(
  source: ClusterSource,
  options: CheckOptions & { readonly work: CheckWork },
  onHistory: (history: History) => void = () => {},
  onFailureFound: (found: ExploreResult) => void = () => {},
): Promise<CheckOutcome> {
  const { work } = options;
  if ('explore' in work) {
    const runner = new Runner(source, options, { isRepeated: true });
    const { history, exploration } = await explore(runner, work.explore, onFailureFound);
    onHistory(history);
    return { histories: [history], notes: runner.notes, exploration };
  }
  const tasks: ScenarioTask[] =
    'replay' in work
      ? [{ name: 'replay', plan: () => work.replay }]
      : work.scenarios.map((name) => taskOf(name, options));
  const runner = new Runner(source, options, { isRepeated: tasks.length > 1 });
  const queue = tasks.entries();
  const histories: History[] = [];
  await runner.inLanes(async () => {
    for (const [index, task] of queue) {
      histories[index] = await runner.run({ ...task, isLast: index === tasks.length - 1 });
      onHistory(histories[index]);
    }
  });
  return { histories, notes: runner.notes };
}

function taskOf(name: ScenarioName, { previous, rendered }: CheckOptions): ScenarioTask {
  return {
    name,
    plan: (layout) => planScenario(name, { layout, isChart: rendered !== undefined }),
    installer: name === 'upgrade' ? previous : name === 'gitops' ? rendered : undefined,
  };
}
