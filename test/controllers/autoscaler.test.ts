// Autoscalers over a real API without nodes: the bounds hold, and what can not be measured is said.
import { expect, it } from 'vitest';
import { horizontalPodAutoscalers } from '../../src/core/api/other-resources.ts';
import { deployments } from '../../src/core/api/resources.ts';
import { useCluster } from './control-plane.ts';
import { simulatePods } from './simulated-pods.ts';

const cluster = useCluster({ controllers: '*' });
simulatePods(cluster);

it('an autoscaler brings its target within its bounds, and leaves it alone without metrics', async () => {
  const namespace = await cluster.namespace('scaler');
  const name = { namespace, name: 'web' };
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'one' }] } };
  await cluster.create(deployments, {
    metadata: name,
    spec: { replicas: 5, selector: { matchLabels: labels }, template },
  });
  const target = { type: 'Utilization', averageUtilization: 50 };
  await cluster.create(horizontalPodAutoscalers, {
    metadata: name,
    spec: {
      maxReplicas: 2,
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
      metrics: [{ type: 'Resource', resource: { name: 'cpu', target } }],
    },
  });
  await cluster.eventually(async () => (await cluster.get(deployments, name))?.spec?.replicas, 2);
  const conditions = async () => {
    const { status } = (await cluster.get(horizontalPodAutoscalers, name)) ?? {};
    return (status?.conditions ?? []).map(({ type, reason }) => `${type} ${reason}`);
  };
  await cluster.eventually(conditions, ['AbleToScale SucceededRescale']);
  const body = { spec: { maxReplicas: 3 } };
  const api = cluster.client.resource(horizontalPodAutoscalers);
  await api.patch(name, { type: 'merge', body });
  const unmeasured = ['AbleToScale SucceededGetScale', 'ScalingActive FailedGetResourceMetric'];
  await cluster.eventually(conditions, unmeasured);
  expect((await cluster.get(deployments, name))?.spec?.replicas).toBe(2);
});
