import { expect, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { oomScoreAdjust } from './oom-score.ts';

const GIB = 2 ** 30;
const score = (qosClass: string, memory?: string, priority = 0) => {
  const container = { name: 'main', resources: { requests: memory ? { memory } : {} } };
  const spec = { containers: [container], priority };
  const pod = { metadata: { name: 'web-0' }, spec, status: { qosClass } } as unknown as Pod;
  return oomScoreAdjust(pod, container, 10 * GIB);
};

test.for([
  ['Guaranteed', '1Gi', -997],
  ['BestEffort', undefined, 1000],
  ['Burstable', '1Gi', 900],
  ['Burstable', undefined, 999],
  ['Burstable', '10Gi', 3],
] as const)(
  'a %s pod with the memory request %s has oom_score_adj %i',
  ([qos, memory, expected]) => {
    expect(score(qos, memory)).toBe(expected);
  },
);

test('a node-critical pod has oom_score_adj -997', () => {
  expect(score('BestEffort', undefined, 2_000_001_000)).toBe(-997);
});
