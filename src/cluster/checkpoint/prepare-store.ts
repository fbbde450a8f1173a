// Turns a copy of a running cluster's store into the store of an independent cluster that has not
// started yet. Opening the copy also verifies that it is intact.
import { HOST_IMAGE } from '../../core/api/core/pod/host-programs.ts';
import type { Pod } from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { LINK_LABEL, LINK_NAMESPACE } from '../../core/api/multicluster/link-secret.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import { daemonSets } from '../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { deployments, pods, replicaSets, secrets, statefulSets } from '../../core/api/resources.ts';
import { systemClock } from '../../core/base/clock.ts';
import { silentLogger } from '../../core/base/logger.ts';
import { formatTime } from '../../core/base/pure/time.ts';
import { changeIfExists, listObjects } from '../apiserver/registry/object-store.ts';
import { markStoredPodsForShutdown } from '../host/lifecycle/announce-shutdown.ts';
import { lockIdentities } from '../host/process/known-process.ts';
import { createDiskStore } from '../storage/disk-store.ts';
import type { Store } from '../storage/store.ts';
import { podMarkedNotReady, workloadNotReady } from './plan/not-ready.ts';

const WORKLOADS = [
  statefulSets,
  ordinalSets,
  deployments,
  replicaSets,
  daemonSets,
] as ResourceDefinition[];

export interface PreparedStore {
  /** The images that the pods name. */
  readonly imageNames: string[];
  readonly removedLinks: number;
}

export async function prepareStore(directory: string): Promise<PreparedStore> {
  const store = createDiskStore({ directory, identities: lockIdentities });
  await store.start();
  try {
    const now = formatTime(systemClock.now());
    await markStoredPodsForShutdown(listObjects<Pod>(store, pods, ''), {
      store,
      logger: silentLogger,
    });
    await changeAll(store, pods, (pod) => podMarkedNotReady(pod, now));
    for (const resource of WORKLOADS) await changeAll(store, resource, workloadNotReady);
    // Delete the Secrets of links to other clusters. With their keys, the copy could act as the
    // original cluster.
    const links = listObjects(store, secrets, LINK_NAMESPACE).filter(
      ({ metadata }) => metadata.labels?.[LINK_LABEL] !== undefined,
    );
    for (const link of links)
      await changeIfExists(store, targetOf(secrets, link), () => ({ action: 'delete' }));
    return { imageNames: imagesOf(listObjects<Pod>(store, pods, '')), removedLinks: links.length };
  } finally {
    await store.stop();
  }
}

const targetOf = (resource: ResourceDefinition, object: KubernetesObject) => ({
  resource,
  namespace: namespaceOf(object),
  name: nameOf(object),
});

async function changeAll<T extends KubernetesObject>(
  store: Store,
  resource: ResourceDefinition<T>,
  change: (object: T) => KubernetesObject | undefined,
): Promise<void> {
  const changed = listObjects<T>(store, resource, '').flatMap((object) => change(object) ?? []);
  await Promise.all(
    changed.map((object) =>
      changeIfExists(store, targetOf(resource, object), () => ({ action: 'put', object })),
    ),
  );
}

function imagesOf(all: readonly Pod[]): string[] {
  const names = all.flatMap(({ spec }) => [
    ...[...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].map(({ image }) => image),
    ...(spec?.volumes ?? []).map(({ image }) => image?.reference),
  ]);
  return [...new Set(names)]
    .filter((name): name is string => name !== undefined && name !== HOST_IMAGE)
    .sort();
}
