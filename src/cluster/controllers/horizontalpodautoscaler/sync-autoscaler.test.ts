// An autoscaler over time. What it decides is proven in plan/.
import { expect, test } from 'vitest';
import type { HorizontalPodAutoscaler, Pod } from '../../../core/api/generated/types.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { createClient } from '../../../core/client/create-client.ts';
import type { Lister } from '../../../core/client/informer.ts';
import type { Transport } from '../../../core/client/transport.ts';
import { syncAutoscaler } from './sync-autoscaler.ts';

const MINUTE_MS = 60_000;

test('time that the machine was suspended does not count for the stabilization window', async () => {
  const clock = new ManualClock();
  const startTime = formatTime(clock.now() - 60 * MINUTE_MS);
  const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: startTime }];
  const pods = ['a', 'b', 'c'].map((name): Pod => {
    const resources = { requests: { cpu: '100m' } };
    return {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace: 'default', labels: { app: 'web' } },
      spec: { containers: [{ name: 'c', resources }] },
      status: { phase: 'Running', startTime, conditions },
    };
  });
  let cpu = '100m';
  let replicas = 3;
  const request = async ({ method, path, body }: Parameters<Transport['request']>[0]) => {
    if (path.includes('/scale')) {
      if (method === 'PUT') ({ replicas } = (body as { spec: { replicas: number } }).spec);
      return { spec: { replicas }, status: { selector: 'app=web' } };
    }
    if (!path.includes('metrics.k8s.io')) return body;
    const timestamp = formatTime(clock.now());
    const containers = [{ name: 'c', usage: { cpu, memory: '1Mi' } }];
    const items = pods.map(({ metadata }) => ({ metadata, timestamp, window: '20s', containers }));
    return { metadata: {}, items };
  };
  const target = { type: 'Utilization', averageUtilization: 100 };
  const scaler: HorizontalPodAutoscaler = {
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata: { name: 'web', namespace: 'default' },
    spec: {
      maxReplicas: 3,
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
      metrics: [{ type: 'Resource', resource: { name: 'cpu', target } }],
    },
  };
  const context = {
    client: createClient({ request, watch: async () => {}, close: async () => {} } as never),
    clock,
    recorder: { event: () => {} } as never,
    pods: { list: () => pods } as unknown as Lister<Pod>,
    definitions: { list: () => [] } as never,
    histories: new Map(),
    selectors: new Map(),
  };
  await syncAutoscaler(scaler, context);
  cpu = '1m';
  clock.jump(8 * 60 * MINUTE_MS);
  clock.advance(4 * MINUTE_MS);
  await syncAutoscaler(scaler, context);
  expect(replicas).toBe(3);
  clock.advance(2 * MINUTE_MS);
  await syncAutoscaler(scaler, context);
  expect(replicas).toBe(1);
});
