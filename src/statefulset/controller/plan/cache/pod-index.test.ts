// What the planner remembers of a set must not show: whatever has changed since the plan before,
// the next one is that of a planner which sees the set for the first time.
import { expect, test } from 'vitest';
import type { Pod, StatefulSet } from '../../../../core/api/generated/types.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { seededRandom } from '../../../../core/base/random.ts';
import { plan } from '../plan.ts';
import { claimTemplate } from '../testing/rules-test-kit.ts';
import {
  buildMember,
  buildSet,
  buildSnapshot,
  NOW_MS,
  type PodCondition,
} from '../testing/set-builder.ts';

const STATES: readonly PodCondition[] = [
  'ready',
  'ready',
  'ready',
  'unready',
  'pending',
  'failed',
  'terminating',
  { readySeconds: 1 },
  { readySeconds: 20 },
];
const SPECS: readonly Partial<StatefulSet['spec']>[] = [
  {},
  { podManagementPolicy: 'Parallel' },
  { minReadySeconds: 30 },
  { replicas: 9, ordinals: { start: 2 } },
  { volumeClaimTemplates: [claimTemplate('data')], podManagementPolicy: 'Parallel' },
  { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 5 } } },
  { updateStrategy: { type: 'OnDelete' } },
];

test.each([1, 2, 3, 4, 5])(
  'planning with the cached index equals planning from scratch: seed %i',
  (seed) => {
    const random = seededRandom(seed);
    const pick = <T>(items: readonly T[]) => items[random.integer(items.length)] as T;
    let set = buildSet({ replicas: 12 });
    let pods: Pod[] = [];
    let nowMs = NOW_MS;
    const member = (ordinal: number): Pod => {
      const revision = pick(['web-old', 'web-new']);
      const pod = buildMember(set, ordinal, { state: pick(STATES), revision });
      // Both have the ordinal of one place.
      const isOdd = random.integer(50) === 0;
      return isOdd ? { ...pod, metadata: { ...pod.metadata, name: `web-0${ordinal}` } } : pod;
    };
    for (let step = 0; step < 600; step++) {
      const at = random.integer(pods.length + 1);
      const here = pods[at];
      const [gone, come] = pick([
        [0, 1],
        [1, 0],
        [1, 1],
        [1, 1],
        [3, 0],
      ] as const);
      const ordinals = new Set(pods.map(ordinalOf));
      const next = come && gone && here ? ordinalOf(here) : random.integer(16);
      const entered = come === 0 || (!gone && ordinals.has(next)) ? [] : [member(next)];
      pods = pods.toSpliced(at, gone, ...entered);
      if (random.integer(10) === 0) nowMs += 10_000;
      if (random.integer(60) === 0) {
        const metadata = { ...set.metadata, generation: (set.metadata.generation ?? 0) + 1 };
        set = { ...buildSet({ replicas: 12, ...pick(SPECS) }), metadata };
      }
      const parts = { nowMs, claimsVersion: '1' };
      const known = plan(buildSnapshot(set, pods, parts));
      expect(known).toEqual(plan(buildSnapshot(set, structuredClone(pods), parts)));
    }
  },
);
