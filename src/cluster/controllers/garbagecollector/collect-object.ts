// Garbage-collects one object: deletes it, removes dangling owner references, or handles the orphan
// and foreground finalizers (SS-601 … SS-610).
import type { OwnerReference } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import {
  isTerminating,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import {
  ignoring,
  isConflict,
  isNotFound,
  StatusError,
} from '../../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { Client } from '../../../core/client/client.ts';
import type { GraphNode, OwnerGraph } from './owner-graph.ts';
import {
  FOREGROUND_FINALIZER,
  ORPHAN_FINALIZER,
  decideCollection,
  type OwnerState,
} from './plan/decide-collection.ts';

export interface CollectContext {
  readonly client: Client;
  readonly graph: OwnerGraph;
  readonly enqueue: (node: GraphNode) => void;
  /**
   * Called if an owner exists but is not cached, which means that its deletion could go unnoticed.
   */
  readonly onUnseenOwner: (node: GraphNode) => void;
  /** Called if an owner is in another namespace, to record the event OwnerRefInvalidNamespace. */
  readonly onForeignOwner: (node: GraphNode, reference: OwnerReference) => void;
}

const has = (object: KubernetesObject, finalizer: string) =>
  object.metadata.finalizers?.includes(finalizer) ?? false;

/** True while the object waits for its dependents to be deleted (SS-603). */
function isDeletingDependents(object: KubernetesObject): boolean {
  return isTerminating(object) && has(object, FOREGROUND_FINALIZER);
}

/** True for a terminating object with the foreground or orphan finalizer. */
export function waitsForCollector(object: KubernetesObject): boolean {
  return isDeletingDependents(object) || (isTerminating(object) && has(object, ORPHAN_FINALIZER));
}

function objectName(object: KubernetesObject) {
  const namespace = namespaceOf(object);
  return { name: nameOf(object), ...(namespace === '' ? {} : { namespace }) };
}

/** Takes the next garbage collection step for a cached object. */
export async function collectObject(node: GraphNode, context: CollectContext): Promise<void> {
  const { object } = node;
  if (isTerminating(object) && has(object, ORPHAN_FINALIZER)) return await orphan(node, context);
  if (isDeletingDependents(object)) return await waitForDependents(node, context);
  if (isTerminating(object) || (object.metadata.ownerReferences ?? []).length === 0) return;
  if ((await decide(node, context)).type === 'keep') return;
  // Confirm with the live object before acting on the cache.
  const live = await getLive(context.client, node);
  if (!live || uidOf(live) !== uidOf(object) || isTerminating(live)) return;
  await carryOut({ ...node, object: live }, context);
}

async function decide(node: GraphNode, context: CollectContext) {
  const { object } = node;
  const owners = [];
  for (const reference of object.metadata.ownerReferences ?? []) {
    owners.push({ reference, state: await ownerState(node, reference, context) });
  }
  const dependents = context.graph.dependentsOf(uidOf(object));
  return decideCollection({
    owners,
    hasDependents: dependents.length > 0,
    hasWaitingDependent: dependents.some((dependent) => isDeletingDependents(dependent.object)),
    finalizers: object.metadata.finalizers ?? [],
  });
}

async function carryOut(node: GraphNode, context: CollectContext): Promise<void> {
  const decision = await decide(node, context);
  if (decision.type === 'release') {
    await removeReferences(node, decision.uids, context.client);
  } else if (decision.type === 'delete') {
    const target = decision.unblocks ? await unblockOwners(node, context.client) : node;
    if (target) await deleteObject(target, decision.propagation, context.client);
  }
}

/** Clears blockOwnerDeletion in all owner references. */
function unblockOwners(node: GraphNode, client: Client): Promise<GraphNode | undefined> {
  const references = node.object.metadata.ownerReferences ?? [];
  const ownerReferences = references.map((reference) => ({
    ...reference,
    ...(reference.blockOwnerDeletion === true ? { blockOwnerDeletion: false } : {}),
  }));
  return patchMetadata(node, { ownerReferences }, client);
}

/** Uses the cache if it has the owner, otherwise the API server. */
async function ownerState(
  node: GraphNode,
  reference: OwnerReference,
  { graph, client, onForeignOwner, onUnseenOwner }: CollectContext,
): Promise<OwnerState> {
  const resource = graph.resourceOf(reference);
  if (!resource) return 'unknown';
  const namespace = resource.namespaced ? namespaceOf(node.object) : '';
  // A namespaced owner of a cluster-scoped object cannot be resolved, so keep the object.
  if (resource.namespaced && namespace === '') return 'unknown';
  const { name, uid } = reference;
  const owner = { resource, namespace, name };
  const cached = graph.cached(owner);
  const found =
    cached && uidOf(cached) === uid ? cached : await getLive(client, { resource, namespace, name });
  if (!found || uidOf(found) !== uid) {
    const elsewhere = graph
      .withUid(uid)
      .some(({ object }) => resource.namespaced && namespaceOf(object) !== namespace);
    if (elsewhere) onForeignOwner(node, reference);
    return 'absent';
  }
  if (found !== cached) onUnseenOwner(node);
  return isDeletingDependents(found) ? 'waiting' : 'living';
}

type LiveName = GraphNode | { resource: ResourceDefinition; namespace: string; name: string };

async function getLive(client: Client, target: LiveName): Promise<KubernetesObject | undefined> {
  const { resource } = target;
  const name =
    'object' in target
      ? objectName(target.object)
      : { name: target.name, ...(target.namespace === '' ? {} : { namespace: target.namespace }) };
  if (resource.namespaced && !('namespace' in name)) return undefined;
  return await client.resource(resource).get(name).catch(ignoring(isNotFound));
}

/** SS-609: retries after a conflict, unless the owner references have changed. */
async function deleteObject(
  { resource, object }: GraphNode,
  propagationPolicy: string,
  client: Client,
): Promise<void> {
  const { uid, resourceVersion } = object.metadata;
  const api = client.resource(resource);
  const name = objectName(object);
  try {
    await api.delete(name, { propagationPolicy, preconditions: { uid, resourceVersion } });
  } catch (error) {
    if (isNotFound(error)) return;
    if (!isConflict(error)) throw error;
    const live = await getLive(client, { resource, object });
    if (!live || uidOf(live) !== uid) return;
    const same = jsonEqual(live.metadata.ownerReferences, object.metadata.ownerReferences);
    if (!same) throw error;
    await api.delete(name, { propagationPolicy, preconditions: { uid } });
  }
}

async function removeReferences(
  { resource, object }: GraphNode,
  uids: readonly string[],
  client: Client,
): Promise<void> {
  const references = object.metadata.ownerReferences ?? [];
  const ownerReferences = references.filter(({ uid }) => !uids.includes(uid));
  await patchMetadata({ resource, object }, { ownerReferences }, client);
}

async function removeFinalizer(node: GraphNode, finalizer: string, client: Client): Promise<void> {
  const finalizers = (node.object.metadata.finalizers ?? []).filter((name) => name !== finalizer);
  await patchMetadata(node, { finalizers }, client);
}

/**
 * Patches an object's metadata, or returns undefined if the object no longer exists. The
 * resourceVersion is a precondition, because a merge patch replaces lists whole.
 */
async function patchMetadata(
  { resource, object }: GraphNode,
  change: object,
  client: Client,
): Promise<GraphNode | undefined> {
  const { uid, resourceVersion } = object.metadata;
  const body = { metadata: { ...change, uid, resourceVersion } };
  try {
    const patched = await client
      .resource(resource)
      .patch(objectName(object), { type: 'merge', body });
    return { resource, object: patched };
  } catch (error) {
    if (!isNotFound(error)) throw error;
    return undefined;
  }
}

/**
 * SS-604: removes the owner reference from all dependents, and then removes the object's orphan
 * finalizer.
 */
async function orphan(node: GraphNode, context: CollectContext): Promise<void> {
  const uid = uidOf(node.object);
  for (const dependent of await liveDependents(node, context)) {
    await removeReferences(dependent, [uid], context.client);
  }
  await removeFinalizer(node, ORPHAN_FINALIZER, context.client);
}

/**
 * Lists an object's dependents from the API server instead of the cache, because a dependent that
 * is not orphaned now would later be garbage-collected.
 */
async function liveDependents(
  { resource, object }: GraphNode,
  { client, graph }: CollectContext,
): Promise<GraphNode[]> {
  const uid = uidOf(object);
  const found: GraphNode[] = [];
  for (const { resource: other } of graph.informers.values()) {
    if (resource.namespaced && !other.namespaced) continue;
    const selection = resource.namespaced ? { namespace: namespaceOf(object) } : {};
    try {
      const { items } = await client.resource(other).list(selection);
      const dependents = items.filter(({ metadata }) =>
        metadata.ownerReferences?.some((reference) => reference.uid === uid),
      );
      found.push(...dependents.map((dependent) => ({ resource: other, object: dependent })));
    } catch (error) {
      // An unavailable extension API server must not block everything else.
      if (!isUnavailable(error)) throw error;
    }
  }
  return found;
}

const isUnavailable = (error: unknown) =>
  error instanceof StatusError && error.reason === 'ServiceUnavailable';

/** SS-603: only dependents with blockOwnerDeletion are waited for. */
async function waitForDependents(node: GraphNode, context: CollectContext): Promise<void> {
  const uid = uidOf(node.object);
  const dependents = context.graph.dependentsOf(uid);
  const blocking = dependents.filter(({ object }) =>
    object.metadata.ownerReferences?.some(
      (reference) => reference.uid === uid && reference.blockOwnerDeletion === true,
    ),
  );
  for (const dependent of dependents) {
    if (!isTerminating(dependent.object)) context.enqueue(dependent);
  }
  if (blocking.length === 0) await removeFinalizer(node, FOREGROUND_FINALIZER, context.client);
}
