// The budget of a set, whose status another controller writes at the same time.
import { expect, test, vi } from 'vitest';
import type { PodDisruptionBudget } from '../../../core/api/generated/types.ts';
import { podDisruptionBudgets } from '../../../core/api/resources.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { seededRandom } from '../../../core/base/random.ts';
import { TransientError } from '../../../core/client/controller-context.ts';
import { createClient } from '../../../core/client/create-client.ts';
import { createFakeApi } from '../../../core/client/testing/fake-api.ts';
import { buildSet } from '../plan/testing/set-builder.ts';
import { keepBudgets } from './keep-budget.ts';

test('OS-311: a PDB write that fails with a conflict is retried without a warning', async () => {
  const api = createFakeApi({ clock: new ManualClock(), random: seededRandom(1) });
  const client = createClient(api.transport);
  const budgets = client.resource(podDisruptionBudgets);
  const set = buildSet();
  const budgetFailed = vi.fn();
  const written: PodDisruptionBudget[] = [];
  const keep = (minAvailable: number, cached?: PodDisruptionBudget) =>
    keepBudgets(
      set,
      { minAvailable },
      {
        client,
        pods: [],
        ofMembers: cached,
        ofLeader: undefined,
        events: { budgetFailed },
        onWritten: (_cache, budget) => written.push(budget as PodDisruptionBudget),
      },
    );

  expect(await keep(2)).toBeUndefined();
  const [old] = written;
  const status = { currentHealthy: 3, desiredHealthy: 2, disruptionsAllowed: 1, expectedPods: 3 };
  const now = await budgets.updateStatus({ ...old!, status });
  expect(await keep(3, old)).toBeInstanceOf(TransientError);
  expect(await keep(3, now)).toBeUndefined();
  expect(written.at(-1)?.spec?.minAvailable).toBe(3);
  expect(budgetFailed).not.toHaveBeenCalled();
});
