import { expect, test } from 'vitest';
import type { StatefulSet } from '../../../src/core/api/generated/types.ts';
import type { AnySetSpec } from '../../../src/core/api/ordinal/any-set.ts';
import { run } from '../run.ts';
import { revertScenario, type Scenario, type Step } from '../scenario.ts';

/** `hooks.leave` refuses a scale-down, and the user sets `replicas` back and deletes the pod. */
function takenBackScaleDown(): Scenario {
  const drawn = revertScenario(1);
  const [set] = drawn.sets;
  const { leader: _, minAvailable: __, ...drawnSpec } = set!.spec as AnySetSpec;
  const spec = {
    ...drawnSpec,
    replicas: 3,
    hooks: { leave: { command: ['leave'] }, join: { command: ['join'] } },
    persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
  };
  // The pick scales down to 2, allows many writes before the revert, and chooses the leaving pod.
  const steps: Step[] = [
    { index: 0, name: 'leave-fails', atMs: 0, pick: 0, strength: 0, durationMs: 40_000 },
    { index: 1, name: 'scale-down', atMs: 40_000, pick: 10496, strength: 0, durationMs: 8000 },
  ];
  const quiet = { leaderElection: false, nodeCount: 1, latencyMs: 5, paceMs: 300 };
  return { ...drawn, ...quiet, sets: [{ ...set!, spec } as StatefulSet], steps };
}

test('OS-308: a scale-down that hooks.leave refuses can be taken back', async () => {
  const { violation, trace } = await run(takenBackScaleDown());
  expect(violation).toBeUndefined();
  expect(
    trace
      .filter((line) => / users: [a-z]/.test(line))
      .map((line) => line.replace(/.* users: /, '')),
  ).toEqual([
    'edit {"replicas":2}',
    'revert to {"replicas":3}',
    'delete db-2',
    'cancel the leaving of db-2',
  ]);
});

test('the simulation detects a controller that forgets that a member is leaving once its pod is gone', async () => {
  const { violation } = await run(takenBackScaleDown(), { bug: 'forgets-leaving' });
  expect(violation?.invariant).toBe('noUnaskedRejoin');
});

test.each([3, 19, 36, 376_535_018, 376_535_069])(
  'reverted scale-downs keep all invariants with seed %i',
  async (seed) => {
    const { violation } = await run(revertScenario(seed));
    expect(violation, `npm run sim -- ${seed} --reverts`).toBeUndefined();
  },
);
