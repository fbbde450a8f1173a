import { expect, test } from 'vitest';
import { timelineView } from './timeline-view.ts';
import { workloadOf } from './workloads.fixture.ts';

test.for([0, 1])('the forecast promises no more than the %i pods that are available', (count) => {
  const workload = workloadOf({ replicas: 2 }, { pods: [0], claims: [0] });
  const set = { ...workload.set!, status: { replicas: 1, availableReplicas: count } };
  expect(timelineView({ ...workload, set }, new Map())?.leastAvailable).toBe(count);
});
