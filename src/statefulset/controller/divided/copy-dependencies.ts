// Copies to another cluster the objects that a set's pods depend on, and the revisions that it
// needs to become the home cluster.
import type { ControllerRevision } from '../../../core/api/generated/types.ts';
import {
  controllerReference,
  isControlledBy,
  nameOf,
  namespaceOf,
  uidOf,
} from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import { serviceExports } from '../../../core/api/multicluster/service-resources.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { groupVersion } from '../../../core/api/resource-definition.ts';
import { controllerRevisions } from '../../../core/api/resources.ts';
import { monotonicMs } from '../../../core/base/clock.ts';
import type { Client } from '../../../core/client/client.ts';
import { specVersionOf } from '../plan/acceptance/stalled-set.ts';
import { dependencyCopyToWrite, memberDependenciesOf } from '../plan/divided/needs.ts';
import type { Snapshot } from '../plan/snapshot.ts';
import type { DividedSync } from './multi-cluster-sync.ts';

/**
 * The longest delay before a changed ConfigMap or Secret is copied, similar to the kubelet's own.
 */
const REFRESH_MS = 30_000;

interface Target {
  readonly context: string;
  /** The set's copy in the target cluster. */
  readonly copy: AnySet;
  readonly revisions: Snapshot['revisions'];
}

export async function copyDependencies(
  { observation, engine, memory }: DividedSync,
  target: Target,
): Promise<void> {
  const { context, copy } = target;
  const { set, self } = observation;
  const { current, update } = target.revisions;
  const revisions = nameOf(current) === nameOf(update) ? [update] : [current, update];
  // The pod count is part of the state, so that dependencies are copied again when it changes. A
  // pod may be missing because one of its dependencies is.
  const podCount = observation.seen.get(context)?.pods.length;
  const state = [uidOf(copy), specVersionOf(set), podCount, ...revisions.map(nameOf)].join();
  const last = memory.supplied.get(context);
  const atMs = monotonicMs(engine.clock);
  if (last?.state === state && atMs - last.atMs < REFRESH_MS) return;
  const client = memory.clientOf(context);
  await exportService(client, copy, set.spec?.serviceName);
  if (context !== self) {
    for (const { resource, name } of memberDependenciesOf(set, revisions)) {
      const place = { namespace: namespaceOf(set), name };
      const original = await engine.client
        .resource(resource)
        .get(place)
        .catch(ignoring(isNotFound));
      if (!original) continue;
      const api = client.resource(resource);
      const there = await api.get(place).catch(ignoring(isNotFound));
      const wanted = dependencyCopyToWrite(original, { there, owner: copy, home: self });
      if (wanted) await (there ? api.update(wanted) : api.create(wanted));
    }
    await copyRevisions(client, copy, revisions);
  }
  memory.supplied.set(context, { state, atMs });
}

/**
 * Exports the Service, so that members resolve in all clusters. Not every cluster has
 * ServiceExports.
 */
async function exportService(client: Client, owner: AnySet, name = ''): Promise<void> {
  const api = client.resource(serviceExports);
  const place = { namespace: namespaceOf(owner), name };
  if (name === '' || (await api.get(place).catch(ignoring(isNotFound)))) return;
  const type = { apiVersion: groupVersion(serviceExports), kind: serviceExports.kind };
  const metadata = { ...place, ownerReferences: [controllerReference(owner)] };
  await api.create({ ...type, metadata }).catch(ignoring(isNotFound));
}

async function copyRevisions(client: Client, copy: AnySet, wanted: readonly ControllerRevision[]) {
  const api = client.resource(controllerRevisions);
  const namespace = namespaceOf(copy);
  const { items } = await api.list({ namespace });
  for (const {
    metadata: { name, labels },
    ...revision
  } of wanted) {
    if (items.some((item) => nameOf(item) === name)) continue;
    const ownerReferences = [controllerReference(copy)];
    await api.create({ ...revision, metadata: { namespace, name, labels, ownerReferences } });
  }
  for (const old of items) {
    if (!isControlledBy(old, copy) || wanted.some((revision) => nameOf(revision) === nameOf(old)))
      continue;
    await api.delete({ namespace, name: nameOf(old) }).catch(ignoring(isNotFound));
  }
}
