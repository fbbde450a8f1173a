// Finding, suspending and resuming the owners of an application.
import { beforeAll, expect, test } from 'vitest';
import { defineBuiltinResource } from '../../src/core/api/define-resource.ts';
import type { KubernetesObject } from '../../src/core/api/meta/object.ts';
import { horizontalPodAutoscalers } from '../../src/core/api/other-resources.ts';
import { deployments, namespaces, statefulSets } from '../../src/core/api/resources.ts';
import { type Warning, warningLine } from '../../src/core/base/pure/warning.ts';
import { openCluster } from '../../src/index.ts';
import { asOwner, findOwners } from '../../src/tools/owners/find-owners.ts';
import { isSuspended, type Owner } from '../../src/tools/owners/plan/suspension.ts';
import { resumeOwners, suspendOwners } from '../../src/tools/owners/suspend-owners.ts';
import { suspendClaimOwners } from '../../src/tools/reassign/claim-owners.ts';
import { until } from '../e2e/support/until.ts';
import { claimOf, useCluster } from './control-plane.ts';

const cluster = useCluster({ controllers: 'serviceaccount' });
const GROUP = 'kustomize.toolkit.fluxcd.io';
const kustomizations = defineBuiltinResource(`${GROUP}/v1`, ['kustomizations', 'Kustomization']);
const clientOf = () => openCluster({ kubeconfig: cluster.kubeconfig }).client;
const marks = (name: string) => ({ [`${GROUP}/name`]: name, [`${GROUP}/namespace`]: 'default' });

beforeAll(async () => {
  const schema = {
    openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  };
  const spec = {
    group: GROUP,
    scope: 'Namespaced',
    names: { kind: 'Kustomization', plural: 'kustomizations' },
    versions: [{ name: 'v1', served: true, storage: true, schema }],
  };
  const body = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `kustomizations.${GROUP}` },
    spec,
  };
  await cluster.client.transport.request({
    method: 'POST',
    path: '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
    body,
  });
  await until('the kind is served', () =>
    clientOf()
      .resource(kustomizations)
      .list()
      .catch(() => false),
  );
});

async function kustomization(name: string, namespaces: string[], labels = {}) {
  const entries = namespaces.map((namespace) => ({ id: `${namespace}_web_apps_Deployment` }));
  const object = {
    apiVersion: `${GROUP}/v1`,
    kind: 'Kustomization',
    metadata: { namespace: 'default', name, labels },
    status: { inventory: { entries } },
  };
  await clientOf().resource(kustomizations).create(object);
}

async function deployment(namespace: string, owner: string) {
  await cluster.create(namespaces, { metadata: { name: namespace } });
  const labels = { app: 'web' };
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'files' } }];
  const template = {
    metadata: { labels },
    spec: { containers: [{ name: 'c', image: 'web' }], volumes },
  };
  const spec = { replicas: 3, selector: { matchLabels: labels }, template };
  return await cluster.create(deployments, {
    metadata: { namespace, name: 'web', labels: marks(owner) },
    spec,
  });
}

const ownersOf = async (object: KubernetesObject) =>
  (await findOwners(clientOf(), [object])).owners;
const report = () => {};
const purposeIn = (namespace: string, claim = 'files') =>
  ({ command: 'restore', namespace, claims: [claim] }) as const;

test('another process can resume a suspended owner, once no other PVC needs the suspension', async () => {
  await kustomization('both', ['one', 'two']);
  const one = await deployment('one', 'both');
  const two = await deployment('two', 'both');
  const read = () => cluster.client.resource(deployments).get({ namespace: 'one', name: 'web' });
  const all = async () => [...(await ownersOf(one)), asOwner(await read())];
  await suspendOwners(clientOf(), { purpose: purposeIn('one'), owners: await all(), report });
  await suspendOwners(clientOf(), {
    purpose: purposeIn('two'),
    owners: await ownersOf(two),
    report,
  });
  expect((await read()).spec?.replicas).toBe(0);
  await resumeOwners(clientOf(), {
    purpose: purposeIn('one', 'other'),
    owners: await all(),
    report,
  });
  expect((await read()).spec?.replicas).toBe(0);
  await resumeOwners(clientOf(), { purpose: purposeIn('one'), owners: await all(), report });
  expect((await read()).spec?.replicas).toBe(3);
  expect((await ownersOf(one)).map(isSuspended)).toEqual([true]);
  await resumeOwners(clientOf(), {
    purpose: purposeIn('two'),
    owners: await ownersOf(two),
    report,
  });
  expect((await ownersOf(one)).map(isSuspended)).toEqual([false]);
});

test('a Kustomization named by a label is not treated as the owner if it deploys to another namespace', async () => {
  await kustomization('payments', ['payments']);
  const web = await deployment('tenant', 'payments');
  const spec = {
    maxReplicas: 5,
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
  };
  await cluster.create(horizontalPodAutoscalers, {
    metadata: { namespace: 'tenant', name: 'web' },
    spec,
  });
  expect(await findOwners(clientOf(), [web])).toMatchObject({
    owners: [],
    absent: [{ name: 'payments' }],
    autoscalers: ['HorizontalPodAutoscaler web'],
  });
});

test('reassign refuses while Flux would recreate the PVC, and leaves it suspended', async () => {
  await kustomization('wiki', ['wiki']);
  const web = await deployment('wiki', 'wiki');
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claimOf('wiki', 'files') };
  const warnings: string[] = [];
  const check = (suspend: boolean) =>
    suspendClaimOwners(
      claim,
      { namespace: 'wiki', from: 'files', to: 'new' },
      {
        client: clientOf(),
        suspend,
        warn: (...warning: Warning) => warnings.push(warningLine(...warning)),
      },
    );
  const command = `kubectl patch kustomizations.${GROUP} wiki -n default --type merge`;
  await expect(check(false)).rejects.toMatchObject({
    code: 'ORD_OWNER',
    action: expect.stringContaining(command),
  });
  await check(true);
  await check(false);
  expect((await ownersOf(web)).map(isSuspended)).toEqual([true]);
  // A restore, even of the same PVC, does not undo that.
  for (const change of [suspendOwners, resumeOwners]) {
    await change(clientOf(), { purpose: purposeIn('wiki'), owners: await ownersOf(web), report });
  }
  expect((await ownersOf(web)).map(isSuspended)).toEqual([true]);
  expect(warnings.at(-1)).toMatch(/stays suspended, .*\n.*"suspend":null/);
});

test.each([
  ['child', 'parent', /^Flux Kustomization default\/parent applies (?![^]*stays suspended)/],
  ['own-parent', 'own-parent', /^suspended [^]*stays suspended/],
])(
  'reassign promises that %s stays suspended only if no other object applies it',
  async (name, parent, text) => {
    await kustomization(name, [name], marks(parent));
    await deployment(name, name);
    const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claimOf(name, 'files') };
    const warnings: string[] = [];
    await suspendClaimOwners(
      claim,
      { namespace: name, from: 'files', to: 'new' },
      {
        client: clientOf(),
        suspend: true,
        warn: (...warning: Warning) => warnings.push(warningLine(...warning)),
      },
    );
    expect(warnings.join('\n')).toMatch(text);
  },
);

test('two commands that have read an owner at the same time do not undo each other', async () => {
  await kustomization('raced', ['first', 'second']);
  const first = await deployment('first', 'raced');
  const second = await deployment('second', 'raced');
  const command = (namespace: string, owners: readonly Owner[]) =>
    [clientOf(), { purpose: purposeIn(namespace), owners, report }] as const;
  const ofFirst = await suspendOwners(...command('first', await ownersOf(first)));
  const ofSecond = await suspendOwners(...command('second', await ownersOf(second)));
  await resumeOwners(...command('first', ofFirst));
  expect((await ownersOf(first)).map(isSuspended)).toEqual([true]);
  await resumeOwners(...command('second', ofSecond));
  expect((await ownersOf(first)).map(isSuspended)).toEqual([false]);
});

test('suspending is refused for an owner in another namespace whose inventory does not list this namespace', async () => {
  await kustomization('silent', []);
  const web = await deployment('guest', 'silent');
  const suspension = { purpose: purposeIn('guest'), owners: await ownersOf(web), report };
  await expect(suspendOwners(clientOf(), suspension)).rejects.toThrow(
    'default/silent, but that object does not name namespace guest',
  );
  expect((await ownersOf(web)).map(isSuspended)).toEqual([false]);
});

test('a set is not scaled to zero if whenScaled: Delete was set in the meantime', async () => {
  const labels = { app: 'db' };
  const spec = {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'db' }] } },
    volumeClaimTemplates: [claimOf('default', 'data')],
  };
  const place = { namespace: 'default', name: 'db' };
  const owners = [asOwner(await cluster.create(statefulSets, { metadata: place, spec }))];
  const api = cluster.client.resource(statefulSets);
  const body = { spec: { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } } };
  await api.patch(place, { type: 'merge', body });
  await expect(
    suspendOwners(clientOf(), { purpose: purposeIn('default'), owners, report }),
  ).rejects.toThrow('would delete the PVCs of its members');
  expect((await api.get(place)).spec?.replicas).toBe(1);
});
