// Deployments over a real API: replica sets and pods follow, with the events that tell of it.
import { expect, it } from 'vitest';
import type { Deployment, PodTemplateSpec } from '../../src/core/api/generated/types.ts';
import { controllerOf, nameOf } from '../../src/core/api/meta/object.ts';
import { replicationControllers } from '../../src/core/api/other-resources.ts';
import { deployments, pods, replicaSets } from '../../src/core/api/resources.ts';
import { podOf, useCluster } from './control-plane.ts';
import { simulatePods } from './simulated-pods.ts';

const cluster = useCluster({ controllers: '*' });
simulatePods(cluster);

const labels = { app: 'web' };
const templateOf = (image: string): PodTemplateSpec => ({
  metadata: { labels },
  spec: { containers: [{ name: 'c', image }] },
});

async function createDeployment(spec: Partial<Deployment['spec']> = {}): Promise<string> {
  const namespace = await cluster.namespace('deployment');
  await cluster.create(deployments, {
    metadata: { namespace, name: 'web' },
    spec: { replicas: 2, selector: { matchLabels: labels }, template: templateOf('one'), ...spec },
  });
  return namespace;
}

const change = (namespace: string, spec: object) =>
  cluster.client
    .resource(deployments)
    .patch({ namespace, name: 'web' }, { type: 'merge', body: { spec } });

/** Images of the living pods. */
async function images(namespace: string): Promise<string> {
  const { items } = await cluster.client.resource(pods).list({ namespace });
  return items.map(({ spec }) => spec?.containers[0]?.image).join(' ');
}

/** Updated, available, and how the rollout gets on. */
async function progress(namespace: string) {
  const { status } = (await cluster.get(deployments, { namespace, name: 'web' })) ?? {};
  const progressing = status?.conditions?.find(({ type }) => type === 'Progressing');
  return [status?.updatedReplicas, status?.availableReplicas, progressing?.reason];
}

it('a Deployment runs pods, rolls out a new template, and rolls back', async () => {
  const namespace = await createDeployment();
  await cluster.eventually(() => progress(namespace), [2, 2, 'NewReplicaSetAvailable']);
  await change(namespace, { template: templateOf('two') });
  await cluster.eventually(() => images(namespace), 'two two');
  await cluster.eventually(() => progress(namespace), [2, 2, 'NewReplicaSetAvailable']);
  await change(namespace, { template: templateOf('one') });
  await cluster.eventually(() => images(namespace), 'one one');
  const sets = await cluster.client.resource(replicaSets).list({ namespace });
  expect(sets.items).toHaveLength(2);
  const events = (await cluster.eventsOf(namespace, 'web')).join('\n');
  expect(events).toMatch(/^ScalingReplicaSet: Scaled up replica set web-[a-z0-9]+ from 0 to 2/);
});

it('a ReplicaSet replaces deleted pods, and adopts matching orphans', async () => {
  const namespace = await cluster.namespace('replicas');
  const orphan = await cluster.create(pods, {
    ...podOf(namespace, 'orphan'),
    metadata: { namespace, name: 'orphan', labels },
  });
  await cluster.create(replicationControllers, {
    metadata: { namespace, name: 'old' },
    spec: { replicas: 2, selector: labels, template: templateOf('one') },
  });
  const owned = async () => {
    const { items } = await cluster.client.resource(pods).list({ namespace });
    return items.filter((pod) => controllerOf(pod)?.name === 'old').map(nameOf);
  };
  await cluster.eventually(async () => (await owned()).length, 2);
  expect(await owned()).toContain('orphan');
  await cluster.client.resource(pods).delete({ namespace, name: nameOf(orphan) });
  await cluster.eventually(
    async () => (await owned()).filter((name) => name !== 'orphan').length,
    2,
  );
});

it('a Deployment reports why it cannot create pods', async () => {
  const spec = {
    ...templateOf('one').spec,
    containers: [{ name: 'c', image: 'one' }],
    serviceAccountName: 'absent',
  };
  const namespace = await createDeployment({ template: { metadata: { labels }, spec } });
  const failure = async () => {
    const found = await cluster.get(deployments, { namespace, name: 'web' });
    return found?.status?.conditions?.find(({ type }) => type === 'ReplicaFailure')?.message;
  };
  await cluster.eventually(failure, expect.stringMatching(/serviceaccount "absent" not found/));
});
