import { expect, test } from 'vitest';
import type { HorizontalPodAutoscaler, Pod } from '../../../../core/api/generated/types.ts';
import { combineMetrics } from './combine-metrics.ts';
import { replicasForUsage, type UsageSample } from './pod-usage.ts';
import { limitReplicas, type ScalingHistory } from './scaling-limits.ts';

const NOW_MS = Date.parse('2026-01-01T12:00:00Z');
const timeAgo = (seconds: number) => new Date(NOW_MS - seconds * 1000).toISOString();

/** A pod that requests half a core and has been ready for an hour. */
function podOf(name: string, { phase = 'Running', startedSeconds = 3600 } = {}): Pod {
  const since = timeAgo(startedSeconds);
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    spec: { containers: [{ name: 'c', resources: { requests: { cpu: '500m' } } }] },
    status: {
      phase,
      startTime: since,
      conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: since }],
    },
  };
}

/** The replica count for these usages in millicores, with a target of 50 percent. */
function sizeFor(millis: readonly (number | undefined)[], more: readonly Pod[] = []) {
  const pods = millis.map((_one, index) => podOf(String(index)));
  const samples = new Map<string, UsageSample>();
  for (const [index, value] of millis.entries()) {
    if (value !== undefined) {
      samples.set(String(index), { millis: value, atMs: NOW_MS, windowMs: 10_000 });
    }
  }
  const all = [...pods, ...more];
  return replicasForUsage({
    resource: 'cpu',
    target: { type: 'Utilization', averageUtilization: 50 },
    pods: all,
    samples,
    replicas: all.length,
    tolerances: { down: 0.1, up: 0.1 },
    nowMs: NOW_MS,
  });
}

test('the replica count scales in proportion to utilization, and is unchanged within the tolerance', () => {
  expect(sizeFor([500, 500])).toEqual({
    replicas: 4,
    current: { averageUtilization: 100, averageValue: '500m' },
  });
  expect(sizeFor([270, 270]).replicas).toBe(2);
  expect(sizeFor([50, 50, 50, 50]).replicas).toBe(1);
});

test('pods without metrics reduce the size of a scale-up or scale-down', () => {
  expect(sizeFor([500, 500, undefined]).replicas).toBe(4);
  expect(sizeFor([50, 50, undefined]).replicas).toBe(3);
  expect(sizeFor([500, 500], [podOf('new', { phase: 'Pending' })]).replicas).toBe(4);
});

test('a metric that cannot be computed reports why', () => {
  expect(() => sizeFor([])).toThrow('no pods returned by selector');
  const bare = { ...podOf('bare'), spec: { containers: [{ name: 'c' }] } };
  expect(() => sizeFor([100], [bare])).toThrow(
    'missing request for cpu in container c of Pod bare',
  );
});

function limit(
  sizes: { current: number; proposed: number },
  { behavior, history }: { behavior?: object; history?: ScalingHistory } = {},
) {
  const scaler: HorizontalPodAutoscaler = {
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata: {},
    spec: {
      minReplicas: 2,
      maxReplicas: 20,
      scaleTargetRef: { kind: 'Deployment', name: 'web' },
      ...(behavior ? { behavior } : {}),
    },
  };
  const question = { scaler, nowMs: NOW_MS, history: history ?? { proposals: [], changes: [] } };
  const { replicas, conditions } = limitReplicas({ ...question, ...sizes });
  return [replicas, ...conditions.map(({ reason }) => reason)];
}

test('scaling up is rate-limited, and scaling down waits for the stabilization window', () => {
  const ready = 'ReadyForNewScale';
  expect(limit({ current: 3, proposed: 5 })).toEqual([5, ready, 'DesiredWithinRange']);
  expect(limit({ current: 3, proposed: 9 })).toEqual([6, ready, 'ScaleUpLimit']);
  expect(limit({ current: 15, proposed: 25 })).toEqual([20, ready, 'TooManyReplicas']);
  expect(limit({ current: 3, proposed: 1 })).toEqual([2, ready, 'TooFewReplicas']);
  const seen = (seconds: number) => ({
    proposals: [{ atMs: NOW_MS - seconds * 1000, replicas: 8 }],
    changes: [],
  });
  const busy = limit({ current: 8, proposed: 3 }, { history: seen(100) });
  expect(busy).toEqual([8, 'ScaleDownStabilized', 'DesiredWithinRange']);
  expect(limit({ current: 8, proposed: 3 }, { history: seen(400) })[0]).toBe(3);
});

test('scaling policies limit the replica change, and count earlier changes within periodSeconds', () => {
  const policies = [{ type: 'Pods', value: 2, periodSeconds: 60 }];
  const rules = { selectPolicy: 'Max', stabilizationWindowSeconds: 0, policies };
  const behavior = { scaleUp: rules, scaleDown: rules };
  expect(limit({ current: 5, proposed: 10 }, { behavior })[0]).toBe(7);
  expect(limit({ current: 5, proposed: 2 }, { behavior })[0]).toBe(3);
  const history = { proposals: [], changes: [{ atMs: NOW_MS - 30_000, by: 2 }] };
  expect(limit({ current: 7, proposed: 10 }, { behavior, history })).toEqual([
    7,
    'ReadyForNewScale',
    'ScaleUpLimit',
  ]);
  const never = { ...behavior, scaleDown: { ...rules, selectPolicy: 'Disabled' } };
  expect(limit({ current: 5, proposed: 2 }, { behavior: never })[0]).toBe(5);
});

test('the metric with the highest replica count wins, and a failed metric prevents scaling down', () => {
  const status = { type: 'Resource' };
  const answers = [
    { replicas: 3, name: 'cpu', status },
    { replicas: 5, name: 'memory', status },
  ];
  expect(combineMetrics(answers, 4).proposal?.name).toBe('memory');
  const broken = [...answers, { reason: 'FailedGetResourceMetric', error: 'silence' }];
  expect(combineMetrics(broken, 4).proposal?.replicas).toBe(5);
  const { proposal, failure } = combineMetrics(broken, 6);
  expect([proposal, failure?.message]).toEqual([
    undefined,
    'invalid metrics (1 invalid out of 3), first error is: silence',
  ]);
});
