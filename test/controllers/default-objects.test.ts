// Objects that a start brings into the store without checks: a POST of the same makes the same.
import { expect, test } from 'vitest';
import { listObjects } from '../../src/cluster/apiserver/registry/object-store.ts';
import { createTestApi } from '../../src/cluster/apiserver/testing/test-api.ts';
import { createDefaultObjects } from '../../src/cluster/embedded/defaults.ts';
import { ADMIN_USER_AGENT } from '../../src/cluster/embedded/in-process-transport.ts';
import { createMemoryStore } from '../../src/cluster/storage/memory-store.ts';
import type { KubernetesObject } from '../../src/core/api/meta/object.ts';
import { customResourceDefinitions } from '../../src/core/api/other-resources.ts';
import { resourcePath } from '../../src/core/api/resource-definition.ts';
import { clusterRoles, serviceAccounts, storageClasses } from '../../src/core/api/resources.ts';
import { volumeGroupSnapshotClasses } from '../../src/core/api/snapshot/group-snapshot-resources.ts';
import { volumeSnapshotClasses } from '../../src/core/api/snapshot/snapshot-resources.ts';
import { seededRandom } from '../../src/core/base/random.ts';

/** Without what is new in each object, and what a client does not send. */
function sent(object: KubernetesObject): KubernetesObject {
  const { name, namespace, labels, annotations } = object.metadata;
  const { status: _, ...rest } = object as KubernetesObject & { status?: unknown };
  return { ...rest, metadata: { name, namespace, labels, annotations } };
}

test('the default objects equal those that API requests would create', async () => {
  const api = await createTestApi();
  await api.call('DELETE /api/v1/namespaces/default/serviceaccounts/default');
  const store = createMemoryStore();
  await store.start();
  await createDefaultObjects({
    store,
    clock: api.clock,
    random: seededRandom(2),
    featureGates: new Map(),
    emulatedVersion: '1.36',
    controllers: new Set(['serviceaccount', 'ordinalset']),
    nodes: [{}],
    snapshotBackend: {},
  });
  const kinds = [
    customResourceDefinitions,
    serviceAccounts,
    storageClasses,
    clusterRoles,
    volumeSnapshotClasses,
    volumeGroupSnapshotClasses,
  ];
  for (const resource of kinds) {
    const objects = listObjects<KubernetesObject>(store, resource, '');
    expect(objects.length).toBeGreaterThan(0);
    for (const object of objects) {
      const { namespace = '', name = '' } = object.metadata;
      await api.ok(
        `POST ${resourcePath(resource, { namespace })}?fieldManager=${ADMIN_USER_AGENT}`,
        sent(object),
      );
      const made = await api.ok(`GET ${resourcePath(resource, { namespace, name })}`);
      const isCustom = resource.group.includes('snapshot');
      const { managedFields } = isCustom ? object.metadata : made.metadata;
      const { uid, resourceVersion } = object.metadata;
      expect({
        ...made,
        metadata: { ...made.metadata, uid, resourceVersion, managedFields },
      }).toEqual(object);
    }
  }
});
