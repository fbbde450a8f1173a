// Deletes everything in a namespace and counts what is left (SS-612). Pods are deleted first,
// because they may need the other objects to terminate gracefully.
import { isEstablished, namesOfDefinition } from '../../../core/api/apiextensions/custom-kind.ts';
import type { Namespace, Pod } from '../../../core/api/generated/types.ts';
import { secondsToMs } from '../../../core/api/meta/duration.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { isNotFound } from '../../../core/api/meta/status-error.ts';
import { customResourceDefinitions } from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { builtinResources, pods } from '../../../core/api/resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import type { Client, ObjectName, ResourceClient } from '../../../core/client/client.ts';
import type { AggregatedApiResources } from '../../../core/client/controller-context.ts';
import type { RemainingContent } from './plan/deletion-conditions.ts';

interface Left {
  readonly counts: Map<string, number>;
  readonly finalizers: Map<string, number>;
  readonly failures: string[];
}

const nothing = (): Left => ({ counts: new Map(), finalizers: new Map(), failures: [] });

function qualifiedName({ resource, group }: ResourceDefinition): string {
  return `${resource}.${group}`;
}

/** Milliseconds that the slowest pod may still take to end gracefully. */
function graceMs(namespace: Namespace, items: readonly KubernetesObject[], nowMs: number): number {
  const deletedMs = parseTime(namespace.metadata.deletionTimestamp) ?? nowMs;
  const seconds = (items as Pod[]).map(({ status, spec }) => {
    const ended = status?.phase === 'Succeeded' || status?.phase === 'Failed';
    return ended ? 0 : (spec?.terminationGracePeriodSeconds ?? 0);
  });
  return Math.max(0, ...seconds.map((grace) => deletedMs + secondsToMs(grace) - nowMs));
}

async function deleteOf(
  client: Client,
  resource: ResourceDefinition,
  { namespace, nowMs, left }: { namespace: Namespace; nowMs: number; left: Left },
): Promise<void> {
  const api = client.resource(resource);
  const selection = { namespace: nameOf(namespace) };
  const before = await api.list(selection);
  if (before.items.length === 0) return;
  const living = before.items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  if (living.length > 0 && resource.verbs.includes('deletecollection')) {
    await api.deleteCollection(selection, { propagationPolicy: 'Background' });
  } else {
    for (const object of living) await deleteOne(api, { ...selection, name: nameOf(object) });
  }
  const { items } = await api.list(selection);
  if (items.length === 0) return;
  const finalizers = items.flatMap(({ metadata }) => metadata.finalizers ?? []);
  const waitsForGrace = resource.resource === pods.resource && graceMs(namespace, items, nowMs) > 0;
  if (finalizers.length === 0 && !waitsForGrace) {
    const where = `${resource.group}/${resource.version}, Resource=${resource.resource}`;
    left.failures.push(
      `unexpected items still remain in namespace: ${nameOf(namespace)} for gvr: ${where}`,
    );
    return;
  }
  left.counts.set(qualifiedName(resource), items.length);
  for (const finalizer of finalizers) {
    left.finalizers.set(finalizer, (left.finalizers.get(finalizer) ?? 0) + 1);
  }
}

async function deleteOne(api: ResourceClient<KubernetesObject>, name: ObjectName): Promise<void> {
  try {
    await api.delete(name, { propagationPolicy: 'Background' });
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
}

/** Lists CRDs without the cache, because a new one may already have objects here. */
async function customResources(client: Client): Promise<ResourceDefinition[]> {
  const { items } = await client.resource(customResourceDefinitions).list();
  return items
    .filter(isEstablished)
    .flatMap((definition) => namesOfDefinition(definition).slice(0, 1));
}

/** Deletes the objects of all kinds in one pass, and returns what remains in the namespace. */
export async function deleteContent(
  client: Client,
  namespace: Namespace,
  { nowMs, remoteTypes }: { nowMs: number; remoteTypes: AggregatedApiResources },
): Promise<RemainingContent> {
  const left = { ...nothing(), silent: remoteTypes.silent() };
  const attempt = async (resource: ResourceDefinition) => {
    try {
      await deleteOf(client, resource, { namespace, nowMs, left });
    } catch (error) {
      left.failures.push(errorMessage(error));
    }
  };
  await attempt(pods);
  if (left.counts.size > 0 || left.failures.length > 0) return left;
  const all = [
    ...builtinResources,
    ...(await customResources(client)),
    ...remoteTypes.resources().filter(({ verbs }) => verbs.includes('list')),
  ];
  const others = all.filter(
    ({ namespaced, resource, verbs }) =>
      namespaced && resource !== pods.resource && verbs.includes('delete'),
  );
  await Promise.all(others.map(attempt));
  return left;
}

/** True when nothing of the namespace is left. */
export function isEmpty({ counts, failures }: RemainingContent): boolean {
  return counts.size === 0 && failures.length === 0;
}
