// Reads only what explanations need. It works on any cluster with read-only permissions.
import { DEFAULT_VERSION, EMULATED_VERSIONS } from '../../core/api/emulated-version.ts';
import type { Node, Pod } from '../../core/api/generated/types.ts';
import {
  isJsonObject,
  isTerminating,
  namespaceOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { retentionPolicy } from '../../core/api/ordinal/retention-policy.ts';
import { resourceQuotas } from '../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import {
  controllerRevisions,
  events,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  podDisruptionBudgets,
  pods,
  roleBindings,
  roles,
  services,
  storageClasses,
} from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';
import { readDriverNames } from '../../core/client/csi-drivers.ts';
import { listAll } from '../../core/client/list-all.ts';
import { plannerOptions } from '../../statefulset/controller/engine-options.ts';
import type { ClusterFacts } from './plan/facts.ts';
import { reportsNoSpace } from './plan/volumes/explain-full-volume.ts';
import { readCrashLogs } from './read-logs.ts';

export interface ReadContext {
  readonly client: Client;
  /** Undefined for all namespaces. */
  readonly namespace: string | undefined;
  readonly nowMs: number;
  /** Reads all nodes and volumes, even if no pod is pending yet. */
  readonly forPodsToCome?: boolean;
  /** The pods that are asked about: their logs are read first. */
  readonly isWanted?: (pod: Pod) => boolean;
}

/** Returns the facts and the forbidden resources. Throws StatusError if pods are forbidden. */
export async function readClusterFacts(
  context: ReadContext,
): Promise<{ facts: ClusterFacts; unread: readonly string[] }> {
  const { client, namespace, nowMs, forPodsToCome } = context;
  const unread: string[] = [];
  const selection = namespace === undefined ? {} : { namespace };
  const read = <T extends KubernetesObject>(resource: ResourceDefinition<T>, all = false) =>
    unlessForbidden(unread, resource, async () => {
      return (await listAll(client.resource(resource), all ? {} : selection)).items;
    });
  const [server, podList, claims, revisions, eventList, quotas, budgets, serviceList] =
    await Promise.all([
      readServerFacts(client, unread),
      listAll(client.resource(pods), selection),
      read(persistentVolumeClaims),
      read(controllerRevisions),
      read(events),
      read(resourceQuotas),
      read(podDisruptionBudgets),
      read(services),
    ]);
  const unplaced =
    forPodsToCome === true || podList.items.some(({ spec }) => (spec?.nodeName ?? '') === '');
  const unbound = claims?.some(({ status }) => status?.phase !== 'Bound') === true;
  const [nodeList, allPods, volumes, classes, drivers, logs] = await Promise.all([
    unplaced ? read(nodes) : readNodes(client, { unread, pods: podList.items }),
    unplaced && namespace !== undefined ? read(pods, true) : podList.items,
    unplaced || unbound || claims?.some(isTerminating) ? read(persistentVolumes) : undefined,
    unplaced || unbound ? read(storageClasses) : undefined,
    unbound ? readDriverNames(client) : undefined,
    readCrashLogs(client, podList.items, {
      isWanted: context.isWanted,
      withUnready: !forPodsToCome,
    }),
  ]);
  // The way out of a full volume depends on whether its class allows an expansion.
  const isOutOfSpace = !classes && [...logs.values()].some(reportsNoSpace);
  const knownClasses = isOutOfSpace ? await read(storageClasses) : classes;
  const ofNamespace = {
    claims,
    revisions,
    events: eventList,
    quotas,
    budgets,
    services: serviceList,
    logs,
  };
  const ofCluster = { nodes: nodeList, allPods, volumes, storageClasses: knownClasses, drivers };
  const facts = { nowMs, ...server, pods: podList.items, ...ofNamespace, ...ofCluster };
  return { facts, unread };
}

/**
 * Reads what decides which PVCs a set deletes. Throws StatusError if pods or PVCs are forbidden.
 */
export async function readMemberFacts(
  set: AnySet,
  { client, nowMs }: Pick<ReadContext, 'client' | 'nowMs'>,
): Promise<ClusterFacts> {
  const list = async <T extends KubernetesObject>(resource: ResourceDefinition<T>) => {
    const selection = resource.namespaced ? { namespace: namespaceOf(set) } : {};
    return (await listAll(client.resource(resource), selection)).items;
  };
  const [server, podList, claims, revisions, eventList] = await Promise.all([
    readServerFacts(client),
    list(pods),
    list(persistentVolumeClaims),
    list(controllerRevisions).catch(ignoring(isForbidden)),
    list(events).catch(ignoring(isForbidden)),
  ]);
  const mayDelete = retentionPolicy(set).whenScaled === 'Delete' || claims.some(isTerminating);
  const volumes = mayDelete ? await list(persistentVolumes).catch(ignoring(isForbidden)) : [];
  return { nowMs, ...server, pods: podList, claims, revisions, events: eventList, volumes };
}

/** If the read is forbidden, adds the resource to `unread` and returns undefined. */
export async function unlessForbidden<T>(
  unread: string[],
  { resource }: Pick<ResourceDefinition, 'resource'>,
  read: () => Promise<T>,
): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    if (!isForbidden(error)) throw error;
    if (!unread.includes(resource)) unread.push(resource);
    return undefined;
  }
}

/** Roles only add a warning, and few users may list them, so a refusal is not reported. */
export async function readRoles(
  client: Client,
  selection: { namespace?: string },
): Promise<KubernetesObject[]> {
  const lists = await Promise.all([
    listAll(client.resource(roles), selection).catch(ignoring(isForbidden)),
    listAll(client.resource(roleBindings), selection).catch(ignoring(isForbidden)),
  ]);
  return lists.flatMap((list): KubernetesObject[] => list?.items ?? []);
}

/** More nodes than this are read as a list. */
const SINGLE_READS_MAX = 10;

/** Reads only the pods' nodes, because a cluster may have thousands. */
async function readNodes(
  client: Client,
  { unread, pods: placed }: { unread: string[]; pods: readonly Pod[] },
): Promise<readonly Node[] | undefined> {
  const names = [...new Set(placed.map(({ spec }) => spec?.nodeName ?? ''))];
  return unlessForbidden(unread, nodes, async () => {
    const resource = client.resource(nodes);
    if (names.length > SINGLE_READS_MAX) return (await listAll(resource, {})).items;
    const found = await Promise.all(
      names.map(async (name) => {
        try {
          return [await resource.get({ name })];
        } catch (error) {
          if (isNotFound(error)) return [];
          throw error;
        }
      }),
    );
    return found.flat();
  });
}

export type ServerFacts = Pick<ClusterFacts, 'options' | 'isOrdinal'>;

/**
 * The options of the newest version that we know and that is not later than `minor`. A server
 * without the gate of `Recreate` rejects that strategy, so a set that has it is recreated.
 */
export function plannerOptionsFor(minor = 0): ClusterFacts['options'] {
  const isReached = (version: string) => Number(version.split('.')[1]) <= minor;
  const emulatedVersion = EMULATED_VERSIONS.findLast(isReached) ?? DEFAULT_VERSION;
  return { ...plannerOptions({ featureGates: new Map(), emulatedVersion }), recreate: true };
}

/** Derives the controller's options from the server version, and detects an Ordinal cluster. */
export async function readServerFacts(client: Client, unread: string[] = []): Promise<ServerFacts> {
  const version = await unlessForbidden(unread, { resource: 'version' }, () =>
    client.transport.request({ method: 'GET', path: '/version' }),
  );
  // Some providers write `36+`.
  const text = isJsonObject(version) ? version['minor'] : undefined;
  const minor = typeof text === 'string' ? Number.parseInt(text, 10) : 0;
  const name = isJsonObject(version) ? version['gitVersion'] : undefined;
  return {
    options: plannerOptionsFor(minor),
    isOrdinal: typeof name === 'string' && name.endsWith('+ordinal'),
  };
}

/** Narrows cluster-wide facts to one namespace. */
export function factsInNamespace(namespace: string, facts: ClusterFacts): ClusterFacts {
  const own = <T extends KubernetesObject>(list: readonly T[] | undefined) =>
    list?.filter((object) => namespaceOf(object) === namespace);
  return {
    ...facts,
    pods: facts.pods.filter((pod) => namespaceOf(pod) === namespace),
    claims: own(facts.claims),
    sets: own(facts.sets),
    revisions: own(facts.revisions),
    events: own(facts.events),
    quotas: own(facts.quotas),
    budgets: own(facts.budgets),
    services: own(facts.services),
    roles: own(facts.roles),
    deployments: own(facts.deployments),
    daemonSets: own(facts.daemonSets),
    jobs: own(facts.jobs),
    cronJobs: own(facts.cronJobs),
    ingresses: own(facts.ingresses),
    networkPolicies: own(facts.networkPolicies),
    autoscalers: own(facts.autoscalers),
  };
}
