import { expect, test } from 'vitest';
import type { AnySetSpec } from '../../../src/core/api/ordinal/any-set.ts';
import { run } from '../run.ts';
import { mistakeScenario, type Scenario } from '../scenario.ts';
import { manifestOf, FIRST_RELEASE } from './manifests.ts';

type Happening = [atSeconds: number, name: string, pick?: number];

/** Three members with the recommended settings. Seed 4 begins with a StatefulSet. */
function story(spec: Partial<AnySetSpec>, ...happenings: Happening[]): Scenario {
  const isAdopted = happenings.some(([, name]) => name === 'adopt');
  const drawn = mistakeScenario(isAdopted ? 4 : 1);
  const set = drawn.sets[0]!;
  const { serviceName, selector } = set.spec!;
  const own = {
    replicas: 3,
    podManagementPolicy: 'Parallel',
    ...(!isAdopted && { minAvailable: 'Majority' }),
  };
  const whole = { serviceName, selector, ...manifestOf(FIRST_RELEASE), ...own, ...spec };
  return {
    ...drawn,
    hasPolicy: false,
    keepsSecrets: false,
    leaderElection: false,
    latencyMs: 5,
    paceMs: 3000,
    sets: [{ ...set, spec: whole as typeof set.spec }],
    steps: happenings.map(([atSeconds, name, pick = 0], index) => ({
      index,
      name,
      pick,
      atMs: atSeconds * 1000,
      strength: 0,
      durationMs: 25_000,
    })),
  };
}

const rolling = (rollingUpdate: object) => ({
  updateStrategy: { type: 'RollingUpdate', rollingUpdate },
});

test.each(
  Object.entries({
    'OS-109: a pod that is lost after a malformed quantity returns': story(
      {},
      [1, 'mistake', 0],
      [10, 'pod-is-deleted'],
    ),
    'OS-110: a renamed claim template empties no member': story(
      {},
      [1, 'mistake', 5],
      [10, 'pod-is-deleted'],
    ),
    'OS-337: an upgraded member that is lost during a pause keeps its version': story(
      {},
      [1, 'one-way-upgrade'],
      [30, 'pause'],
      [100, 'pod-is-deleted', 2],
    ),
    'OS-305: Undo leaves a member alone that converts its data within its startupProbe': story(
      { progressDeadlineSeconds: 40, ...rolling({ onFailure: 'Undo' }) },
      [1, 'one-way-upgrade'],
    ),
    'OS-302: members whose Secret was pruned follow the new template': story(
      {},
      [1, 'rotate'],
      [30, 'pod-is-deleted', 0],
      [30, 'pod-is-deleted', 1],
    ),
    'the steps of why end a rotation whose old Secret is kept': {
      ...story({ podManagementPolicy: 'OrderedReady', replicas: 5 }, [1, 'rotate']),
      keepsSecrets: true,
    },
    'OS-113: a refused rename prunes no Secret': {
      ...story({}, [1, 'rotate-with-mistake', 5], [10, 'pod-is-deleted']),
      hasPolicy: true,
    },
    'OS-114: a stalled set obeys Retain, and scales down with hooks.leave': story(
      {
        replicas: 5,
        hooks: { leave: { command: ['leave'] } },
        persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' },
      },
      [1, 'mistake-then-scale'],
    ),
    'OS-307: a member that is removed while it converts its data is not moved backwards': story(
      { replicas: 5, hooks: { leave: { command: ['leave'] } } },
      [1, 'one-way-upgrade'],
      [20, 'scale-to-three'],
    ),
    'OS-307: a removed member that has converted its data, and cannot leave, keeps its version': {
      ...story(
        { replicas: 5, hooks: { leave: { command: ['leave'] } } },
        [1, 'rotate'],
        [20, 'one-way-upgrade'],
        [40, 'scale-to-three'],
      ),
      keepsSecrets: true,
    },
    'OS-336: an ordered set removes two broken members whose hook is given up': story(
      {
        replicas: 5,
        podManagementPolicy: 'OrderedReady',
        minAvailable: undefined,
        hooks: { leave: { command: ['leave'] } },
      },
      [1, 'rotate'],
      [15, 'pod-fails', 3],
      [40, 'new-image'],
      [50, 'scale-to-three'],
      [90, 'rotate'],
    ),
    'OS-506: a pod that is lost after the adoption of a canary keeps its revision': story(
      rolling({ partition: 2 }),
      [1, 'broken-image'],
      [30, 'adopt'],
      [60, 'pod-is-deleted', 0],
    ),
    'OS-401: each expanded PVC wakes the set for the next one': story(
      { podManagementPolicy: 'OrderedReady', replicas: 5 },
      [100, 'larger-volumes'],
    ),
  }),
)('the simulation violates no invariant: %s', async (_title, scenario) => {
  expect((await run(scenario)).violation).toBeUndefined();
});
