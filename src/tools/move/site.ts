// One of the two clusters of a move, and what is read there.
import type { ManagedFieldsEntry, Node, Pod } from '../../core/api/generated/types.ts';
import { semanticEqual } from '../../core/api/meta/json-equal.ts';
import {
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import {
  conflict,
  ignoring,
  isNotFoundOrForbidden,
  isNotFound,
} from '../../core/api/meta/status-error.ts';
import { ordinalSets, type AnySet } from '../../core/api/ordinal/any-set.ts';
import { podNameOf } from '../../core/api/ordinal/members.ts';
import { type MoveRecord } from '../../core/api/ordinal/move-record.ts';
import { isMemberOf } from '../../core/api/ordinal/pod-identity.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import {
  configMaps,
  nodes,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  statefulSets,
} from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import type { SetName } from '../backup/objects/set-name.ts';
import { isPlaceholder } from './plan/placeholders.ts';
import type { SideView } from './plan/view.ts';

export interface MoveCluster {
  /** The cluster's kubeconfig context, for messages. */
  readonly name: string;
  readonly client: Client;
  /** The options that select it in a suggested command, unless it is the user's chosen cluster. */
  readonly commandOptions?: readonly string[];
}

/** The ConfigMap of a group is read and annotated like a set. It has no spec, and so one member. */
const definitionOf = ({ kind }: Pick<SetName, 'kind'>) =>
  ([ordinalSets, configMaps].find((one) => one.kind === kind) ??
    statefulSets) as ResourceDefinition<AnySet>;

export const setClientOf = ({ client }: MoveCluster, set: Pick<SetName, 'kind'>) =>
  client.resource(definitionOf(set));

export const objectNameOf = ({ namespace, name }: SetName) => ({ namespace, name });

export async function readSet(site: MoveCluster, name: SetName): Promise<AnySet | undefined> {
  return await setClientOf(site, name).get(objectNameOf(name)).catch(ignoring(isNotFound));
}

/** Returns undefined if the kind is not served or is forbidden. */
export async function visible<T extends KubernetesObject>(
  { client }: MoveCluster,
  kind: ResourceDefinition<T>,
  namespace?: string,
): Promise<readonly T[] | undefined> {
  const selection = namespace === undefined ? {} : { namespace };
  return (await listAll(client.resource(kind), selection).catch(ignoring(isNotFoundOrForbidden)))
    ?.items;
}

interface SetChange {
  readonly annotations?: Record<string, string | null>;
  readonly spec?: object;
  readonly managedFields?: readonly ManagedFieldsEntry[];
}

/**
 * Updates the set only if it is unchanged since it was read, so that stale decisions and superseded
 * commands have no effect.
 */
export async function changeSet(
  site: MoveCluster,
  set: AnySet,
  change: SetChange,
): Promise<AnySet> {
  const { annotations = {}, spec, managedFields = [] } = change;
  const { uid, resourceVersion } = set.metadata;
  const managers = managedFields.length > 0 && { managedFields };
  const body = {
    metadata: { uid, resourceVersion, annotations, ...managers },
    ...(spec && { spec }),
  };
  return await patchSet(site, set, { body });
}

/** Whether the two versions differ at most in their status. */
export const isSameSet = (one: AnySet, other: AnySet) =>
  uidOf(one) === uidOf(other) &&
  one.metadata.generation === other.metadata.generation &&
  semanticEqual(one.metadata.annotations, other.metadata.annotations);

/**
 * Throws a conflict if the set has changed since it was read. A command can be suspended between
 * its reads of the set and of the pods, and would then judge its successor's pods by an old record.
 */
export async function assertSetUnchanged(site: MoveCluster, set: AnySet): Promise<void> {
  const name = { kind: set.kind, namespace: namespaceOf(set), name: nameOf(set) };
  const now = await readSet(site, name);
  if (now && isSameSet(now, set)) return;
  throw conflict(definitionOf(set), name.name, 'the object has been modified');
}

/**
 * A set that was deleted since it was read is reported as a conflict, like any other change, so
 * that the move reads both clusters again.
 */
export async function patchSet(
  site: MoveCluster,
  set: AnySet,
  { body, subresource }: { body: object; subresource?: 'status' },
): Promise<AnySet> {
  const name = namespacedName(set);
  const target = subresource ? { ...name, subresource } : name;
  try {
    return await setClientOf(site, set).patch(target, { type: 'merge', body });
  } catch (error) {
    if (!isNotFound(error)) throw error;
    throw conflict(definitionOf(set), name.name, 'the object has been deleted');
  }
}

/** While members are stopped, this is polled often and reads only their objects. */
export async function readSideView(
  { client }: MoveCluster,
  set: AnySet,
  stopped?: MoveRecord['stopped'],
  { hasAllPods = false } = {},
): Promise<SideView> {
  const { namespace = '' } = set.metadata;
  const podOf = (ordinal: number) =>
    client
      .resource(pods)
      .get({ namespace, name: podNameOf(set, ordinal) })
      .catch(ignoring(isNotFound));
  const nodeOf = (name: string) =>
    client.resource(nodes).get({ name }).catch(ignoring(isNotFoundOrForbidden));
  const [found, claims, budgets, known] = await Promise.all([
    stopped && !hasAllPods
      ? Promise.all(stopped.ordinals.map(podOf))
      : listAll(client.resource(pods), { namespace }).then(({ items }) => items),
    listAll(client.resource(persistentVolumeClaims), { namespace }),
    stopped ? undefined : listAll(client.resource(podDisruptionBudgets), { namespace }),
    Promise.all((stopped?.nodes ?? []).map(nodeOf)),
  ]);
  const all = found.filter((pod): pod is Pod => pod !== undefined);
  return {
    set,
    pods: all.filter((pod) => !isPlaceholder(pod)),
    placeholders: all.filter((pod) => isPlaceholder(pod) && isMemberOf(set, pod)),
    claims: claims.items,
    budgets: budgets?.items ?? [],
    nodes: known.filter((node): node is Node => node !== undefined),
  };
}
