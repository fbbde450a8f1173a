// OrdinalSets on a real server: the definition is there at once, and sets change their kind.
import { expect, onTestFinished, test, vi } from 'vitest';
import { controllerReference } from '../../src/core/api/meta/object.ts';
import { forbidden, isNotFound } from '../../src/core/api/meta/status-error.ts';
import { ordinalSets } from '../../src/core/api/ordinal/any-set.ts';
import { ordinalSetDefinition } from '../../src/core/api/ordinal/ordinalset-definition.ts';
import { customResourceDefinitions } from '../../src/core/api/other-resources.ts';
import { groupVersion } from '../../src/core/api/resource-definition.ts';
import {
  controllerRevisions,
  namespaces,
  persistentVolumeClaims,
  pods,
  statefulSets,
} from '../../src/core/api/resources.ts';
import { systemClock as clock } from '../../src/core/base/clock.ts';
import type { Client } from '../../src/core/client/client.ts';
import { adoptSet } from '../../src/statefulset/controller/adopt/adopt-set.ts';
import { undo } from '../../src/statefulset/rollout/rollout.ts';
import { startControlPlane } from '../../src/testing.ts';
import { useCluster } from './control-plane.ts';
import { createRunningSet } from './running-set.ts';

const cluster = useCluster();

/** A set of two pods that run. */
async function runningPair(prefix: string) {
  await cluster.node(`${prefix}-node`);
  const namespace = await cluster.namespace(prefix);
  const running = await createRunningSet(cluster, namespace);
  await running.run(0);
  await running.run(1);
  const readyReplicas = async () => (await running.set()).status?.readyReplicas;
  await cluster.eventually(readyReplicas, 2);
  return { namespace, running };
}

test('OS-501, OS-502: a StatefulSet becomes an OrdinalSet and back; its pods keep running', async () => {
  const { namespace, running } = await runningPair('adopted');
  const name = { namespace, name: 'web' };
  const uids = [await running.uid(0), await running.uid(1)];
  const applied = 'kubectl.kubernetes.io/last-applied-configuration';
  const annotations = { [applied]: '{"apiVersion":"apps/v1","kind":"StatefulSet","spec":{}}' };
  const body = { metadata: { annotations } };
  await cluster.client.resource(statefulSets).patch(name, { type: 'merge', body });
  const ownerOf = async (ordinal: number) => {
    const pod = await running.pod(ordinal);
    return pod?.metadata.ownerReferences?.map(({ kind }) => kind).join();
  };
  for (const [from, to] of [
    ['StatefulSet', 'OrdinalSet'],
    ['OrdinalSet', 'StatefulSet'],
  ] as const) {
    await adoptSet({ client: cluster.client, clock, ...name, from });
    await cluster.eventually(() => ownerOf(0), to);
    await cluster.eventually(() => ownerOf(1), to);
    const resource = to === 'OrdinalSet' ? ordinalSets : statefulSets;
    const updated = async () => (await cluster.get(resource, name))?.status?.updatedReplicas;
    await cluster.eventually(updated, 2);
    const { metadata } = (await cluster.get(resource, name)) ?? {};
    const apiVersion = to === 'OrdinalSet' ? 'apps.ordinal.dev/v1alpha1' : 'apps/v1';
    const manifest = JSON.parse(metadata?.annotations?.[applied] ?? '') as object;
    expect(manifest).toEqual({ apiVersion, kind: to, spec: {} });
    const { items } = await cluster.client.resource(controllerRevisions).list({ namespace });
    expect(items).toHaveLength(1);
  }
  expect([await running.uid(0), await running.uid(1)]).toEqual(uids);
  expect((await cluster.client.resource(pods).list({ namespace })).items).toHaveLength(2);
});

/** A set without pods that owns one of two PVCs. */
async function setWithClaim(prefix: string) {
  const namespace = await cluster.namespace(prefix);
  const name = { namespace, name: 'web' };
  const labels = { app: 'web' };
  const set = await cluster.create(statefulSets, {
    metadata: name,
    spec: {
      replicas: 0,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'app:1' }] } },
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
    },
  });
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } };
  const ownerReferences = [controllerReference(set)];
  for (const metadata of [{ name: 'data-web-0', ownerReferences }, { name: 'other' }]) {
    await cluster.create(persistentVolumeClaims, { metadata: { namespace, ...metadata }, spec });
  }
  return name;
}

test('OS-501: the new set owns the PVCs that the old one owned, also those without a pod', async () => {
  const name = await setWithClaim('claims');
  const { namespace } = name;
  for (const from of ['StatefulSet', 'OrdinalSet'] as const) {
    const adopter = await adoptSet({ client: cluster.client, clock, ...name, from });
    const { items } = await cluster.client.resource(persistentVolumeClaims).list({ namespace });
    const owners = items.map(({ metadata }) => metadata.ownerReferences);
    expect(owners).toEqual([[controllerReference(adopter)], undefined]);
  }
});

test.each([
  ['list', /may not list PVCs/],
  ['patch', /may not patch PVCs, so these may have no owner now: data-web-0\. /],
])('OS-501: a user who may not %s PVCs is warned', async (verb, expected) => {
  const name = await setWithClaim(`no-${verb}`);
  const refuse = () => Promise.reject(forbidden(persistentVolumeClaims, '', 'no role allows it'));
  const client: Client = {
    transport: cluster.client.transport,
    resource(definition) {
      const api = cluster.client.resource(definition);
      const isClaim = definition.resource === persistentVolumeClaims.resource;
      return isClaim ? { ...api, [verb]: refuse } : api;
    },
  };
  const onWarning = vi.fn();
  await adoptSet({ client, clock, ...name, from: 'StatefulSet', onWarning });
  expect(onWarning).toHaveBeenCalledExactlyOnceWith(expect.stringMatching(expected));
});

test('OS-504: a user who applied a set can keep using its manifest, and remove fields', async () => {
  const namespace = await cluster.namespace('owned');
  const name = { namespace, name: 'web' };
  const manifest = (resource: typeof ordinalSets, replicas: number, labels = {}) => ({
    apiVersion: groupVersion(resource),
    kind: resource.kind,
    metadata: { ...name, labels },
    spec: {
      replicas,
      selector: { matchLabels: { app: 'web' } },
      template: {
        metadata: { labels: { app: 'web' } },
        spec: { containers: [{ name: 'c', image: `app:${replicas}` }] },
      },
    },
  });
  const apply = async (resource: typeof ordinalSets, body: object) =>
    await cluster.client
      .resource(resource)
      .patch(name, { type: 'apply', body }, { fieldManager: 'helm' });
  await apply(statefulSets, manifest(statefulSets, 0, { old: 'yes' }));
  await adoptSet({ client: cluster.client, clock, ...name, from: 'StatefulSet' });
  const { metadata, spec } = await apply(ordinalSets, manifest(ordinalSets, 1));
  expect(metadata.labels).toBeUndefined();
  expect(spec).toMatchObject({
    replicas: 1,
    template: { spec: { containers: [{ image: 'app:1' }] } },
  });
  await adoptSet({ client: cluster.client, clock, ...name, from: 'OrdinalSet' });
  expect((await apply(statefulSets, manifest(statefulSets, 0))).spec?.replicas).toBe(0);
});

test('OS-108: several managers share a pod template, also after an undo', async () => {
  const name = { namespace: await cluster.namespace('shared'), name: 'web' };
  const api = cluster.client.resource(ordinalSets);
  const apply = async (fieldManager: string, spec: object) => {
    const body = {
      apiVersion: groupVersion(ordinalSets),
      kind: 'OrdinalSet',
      metadata: name,
      spec,
    };
    const set = await api.patch(name, { type: 'apply', body }, { fieldManager });
    const observed = async () => (await api.get(name)).status?.observedGeneration;
    await cluster.eventually(observed, set.metadata.generation);
    return set.spec?.template.spec?.containers;
  };
  const pod = { name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } };
  const release = async (value: string) => {
    const env = [pod, pod, { name: 'VERSION', value }];
    const containers = [{ name: 'db', image: 'db:1', env, ports: [{ containerPort: 80 }] }];
    const template = { metadata: { labels: { app: 'web' } }, spec: { containers } };
    return await apply('helm', {
      replicas: 0,
      selector: { matchLabels: { app: 'web' } },
      template,
    });
  };
  await release('1');
  const resources = { limits: { memory: '1Gi' } };
  const containers = [
    { name: 'db', resources },
    { name: 'sidecar', image: 'sidecar:1' },
  ];
  await apply('other', { template: { spec: { containers } } });
  const good = await release('1');
  expect(good).toMatchObject([{ image: 'db:1', resources }, { name: 'sidecar' }]);
  await release('2');
  const { signal } = new AbortController();
  await undo(
    { client: cluster.client, clock, resource: ordinalSets, ...name, signal, warn() {} },
    undefined,
  );
  expect((await api.get(name)).spec?.template.spec?.containers).toEqual(good);
  expect(await release('1')).toEqual(good);
});

test('OS-503: converting to a StatefulSet is refused while the set uses fields that a StatefulSet lacks', async () => {
  const namespace = await cluster.namespace('kept');
  await cluster.create(ordinalSets, {
    metadata: { namespace, name: 'web' },
    spec: {
      selector: { matchLabels: { app: 'web' } },
      template: {
        metadata: { labels: { app: 'web' } },
        spec: { containers: [{ name: 'c', image: 'app:1' }] },
      },
      ordinals: { removed: [1] },
      paused: true,
    },
  });
  const back = {
    client: cluster.client,
    clock,
    namespace,
    name: 'web',
    from: 'OrdinalSet',
  } as const;
  await expect(adoptSet(back)).rejects.toMatchObject({
    action: 'remove spec.ordinals.removed, spec.paused first',
  });
  const stop = { type: 'merge', body: { spec: { stopped: true } } } as const;
  await cluster.client.resource(ordinalSets).patch({ namespace, name: 'web' }, stop);
  await expect(adoptSet(back)).rejects.toThrow('web is stopped');
  const absent = { ...back, name: 'none' };
  await expect(adoptSet(absent)).rejects.toSatisfy(isNotFound);
});

test('OS-505: a set is not converted if an operator owns it, or if no controller takes it over', async () => {
  const plane = await startControlPlane({ controllers: '*,-ordinalset' });
  onTestFinished(() => plane.stop());
  const { client } = plane;
  await client.resource(customResourceDefinitions).create(ordinalSetDefinition());
  await expect.poll(() => client.resource(ordinalSets).list()).toMatchObject({ items: [] });
  const name = { namespace: 'default', name: 'web' };
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'app:1' }] } };
  const spec = { selector: { matchLabels: labels }, template };
  const api = client.resource(statefulSets);
  const set = await api.create({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: name,
    spec,
  });

  const hurried = { ...clock, steadyNow: () => performance.now() * 100 };
  const adopt = () => adoptSet({ client, clock: hurried, ...name, from: 'StatefulSet' });
  await expect(adopt()).rejects.toThrow('no controller for OrdinalSets is running');
  expect((await api.get(name)).metadata).not.toHaveProperty('deletionTimestamp');
  await expect.poll(() => client.resource(ordinalSets).list()).toMatchObject({ items: [] });

  // What such an attempt has left is not resumed while it is being deleted.
  const annotations = { 'apps.ordinal.dev/adopts': set.metadata.uid! };
  const metadata = { ...name, annotations, finalizers: ['example.com/slow'] };
  const type = { apiVersion: groupVersion(ordinalSets), kind: 'OrdinalSet' };
  await client.resource(ordinalSets).create({ ...type, metadata, spec });
  await client.resource(ordinalSets).delete(name);
  await expect(adopt()).rejects.toThrow('OrdinalSet web is still being deleted');

  // An attempt waits for that deletion. Its clock stands still until then.
  let isWaiting = false;
  let releasedMs = Infinity;
  const steadyNow = () => {
    isWaiting = true;
    return Math.max(performance.now() - releasedMs, 0) * 100;
  };
  const patient = { client, clock: { ...clock, steadyNow }, ...name, from: 'StatefulSet' } as const;
  const attempt = adoptSet(patient).catch(String);
  await expect.poll(() => isWaiting).toBe(true);
  const release = { type: 'merge', body: { metadata: { finalizers: null } } } as const;
  await client.resource(ordinalSets).patch(name, release);
  releasedMs = performance.now();
  expect(await attempt).toContain('no controller for OrdinalSets is running');

  const owner = await client.resource(namespaces).get({ name: 'default' });
  const body = {
    metadata: { uid: set.metadata.uid, ownerReferences: [controllerReference(owner)] },
  };
  await api.patch(name, { type: 'merge', body });
  await expect(adopt()).rejects.toThrow('is controlled by Namespace default');
});
