// Reads what the rules need. It sends only GET requests, and never asks for a Secret.
import { setMaxListeners } from 'node:events';
import type { Pod, PersistentVolumeClaim } from '../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isForbidden, qualifiedResource } from '../../core/api/meta/status-error.ts';
import { SCRATCH_LABEL } from '../../core/api/ordinal/restore-marks.ts';
import { cronJobs, daemonSets, ingresses, jobs } from '../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import {
  builtinResources,
  namespaces,
  persistentVolumeClaims,
  nodes,
} from '../../core/api/resources.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import { discoverKinds } from '../../core/client/served-kinds.ts';
import { readUnfinishedRestores } from '../backup/unfinished/read-unfinished.ts';
import { operatorLinksOf } from '../catalog/plan/operated-volumes.ts';
import { BACKUP_SOURCES } from './plan/backups/find-backups.ts';
import { RULE_RESOURCES, type UnreadResource, type Inventory } from './plan/inventory.ts';
import { groupOfReference, isCustom } from './plan/operators.ts';
import { unreadResourceOf, readUsage, type UsageReadContext } from './read-usage.ts';

export interface AuditScope {
  /** The namespace to examine. If absent, all namespaces are examined. */
  readonly namespace?: string | undefined;
  /** The namespace to examine if the user may not list across all namespaces. */
  readonly ownNamespace: string;
}

const CLAIMS = 'persistentvolumeclaims';
const WANTED = new Set([
  ...RULE_RESOURCES,
  ...BACKUP_SOURCES.flatMap(({ resources }) => resources),
]);
const BUILT_IN = [...builtinResources, cronJobs, daemonSets, ingresses, jobs];

const groupIn = (version: string) => version.split('/')[0] ?? '';
const groupOf = (resource: string) => resource.slice(resource.indexOf('.') + 1);

/** The API groups whose objects are in their backup tool's own namespace. */
const CENTRAL_GROUPS = new Set(
  BACKUP_SOURCES.flatMap((source) => (source.isCentral ? source.resources.map(groupOf) : [])),
);

/** Throws if the namespace does not exist, or if its PVCs cannot be listed. */
export async function readInventory(
  scope: AuditScope,
  reading: UsageReadContext,
): Promise<Inventory> {
  const { client, signal } = reading;
  // All requests listen to the signal at once.
  setMaxListeners(0, signal);
  const gaps: UnreadResource[] = [];
  const list = async (kind: ResourceDefinition, namespace: string | undefined) => {
    const selection = kind.namespaced && namespace !== undefined ? { namespace } : {};
    return (await listAll(client.resource(kind), selection, { signal })).items;
  };
  const namespace = await namespaceToExamine(scope, reading);
  if (namespace !== scope.namespace) {
    const reason = `you may not list the PVCs of all namespaces, so only ${namespace} was examined`;
    gaps.push({ resource: 'namespaces', reason });
  }
  const objects = new Map<string, KubernetesObject[]>();
  const read = async (kind: ResourceDefinition) => {
    const name = qualifiedResource(kind);
    try {
      objects.set(name, await list(kind, CENTRAL_GROUPS.has(kind.group) ? undefined : namespace));
    } catch (error) {
      signal.throwIfAborted();
      gaps.push(unreadResourceOf(name, error));
    }
  };
  const readAll = async (names: ReadonlySet<string>) => {
    const builtIn = new Map(BUILT_IN.map((kind) => [qualifiedResource(kind), kind]));
    const custom = [...names].filter((name) => !builtIn.has(name));
    await Promise.all([
      ...[...builtIn].filter(([name]) => names.has(name)).map(([, kind]) => read(kind)),
      servedKinds(client, custom, gaps).then((kinds) => Promise.all(kinds.map(read))),
    ]);
  };
  const [claims, scratch] = await Promise.all([
    list(persistentVolumeClaims, namespace).catch((error: unknown) => {
      throw namespace !== scope.namespace && isForbidden(error) ? needsNamespace(error) : error;
    }),
    // If this read fails, the copies in these namespaces are reported like any other data.
    scratchNamespaces(namespace, reading).catch(() => []),
    readAll(WANTED),
  ]);
  objects.set(CLAIMS, claims).set('namespaces', scratch);
  const found = { objects, gaps, namespace, usage: new Map() };
  const further = new Set(
    BACKUP_SOURCES.flatMap((source) => source.furtherResources?.(found) ?? []),
  );
  const [{ usage, gap }, nodeCount] = await Promise.all([
    readUsage((objects.get('pods') ?? []) as Pod[], reading),
    countNodes(reading),
    readAll(further).then(() =>
      readOwners(objects, { client, list: (kind) => list(kind, namespace) }),
    ),
  ]);
  const all = [...gaps, ...(gap ? [gap] : [])];
  return {
    objects,
    usage,
    nodeCount,
    restores: await readUnfinishedRestores(client, {
      claims: claims as PersistentVolumeClaim[],
      pods: (objects.get('pods') ?? []) as Pod[],
    }),
    namespace,
    gaps: all.sort((a, b) => (a.resource < b.resource ? -1 : 1)),
  };
}

async function namespaceToExamine(
  { namespace, ownNamespace }: AuditScope,
  { client, signal }: UsageReadContext,
) {
  if (namespace !== undefined) {
    // A misspelled name must not look like a namespace without risks.
    await client
      .resource(namespaces)
      .get({ name: namespace }, { signal })
      .catch(ignoring(isForbidden));
    return namespace;
  }
  const claims = client.resource(persistentVolumeClaims);
  const page = await claims.list({ limit: 1 }, { signal }).catch(ignoring(isForbidden));
  return page ? undefined : ownNamespace;
}

const needsNamespace = (cause: unknown) =>
  new OrdinalError('ORD_FORBIDDEN', errorMessage(cause), {
    action: 'name a namespace that you may read, with -n NAMESPACE',
    cause,
  });

/**
 * Returns at least the namespaces with the scratch label. If `name` is given, only that namespace
 * is fetched, because a Role can allow `get` on its own namespace, but not `list`.
 */
async function scratchNamespaces(name: string | undefined, { client, signal }: UsageReadContext) {
  const api = client.resource(namespaces);
  return name === undefined
    ? (await listAll(api, { labelSelector: SCRATCH_LABEL }, { signal })).items
    : [await api.get({ name }, { signal })];
}

async function servedKinds(client: Client, wanted: readonly string[], gaps: UnreadResource[]) {
  if (wanted.length === 0) return [];
  const groups = new Set(wanted.map(groupOf));
  const { kinds, failures } = await discoverKinds(client, (apiVersion) =>
    groups.has(groupIn(apiVersion)),
  );
  const served = kinds.flatMap(([best]) =>
    best && wanted.includes(qualifiedResource(best)) ? best : [],
  );
  for (const resource of wanted.filter(
    (name) => !served.some((definition) => qualifiedResource(definition) === name),
  )) {
    const failure = [...failures].find(([version]) => groupIn(version) === groupOf(resource));
    if (failure) gaps.push({ resource, reason: errorMessage(failure[1]) });
  }
  return served;
}

/**
 * How many levels of owners are read. An operator's custom resource may be owned by another, and
 * that by a third.
 */
const OWNER_DEPTH_MAX = 3;

interface Lister {
  readonly client: Client;
  readonly list: (kind: ResourceDefinition) => Promise<KubernetesObject[]>;
}

/**
 * Adds the custom resources to which PVCs and sets belong. An unreadable one is not reported as a
 * gap: findings still name it as the object whose deletion deletes the data, and only omit what
 * deployed it.
 */
async function readOwners(objects: Map<string, KubernetesObject[]>, { client, list }: Lister) {
  let owned = [CLAIMS, 'statefulsets.apps'].flatMap((name) => objects.get(name) ?? []);
  const ofCatalog = owned.flatMap(operatorLinksOf).map(({ of }) => `${of.group}/${of.kind}`);
  const seen = new Set<string>();
  for (let depth = 0; depth < OWNER_DEPTH_MAX; depth++) {
    const references = owned.flatMap(({ metadata }) => metadata.ownerReferences ?? []);
    const types = references
      .filter(isCustom)
      .map((reference) => `${groupOfReference(reference)}/${reference.kind}`);
    const wanted = new Set([...ofCatalog, ...types].filter((type) => !seen.has(type)));
    if (wanted.size === 0) return;
    for (const type of wanted) seen.add(type);
    const groups = new Set([...wanted].map(groupIn));
    const { kinds } = await discoverKinds(client, (version) => groups.has(groupIn(version)));
    const lists = kinds
      .flatMap(([best]) => (best && wanted.has(`${best.group}/${best.kind}`) ? best : []))
      .map(async (kind) => {
        const items =
          objects.get(qualifiedResource(kind)) ?? (await list(kind).catch(() => undefined));
        if (items) objects.set(qualifiedResource(kind), items);
        return items ?? [];
      });
    owned = (await Promise.all(lists)).flat();
  }
}

/** Nodes are counted only up to this number, because few databases have more members. */
const COUNTED_NODES_MAX = 10;

/**
 * Counts the nodes. Only advice depends on the count, so a denied request is not reported as a gap.
 */
async function countNodes({ client, signal }: UsageReadContext): Promise<number | undefined> {
  const list = await client
    .resource(nodes)
    .list({ limit: COUNTED_NODES_MAX }, { signal })
    .catch(() => undefined);
  return list?.metadata.continue ? undefined : list?.items.length;
}
