// Upgrading the controller restarts no member. Each file in releases/ has the objects that a
// released version stored (record.sh): on real Kubernetes, or for cf5f9ff on the embedded one.
// They are loaded into an API server without
// controllers, and today's controller and operators then run against it.
import { readdirSync, readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { openCluster } from '../../src/cluster/host/connection/open-cluster.ts';
import { defineResource } from '../../src/core/api/define-resource.ts';
import type { Deployment } from '../../src/core/api/generated/types.ts';
import {
  controllerOf,
  controllerReference,
  keyOf,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../src/core/api/meta/object.ts';
import { ordinalSets, type AnySet } from '../../src/core/api/ordinal/any-set.ts';
import { OPERATOR_NAMES } from '../../src/core/api/ordinal/operator-names.ts';
import type { ResourceDefinition } from '../../src/core/api/resource-definition.ts';
import {
  builtinResources,
  namespaces,
  persistentVolumeClaims,
  pods,
  secrets,
  statefulSets,
} from '../../src/core/api/resources.ts';
import { applyManifests } from '../../src/core/client/apply-manifests.ts';
import type { Client } from '../../src/core/client/client.ts';
import { installationObjects } from '../../src/operator/install/installation.ts';
import { follow } from '../e2e/support/kubectl.ts';
import { ordinalWords, TestServer } from '../e2e/support/server.ts';
import { at } from '../support/source-files.ts';

type Stored = KubernetesObject & { readonly status?: object };

const DATABASES = ['MongoDB', 'Cassandra'];
const RELEASED_SECRET = 'releasedSecret';
const FOLDER = at('test/upgrade/releases');
const installation = installationObjects({
  image: 'localhost/ordinal:new',
  namespace: 'ordinal-system',
  kinds: ['statefulset', 'ordinalset'],
  replicas: 1,
  with: OPERATOR_NAMES,
});

const recorded = (file: string): Stored[] =>
  readFileSync(`${FOLDER}/${file}`, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Stored);

function resourceOf({ apiVersion, kind }: KubernetesObject): ResourceDefinition<Stored> {
  const [group = '', version = ''] = apiVersion.split('/');
  const builtIn = builtinResources.find((definition) => definition.kind === kind);
  return builtIn ?? defineResource({ group, version, kind, plural: `${kind.toLowerCase()}s` });
}

/** The server assigns new UIDs. No generation counts as observed, so that a sync can be awaited. */
async function load(client: Client, objects: readonly Stored[]): Promise<void> {
  const uids = new Map<string, string>();
  for (const object of objects) {
    const text = JSON.stringify(object).replaceAll(/[0-9a-f-]{36}/g, (uid) => uids.get(uid) ?? uid);
    const { status, ...rest } = JSON.parse(text) as Stored;
    const api = client.resource(resourceOf(object));
    const created = await api.create(rest);
    uids.set(uidOf(object), uidOf(created));
    if (!status) continue;
    const unobserved = 'observedGeneration' in status ? { observedGeneration: 0 } : {};
    await api.updateStatus({ ...created, status: { ...status, ...unobserved } });
  }
}

/** The recordings have no Secrets. These are like those that the released operators created. */
async function loadSecrets(client: Client, objects: readonly Stored[]): Promise<void> {
  for (const object of objects.filter(({ kind }) => DATABASES.includes(kind))) {
    const namespace = namespaceOf(object);
    const owner = await client
      .resource(resourceOf(object))
      .get({ namespace, name: nameOf(object) });
    const isMongoDB = object.kind === 'MongoDB';
    const metadata = {
      namespace,
      name: `${nameOf(owner)}-${isMongoDB ? 'keyfile' : 'superuser'}`,
      labels: { [`databases.ordinal.dev/${object.kind.toLowerCase()}`]: nameOf(owner) },
      ownerReferences: isMongoDB ? [controllerReference(owner)] : [],
    };
    const stringData = { [isMongoDB ? 'key' : 'password']: RELEASED_SECRET };
    await client
      .resource(secrets)
      .create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData });
  }
}

/** The operators have taken over the sets and the Secrets, which now outlive their owners. */
async function expectAdopted(client: Client, namespace: string): Promise<void> {
  const { items: sets } = await client.resource(ordinalSets).list({ namespace });
  const operated = sets.filter((set) => DATABASES.includes(controllerOf(set)?.kind ?? ''));
  for (const { metadata } of operated) {
    expect(metadata.annotations).toMatchObject({ 'ordinal.dev/pod-template-variant': 'v1' });
  }
  const { items } = await client.resource(secrets).list({ namespace });
  const kept = items.filter(({ data = {} }) => Object.values(data).includes(btoa(RELEASED_SECRET)));
  // Each operator has also made its own copy of the value.
  expect(kept.map(controllerOf)).toEqual(operated.flatMap(() => [undefined, undefined]));
}

/** What changes when a member is restarted, or is going to be. */
async function membersOf(client: Client, namespace: string) {
  const list = async <T extends KubernetesObject>(resource: ResourceDefinition<T>) =>
    (await client.resource(resource).list({ namespace })).items;
  const sets: AnySet[] = [...(await list(statefulSets)), ...(await list(ordinalSets))];
  return {
    objects: [...(await list(pods)), ...(await list(persistentVolumeClaims))].map(
      ({ metadata: { name, uid, deletionTimestamp } }) => ({ name, uid, deletionTimestamp }),
    ),
    sets: sets.map(({ metadata, spec, status }) => ({
      name: metadata.name,
      template: spec?.template,
      overrides: spec?.overrides,
      revision: status?.updateRevision,
      updated: status?.updatedReplicas,
    })),
  };
}

test.each(readdirSync(FOLDER))(
  'upgrading the controller leaves the members recorded in %s unchanged',
  async (file) => {
    const objects = recorded(file).filter(({ kind }) => kind !== 'Deployment');
    const namespace = namespaceOf(objects[0] ?? { metadata: {} });
    const server = await new TestServer('--nodes=0', '--controllers=').start();
    onTestFinished(() => server.dispose());
    const { kubeconfig } = server.ready;
    const { client } = openCluster({ kubeconfig });
    const definitions = installation.filter(({ kind }) => kind === 'CustomResourceDefinition');
    await applyManifests(client, definitions);
    await client
      .resource(namespaces)
      .create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    await load(client, objects);
    await loadSecrets(client, objects);
    const before = await membersOf(client, namespace);
    expect(before.objects.length).toBeGreaterThan(3);

    const runUntilObserved = async (kinds: readonly string[], ...args: string[]) => {
      const awaited = objects.filter(({ kind }) => kinds.includes(kind));
      if (awaited.length === 0) return;
      const running = follow(
        [...ordinalWords, 'controller', `--kubeconfig=${kubeconfig}`, ...args],
        {},
      );
      onTestFinished(() => running.stop());
      for (const object of awaited) {
        const isObserved = async () => {
          const api = client.resource(resourceOf(object));
          const { metadata, status } = (await api.get({
            namespace,
            name: nameOf(object),
          })) as AnySet;
          return status?.observedGeneration === metadata.generation;
        };
        await expect.poll(isObserved, { timeout: 60_000, message: keyOf(object) }).toBe(true);
      }
    };
    await runUntilObserved(['MongoDB'], '--operator=mongodb');
    await runUntilObserved(['Cassandra'], '--operator=cassandra');
    const options = ['--kinds=statefulset,ordinalset', '--guard-image=localhost/ordinal:new'];
    await runUntilObserved(['StatefulSet', 'OrdinalSet'], ...options);
    expect(await membersOf(client, namespace)).toEqual(before);
    await expectAdopted(client, namespace);
  },
);

test("today's manifests keep the names and the immutable selectors of released Deployments", () => {
  const identities = (objects: readonly KubernetesObject[]) =>
    (objects.filter(({ kind }) => kind === 'Deployment') as Deployment[]).map(
      ({ metadata, spec }) => {
        const [container] = spec?.template.spec?.containers ?? [];
        const lease = container?.args
          ?.join(' ')
          .match(/--leader-elect-resource-\w+ \S+/g)
          ?.toSorted();
        return { name: metadata.name, selector: spec?.selector, container: container?.name, lease };
      },
    );
  const released = identities(readdirSync(FOLDER).flatMap(recorded));
  expect(released).not.toEqual([]);
  expect(identities(installation)).toEqual(expect.arrayContaining(released));
});
