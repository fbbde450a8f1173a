// Reads the facts needed to explain one kind, or all kinds.
import { claimNames } from '../../core/api/core/volume/claims-of-pod.ts';
import type { Pod, Ingress } from '../../core/api/generated/types.ts';
import {
  nameOf,
  namespaceOf,
  splitKey,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden, isNotFound } from '../../core/api/meta/status-error.ts';
import { readKeyPair, type UnusableSecret } from '../../core/api/networking/tls-secret.ts';
import { isDividedSet, ordinalSets, type AnySet } from '../../core/api/ordinal/any-set.ts';
import * as others from '../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import {
  deployments,
  nodes,
  persistentVolumes,
  podDisruptionBudgets,
  pods,
  secrets,
  statefulSets,
  storageClasses,
} from '../../core/api/resources.ts';
import type { Client, ListSelection } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import { withoutLostVolumes } from '../../core/client/lost-volumes.ts';
import { withSetDefaults } from '../../statefulset/controller/plan/observed-set.ts';
import { readDataOutside } from '../stops/read-databases.ts';
import { readRefusedPods } from './ask-next-pods.ts';
import type { ExplainedKind } from './plan/explain-any.ts';
import type { ClusterFacts } from './plan/facts.ts';
import { neededAtNextStart } from './plan/pods/next-start.ts';
import { objectsNeededForUndo } from './plan/sets/undo-step.ts';
import { isFull } from './plan/volumes/explain-full-volume.ts';
import { readClaimUsage } from './read-claim-usage.ts';
import { readCoordination } from './read-coordination.ts';
import { readClusterFacts, readRoles, readServerFacts, unlessForbidden } from './read-facts.ts';
import { readReplicaLogs } from './read-logs.ts';
import { readNeededObjects } from './read-needed-objects.ts';

export interface FactsRequest {
  readonly client: Client;
  readonly nowMs: number;
  /** Undefined for all namespaces. */
  readonly namespace: string | undefined;
  /** Undefined for all namespaced kinds. */
  readonly kind: ExplainedKind | undefined;
  readonly name: string | undefined;
  /** The question is about the owner of sets, which may be unready although they are not. */
  readonly isOfOwner?: boolean;
}

export interface FactsResult {
  readonly facts: ClusterFacts;
  /** Resources that the reader may not see. */
  readonly unread: readonly string[];
}

/** Throws StatusError where the reader may not see pods, or the kind that is asked for. */
export async function readFactsForKind(question: FactsRequest): Promise<FactsResult> {
  const { client, namespace, nowMs, kind, name } = question;
  if (kind === 'Node') return readForNodes(question);
  if (kind === 'CustomResourceDefinition') return readForDefinitions(question);
  const unread: string[] = [];
  const selection = namespace === undefined ? {} : { namespace };
  /** Lists a resource if it is asked about, or if the explanation of one of `needers` is. */
  const read = async <T extends KubernetesObject>(
    resource: ResourceDefinition<T>,
    ...needers: ExplainedKind[]
  ) => {
    const list = () => listOf(client, resource, resource.namespaced ? selection : {});
    if (kind === resource.kind) return list();
    if (kind !== undefined && !needers.includes(kind)) return undefined;
    return unlessForbidden(unread, resource, () => unlessUnserved(list()));
  };
  const isWanted = (pod: Pod) => name !== undefined && nameOf(pod).startsWith(name);
  const [base, plain, ordinal, lists] = await Promise.all([
    readClusterFacts({ client, namespace, nowMs, isWanted }),
    read(
      statefulSets,
      'OrdinalSet',
      'Pod',
      'PersistentVolumeClaim',
      'Service',
      'Ingress',
      'HorizontalPodAutoscaler',
    ),
    listOrdinalSets(client, selection),
    allOf({
      deployments: read(deployments, 'Service', 'Ingress', 'HorizontalPodAutoscaler'),
      daemonSets: read(others.daemonSets, 'Service', 'Ingress'),
      jobs: read(others.jobs, 'CronJob'),
      cronJobs: read(others.cronJobs),
      ingresses: read(others.ingresses),
      networkPolicies: read(others.networkPolicies, 'Service', 'Ingress'),
      autoscalers: read(others.horizontalPodAutoscalers),
    }),
  ]);
  const { daemonSets = [], ingresses = [] } = lists;
  const asked = base.facts.pods.filter(isWanted);
  const fills = readClaimUsage(client, asked.length > 0 ? asked : base.facts.pods);
  const sets = [...(plain ?? []), ...ordinal];
  const pods = name === undefined ? base.facts.pods : asked;
  const { needed, ...more } = await allOf({
    needed: readNeededObjects(client, neededByAsked(question, { ...base.facts, ...lists, sets })),
    fills,
    dataOutside: readDatabases(question, pods),
    replicaLogs: WITH_DATABASES.includes(kind)
      ? readReplicaLogs(client, { sets, pods })
      : undefined,
    networkPolicies: lists.networkPolicies ?? readPolicies(question, sets),
    coordination: readCoordination(client, { sets, pods }),
    refusedPods: readRefusals(question, { ...base.facts, ...lists, sets }),
    roles: ordinal.some(isDividedSet) ? readRoles(client, selection) : undefined,
    storageClasses: base.facts.storageClasses ?? fills.then((all) => readClasses(client, all)),
    releasedVolumes: readReleased(question, base.facts),
    nodes:
      daemonSets.length > 0
        ? read(nodes, 'DaemonSet').then((all) => all ?? base.facts.nodes)
        : base.facts.nodes,
    ingressClasses: ingresses.length > 0 ? read(others.ingressClasses, 'Ingress') : undefined,
    unfitSecrets: unlessForbidden(unread, secrets, () => readUnfitSecrets(client, ingresses)),
    definitions: namespace === undefined ? read(others.customResourceDefinitions) : undefined,
  });
  return {
    facts: { ...base.facts, ...lists, ...more, ...needed, sets },
    unread: [...new Set([...base.unread, ...unread])].toSorted(),
  };
}

/** Only the objects that the answer can name are read. */
function neededByAsked({ kind, name }: FactsRequest, facts: ClusterFacts) {
  const { sets = [], deployments: ofDeployments = [], daemonSets = [] } = facts;
  const isAsked = (object: KubernetesObject) =>
    name === undefined || nameOf(object).startsWith(name) || name.startsWith(`${nameOf(object)}-`);
  const ofUndo = sets.flatMap((set) => objectsNeededForUndo(set, facts));
  if (![...WITH_DATABASES, 'DaemonSet', 'Pod'].includes(kind)) return ofUndo;
  const lone = kind === 'Pod' ? facts.pods : [];
  const workloads = [...sets, ...ofDeployments, ...daemonSets, ...lone].filter(isAsked);
  return [...ofUndo, ...workloads.flatMap((object) => neededAtNextStart(object, facts))];
}

const WITH_DATABASES: readonly (ExplainedKind | undefined)[] = [
  undefined,
  'StatefulSet',
  'OrdinalSet',
  'Deployment',
];

const readDatabases = ({ client, kind }: FactsRequest, asked: readonly Pod[]) =>
  WITH_DATABASES.includes(kind) ? readDataOutside(client, asked) : undefined;

/** They only add a possible cause for an unready set, so a missing permission is not reported. */
async function readPolicies(
  { client, namespace, isOfOwner }: FactsRequest,
  sets: readonly AnySet[],
) {
  const isUnready = ({ spec, status }: AnySet) =>
    (status?.readyReplicas ?? 0) < (spec?.replicas ?? 1);
  if (!isOfOwner && !sets.some(isUnready)) return undefined;
  const selection = namespace === undefined ? {} : { namespace };
  return await listOf(client, others.networkPolicies, selection).catch(
    ignoring(isNotFoundOrForbidden),
  );
}

function readRefusals({ client, kind, name }: FactsRequest, facts: ClusterFacts) {
  const all: KubernetesObject[] = [...(facts.sets ?? []), ...(facts.deployments ?? [])];
  const workloads = all.filter(
    (one) => (kind ?? one.kind) === one.kind && (name ?? nameOf(one)) === nameOf(one),
  );
  return readRefusedPods(client, workloads, facts);
}

const WITH_CLAIMS: readonly (ExplainedKind | undefined)[] = [
  undefined,
  'StatefulSet',
  'OrdinalSet',
  'Pod',
  'PersistentVolumeClaim',
];

/**
 * Reads the Released volumes that are retained and can be mounted. They only add notes, and few
 * users may list them, so a missing permission is not reported.
 */
async function readReleased({ client, kind }: FactsRequest, facts: ClusterFacts) {
  const { claims, volumes } = facts;
  const isAboutClaims = Boolean(claims?.length) && WITH_CLAIMS.includes(kind);
  const mayLackClaim = facts.pods.some((pod) => !pod.spec?.nodeName && claimNames(pod).length > 0);
  if (!isAboutClaims && !mayLackClaim) return undefined;
  const all =
    volumes ?? (await listOf(client, persistentVolumes, {}).catch(ignoring(isNotFoundOrForbidden)));
  const released = all?.filter(
    ({ spec, status }) =>
      status?.phase === 'Released' && spec?.persistentVolumeReclaimPolicy === 'Retain',
  );
  return released && (await withoutLostVolumes(client, released));
}

/** StorageClasses show whether a full volume can be expanded. Without them, that is assumed. */
async function readClasses(client: Client, fills: NonNullable<ClusterFacts['fills']>) {
  if (![...fills.values()].some(isFull)) return undefined;
  return await listOf(client, storageClasses, {}).catch(ignoring(isNotFoundOrForbidden));
}

async function allOf<T extends object>(parts: T): Promise<{ [K in keyof T]: Awaited<T[K]> }> {
  const entries = Object.entries(parts).map(async ([key, part]) => [key, await part]);
  return Object.fromEntries(await Promise.all(entries));
}

async function listOf<T extends KubernetesObject>(
  client: Client,
  resource: ResourceDefinition<T>,
  selection: ListSelection,
): Promise<T[]> {
  return (await listAll(client.resource(resource), selection)).items;
}

/** A cluster may have an API group disabled. */
async function unlessUnserved<T>(list: Promise<T[]>): Promise<T[]> {
  try {
    return await list;
  } catch (error) {
    if (isNotFound(error)) return [];
    throw error;
  }
}

/**
 * Lists the OrdinalSets, or returns none if they are forbidden or not served. Most clusters do not
 * have that resource, and so grant no permission for it.
 */
async function listOrdinalSets(client: Client, selection: ListSelection): Promise<AnySet[]> {
  try {
    return (await listOf(client, ordinalSets, selection)).map(withSetDefaults);
  } catch (error) {
    if (isNotFoundOrForbidden(error)) return [];
    throw error;
  }
}

async function oneOrAll<T extends KubernetesObject>(
  { client, name }: FactsRequest,
  resource: ResourceDefinition<T>,
): Promise<T[]> {
  return name === undefined
    ? listOf(client, resource, {})
    : [await client.resource(resource).get({ name })];
}

async function readForNodes(question: FactsRequest): Promise<FactsResult> {
  const { client, nowMs, name } = question;
  const unread: string[] = [];
  const onIt = name === undefined ? {} : { fieldSelector: `spec.nodeName=${name}` };
  // The node is read first, because an unknown name may be invalid in a field selector.
  const nodeList = await oneOrAll(question, nodes);
  const [server, podList = [], budgets] = await Promise.all([
    readServerFacts(client, unread),
    unlessForbidden(unread, pods, () => listOf(client, pods, onIt)),
    unlessForbidden(unread, podDisruptionBudgets, () => listOf(client, podDisruptionBudgets, {})),
  ]);
  return { facts: { nowMs, ...server, nodes: nodeList, pods: podList, budgets }, unread };
}

/** For a single CRD, also reads the backends of its conversion webhook. */
async function readForDefinitions(question: FactsRequest): Promise<FactsResult> {
  const { client, nowMs, name } = question;
  const definitions = await oneOrAll(question, others.customResourceDefinitions);
  const webhook = definitions[0]?.spec.conversion?.webhook?.clientConfig?.service;
  const unread: string[] = [];
  const around =
    name !== undefined && webhook
      ? await unlessForbidden(unread, pods, () =>
          readFactsForKind({
            ...question,
            kind: 'Service',
            namespace: webhook.namespace,
            name: webhook.name,
          }),
        )
      : undefined;
  const facts = around?.facts ?? { nowMs, ...(await readServerFacts(client, unread)), pods: [] };
  return { facts: { ...facts, definitions }, unread: [...unread, ...(around?.unread ?? [])] };
}

/**
 * Returns the problems of the Ingresses' TLS Secrets by `namespace/name`, and keeps none of their
 * data. Throws StatusError if the user may not read them.
 */
async function readUnfitSecrets(
  client: Client,
  ingresses: readonly Ingress[],
): Promise<Map<string, UnusableSecret>> {
  const keys = ingresses.flatMap((ingress) =>
    (ingress.spec?.tls ?? []).flatMap(({ secretName }) =>
      secretName ? `${namespaceOf(ingress)}/${secretName}` : [],
    ),
  );
  const unfit = new Map<string, UnusableSecret>();
  const look = async (key: string) => {
    const name = splitKey(key);
    const secret = await client
      .resource(secrets)
      .get(name)
      .catch((error: unknown) => {
        if (!isNotFound(error)) throw error;
        return undefined;
      });
    const pair = readKeyPair(name.name, secret);
    if ('reason' in pair) unfit.set(key, pair);
  };
  await Promise.all([...new Set(keys)].map(look));
  return unfit;
}
