// A restore of custom resources, with the test in the role of their operators.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { defineBuiltinResource } from '../../src/core/api/define-resource.ts';
import { controllerReference } from '../../src/core/api/meta/object.ts';
import type { ResourceDefinition } from '../../src/core/api/resource-definition.ts';
import { persistentVolumeClaims } from '../../src/core/api/resources.ts';
import { type Warning, warningLine } from '../../src/core/base/pure/warning.ts';
import { backup, openCluster, restore } from '../../src/index.ts';
import { previewRestore } from '../../src/tools/backup/restore/restore-preview.ts';
import { until } from '../e2e/support/until.ts';
import { useCluster } from './control-plane.ts';

const kafkas = defineBuiltinResource('kafka.strimzi.io/v1', ['kafkas', 'Kafka']);
const pools = defineBuiltinResource('kafka.strimzi.io/v1', ['kafkanodepools', 'KafkaNodePool']);
const clusters = defineBuiltinResource('postgresql.cnpg.io/v1', ['clusters', 'Cluster']);
const restores = defineBuiltinResource('example.com/v1', ['restores', 'Restore']);

const cluster = useCluster({});
const folder = mkdtempSync(join(tmpdir(), 'ordinal-operators-'));
afterAll(() => rmSync(folder, { recursive: true }));

beforeAll(async () => {
  for (const definition of [kafkas, pools, clusters, restores]) {
    const { group, kind, resource: plural } = definition;
    const openAPIV3Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
    const version = { name: 'v1', served: true, storage: true, subresources: { status: {} } };
    const versions = [{ ...version, schema: { openAPIV3Schema } }];
    const body = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `${plural}.${group}` },
      spec: { group, scope: 'Namespaced', names: { kind, plural }, versions },
    };
    const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
    await cluster.client.transport.request({ method: 'POST', path, body });
    const api = cluster.client.resource(definition);
    await until('the kind is served', () => api.list().catch(() => false));
  }
});

const setStatus = ({ group, resource }: ResourceDefinition, namespace: string, status: object) =>
  cluster.client.transport.request({
    method: 'PATCH',
    path: `/apis/${group}/v1/namespaces/${namespace}/${resource}/db/status`,
    contentType: 'application/merge-patch+json',
    body: { status },
  });
const ready = (status: string) => ({ conditions: [{ type: 'Ready', status }] });
const get = (kind: ResourceDefinition, namespace: string) =>
  cluster.get(kind, { namespace, name: 'db' });

async function create(kind: ResourceDefinition, namespace: string, status: object) {
  const object = await cluster.create(kind, { metadata: { namespace, name: 'db' } });
  await setStatus(kind, namespace, status);
  return object;
}

async function backUp(namespace: string) {
  const open = openCluster({ kubeconfig: cluster.kubeconfig, namespace });
  const set = `namespace/${namespace}`;
  const said: string[] = [];
  await backup(open, { to: folder, set });
  return {
    open,
    said,
    options: {
      from: folder,
      set,
      warn: (...warning: Warning) => said.push(warningLine(...warning)),
    },
  };
}

test('a restored Kafka is paused until its cluster ID is set, and a completed Restore object is skipped', async () => {
  const namespace = await cluster.namespace('kafka');
  await create(kafkas, namespace, { clusterId: 'first', ...ready('True') });
  await create(pools, namespace, { nodeIds: [3, 5] });
  await create(restores, namespace, { phase: 'Completed' });
  const { open, said, options } = await backUp(namespace);
  const { objects } = await previewRestore(open, { ...options, newNamespace: 'copy' });
  expect(objects.find(({ action }) => action === 'skip')?.object.kind).toBe('Restore');

  const restoring = restore(open, { ...options, newNamespace: 'copy' });
  const pause = async () =>
    (await get(kafkas, 'copy'))?.metadata.annotations?.['strimzi.io/pause-reconciliation'];
  await cluster.eventually(pause, 'true');
  expect(await get(pools, 'copy')).toHaveProperty('status', { nodeIds: [3, 5] });
  await setStatus(kafkas, 'copy', { conditions: [] });
  await cluster.eventually(pause, undefined);
  expect(await get(kafkas, 'copy')).toHaveProperty('status', {
    clusterId: 'first',
    conditions: [],
  });
  await setStatus(kafkas, 'copy', ready('True'));
  await restoring;
  expect(await get(restores, 'copy')).toBeUndefined();
  expect(said.join()).toContain('Restore copy/db is not created here');
  expect(said.join()).not.toContain('no operator has confirmed');
});

test('a CloudNativePG Cluster adopts its restored PVC only if it has a primary, and its health is reported', async () => {
  const namespace = await cluster.namespace('pg');
  const owner = await create(clusters, namespace, { targetPrimary: 'db', ...ready('True') });
  await cluster.create(persistentVolumeClaims, {
    metadata: { namespace, name: 'db', ownerReferences: [controllerReference(owner)] },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
  });
  const { open, said, options } = await backUp(namespace);
  const ownersIn = async (place: string) =>
    (await get(persistentVolumeClaims, place))!.metadata.ownerReferences;
  await restore(open, { ...options, newNamespace: 'new', timeoutMs: 400 });
  expect(await ownersIn('new')).toBeUndefined();
  expect(said.at(-1)).toContain('no operator has confirmed the health of Cluster new/db');

  const newNamespace = await cluster.namespace('running');
  await create(clusters, newNamespace, { targetPrimary: 'db', ...ready('False') });
  const restoring = restore(open, { ...options, newNamespace, timeoutMs: 400 });
  await expect(restoring).rejects.toThrow('it is not Ready');
  expect(await ownersIn(newNamespace)).toHaveLength(1);
});
