import { expect, test } from 'vitest';
import { skippedHistory } from '../plan/history.ts';
import type { ApplicationLayout } from '../plan/layout.ts';
import { explore, type ExploreResult } from './explore.ts';
import type { ScenarioTask } from './runner.ts';

const layout: ApplicationLayout = { groups: [], databases: [], refused: [] };

/** Every schedule fails, until the check is interrupted after `runsMax` of them. */
function failingRunner(runsMax: number) {
  let runs = 0;
  return {
    options: {},
    inLanes: (lane: () => Promise<void>) => lane(),
    run({ name, plan }: ScenarioTask) {
      if (++runs > runsMax) return Promise.reject(new Error('interrupted'));
      const events = [{ kind: 'passwords', atMs: 0, changed: ['secret/db'] }];
      const empty = skippedHistory(name, { cause: '', isError: false });
      return Promise.resolve({ ...empty, schedule: plan(layout), events });
    },
  } as never;
}

const search = { durationMs: 60_000, seed: 1 };

test('explore() shrinks a failing schedule to one step, and reproduces the failure with it', async () => {
  const { exploration } = await explore(failingRunner(Infinity), search, () => {});
  expect(exploration.failure).toMatchObject({ steps: [{}], reproduced: 4, repetitions: 4 });
  expect(exploration.failure?.foundSteps).toBeGreaterThan(1);
});

test('an interrupted explore() has already reported the shortest failure found so far', async () => {
  const found: ExploreResult[] = [];
  const searching = explore(failingRunner(2), search, (result) => found.push(result));
  await expect(searching).rejects.toThrow('interrupted');
  const [first, shorter] = found.map(({ exploration }) => exploration.failure);
  expect(shorter).toMatchObject({ foundSteps: first?.steps.length, repetitions: 0 });
  expect(shorter?.steps.length).toBeLessThan(first?.steps.length ?? 0);
});
