// Lists the objects of a cluster or around one set, and reports the kinds that cannot be read.
import { overrideVariantsOf } from '../../../core/api/core/pod/pod-specs.ts';
import { releaseRecordSelector } from '../../../core/api/meta/helm-release.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import {
  isForbidden,
  isNotFound,
  qualifiedResource,
  StatusError,
} from '../../../core/api/meta/status-error.ts';
import { ordinalSets, type AnySet, isSet } from '../../../core/api/ordinal/any-set.ts';
import { networkPolicies } from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import {
  configMaps,
  deployments,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  roleBindings,
  roles,
  secrets,
  serviceAccounts,
  services,
  statefulSets,
} from '../../../core/api/resources.ts';
import { volumeSnapshots } from '../../../core/api/snapshot/snapshot-resources.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import type { Client, ListSelection } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { discoverKinds } from '../../../core/client/served-kinds.ts';
import { withAcceptedSpecs } from '../../../core/workload/accepted-set.ts';
import type { LeftOutItem } from '../format/backup-format.ts';
import { missingObjects } from '../format/partial.ts';
import { kindsOfLatestRevision, renderedKinds } from './helm-release.ts';
import { countCopiedText, textLengthOf } from './large-texts.ts';
import type { SetName } from './set-name.ts';
import { isBackedUp, isBackedUpKind, isTemporaryObject } from './stored-objects.ts';

/** Besides its PVCs, objects of these kinds may belong to a set. */
const SET_KINDS = [
  services,
  configMaps,
  secrets,
  serviceAccounts,
  podDisruptionBudgets,
  networkPolicies,
  roles,
  roleBindings,
] as readonly ResourceDefinition[];

/** False for a kind that the backup of a set never has. */
export const mayBelongToWorkload = ({ kind }: KubernetesObject) =>
  SET_KINDS.some((definition) => definition.kind === kind);

/**
 * How many list requests run in parallel. Each needs its own connection, whose TLS handshake takes
 * longer than a small list.
 */
const LISTS_AT_ONCE = 3;

/** Each Secret or ConfigMap may have 1 MiB, and reading a page takes thrice its size in memory. */
const LARGE_OBJECTS_AT_ONCE = 12;

/** These APIs compute their answers and store nothing, so a backup loses nothing without them. */
const METRICS_GROUPS = /^((custom|external)\.)?metrics\.k8s\.io\//;

export interface ReadObjects {
  /** Includes the objects that a backup does not store. */
  readonly objects: readonly KubernetesObject[];
  readonly leftOut: readonly LeftOutItem[];
  readonly notes: readonly LeftOutItem[];
}

/** The objects that may belong to the set. Throws if any of them cannot be read. */
export async function readSetObjects(client: Client, set: SetName): Promise<KubernetesObject[]> {
  const { objects, leftOut } = await readSetNeighbours(client, set);
  const [missing] = leftOut;
  if (!missing) return objects.filter(isBackedUp);
  const action = 'ask for permission to list them; the role `admin` has it';
  const message = `cannot read the ${missing.what}: ${missing.reason}`;
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
}

/** Lists the kinds that may belong to the set. Throws if the set or its PVCs cannot be read. */
export async function readSetNeighbours(client: Client, set: SetName): Promise<ReadObjects> {
  const { namespace, custom } = set;
  const list = async (kind: ResourceDefinition) => await listKind(client, kind, { namespace });
  const sets = custom
    ? [statefulSets, ordinalSets]
    : [statefulSets, ordinalSets, deployments].filter(({ kind }) => kind === set.kind);
  // Some operators create pods without a set.
  const essential = [...(custom ? [custom, pods] : []), ...sets, persistentVolumeClaims];
  const lists = await Promise.all(
    (essential as ResourceDefinition[]).map((kind) =>
      list(kind).catch((error: unknown) => {
        // The sets of an operator may be in a cluster without OrdinalSets.
        if (custom && kind === ordinalSets && isNotFound(error)) return [];
        throw error;
      }),
    ),
  );
  const account = ownAccountOf(lists.flat(), set);
  const outcomes: PromiseSettledResult<KubernetesObject[]>[] = [];
  for (let at = 0; at < SET_KINDS.length; at += LISTS_AT_ONCE) {
    outcomes.push(...(await Promise.allSettled(SET_KINDS.slice(at, at + LISTS_AT_ONCE).map(list))));
  }
  const leftOut = SET_KINDS.flatMap((kind, index) => {
    const outcome = outcomes[index]!;
    if (outcome.status === 'fulfilled') return [];
    const reason = reasonOf(outcome.reason);
    if (kind.group !== roles.group) return missingObjects.kindIn(kind, namespace, reason);
    // The built-in role `edit` cannot list Roles or RoleBindings. That is reported only for a
    // set with its own ServiceAccount, because no other set needs them.
    return account === undefined ? [] : missingObjects.rolesOf(kind.kind, account, reason);
  });
  const others = outcomes.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  return { objects: [...lists.flat(), ...others], leftOut, notes: [] };
}

function ownAccountOf(objects: readonly KubernetesObject[], set: SetName): string | undefined {
  return objects
    .filter((object): object is AnySet => isSet(object) || object.kind === 'Deployment')
    .filter((other) => set.custom !== undefined || nameOf(other) === set.name)
    .flatMap(overrideVariantsOf)
    .map(({ spec }) => spec?.template.spec?.serviceAccountName || 'default')
    .find((name) => name !== 'default');
}

/** Lists the kinds that a Helm release has, and those that its workloads may need. */
export async function readReleaseObjects(
  client: Client,
  { namespace, name }: SetName,
): Promise<ReadObjects> {
  const selection = { namespace, labelSelector: releaseRecordSelector(name) };
  const records = [
    ...(await listKind(client, secrets, selection)),
    ...(await listKind(client, configMaps, selection)),
  ];
  const rendered = renderedKinds(records);
  const always = [statefulSets, ordinalSets, persistentVolumeClaims, pods, ...SET_KINDS];
  const isWanted = ({ kind, group }: ResourceDefinition) =>
    (rendered?.has(kind) ?? true) ||
    (group !== roles.group &&
      always.some((definition) => definition.kind === kind && definition.group === group));
  const read = await readNamespace(client, namespace, isWanted);
  const present = new Set(read.objects.map(({ kind }) => kind));
  const absent = kindsOfLatestRevision(records).filter((kind) => !present.has(kind));
  const reason = `the backup has none of its objects of these kinds: ${absent.join(', ')}; after a restore, \`helm upgrade\` creates them`;
  const note = { what: `Helm release ${name}`, subject: { part: 'objects' }, reason } as const;
  return { ...read, notes: absent.length > 0 ? [note] : [] };
}

/** Lists the namespaced kinds in one namespace. */
export async function readNamespace(
  client: Client,
  namespace: string,
  isWanted: (kind: ResourceDefinition) => boolean = () => true,
): Promise<ReadObjects> {
  const { kinds, leftOut, notes } = await keptKinds(client);
  const lists: KubernetesObject[][] = [];
  for (const versions of kinds) {
    const kind = versions[0]!;
    if (!kind.namespaced || !isWanted(kind)) continue;
    try {
      lists.push(await listInAnyVersion(client, versions, namespace));
    } catch (error) {
      leftOut.push(missingObjects.kindIn(kind, namespace, reasonOf(error)));
    }
  }
  return { objects: lists.flat(), leftOut, notes };
}

async function keptKinds(client: Client) {
  const { kinds, failures } = await discoverKinds(client);
  const leftOut: LeftOutItem[] = [];
  const notes: LeftOutItem[] = [];
  for (const [version, error] of failures) {
    const entry = missingObjects.api(version, reasonOf(error));
    if (!METRICS_GROUPS.test(version)) leftOut.push(entry);
    else notes.push({ ...entry, reason: `it stores no objects, and is down: ${entry.reason}` });
  }
  const kept = kinds.filter(([kind]) => isBackedUpKind(`${kind?.group}/${kind?.kind}`));
  return { kinds: kept, leftOut, notes };
}

/**
 * Lists the objects of every kind. If the user may not list a kind cluster-wide, it is listed in
 * the user's namespace.
 */
export async function readEverything({ client, namespace }: OpenCluster): Promise<ReadObjects> {
  const { kinds, leftOut, notes } = await keptKinds(client);
  notes.unshift(...(await snapshotNotes(client)));
  const lists: KubernetesObject[][] = [];
  for (const versions of kinds) {
    const kind = versions[0]!;
    try {
      lists.push(await listInAnyVersion(client, versions));
    } catch (error) {
      const reason = reasonOf(error);
      const own =
        kind.namespaced && isForbidden(error)
          ? await listInAnyVersion(client, versions, namespace).catch(
              (again) => void reasonOf(again),
            )
          : undefined;
      lists.push(own ?? []);
      leftOut.push(
        own
          ? missingObjects.kindOutside(kind, namespace, reason)
          : missingObjects.kind(kind, reason),
      );
    }
  }
  return { objects: lists.flat(), leftOut, notes };
}

async function listKind(client: Client, kind: ResourceDefinition, selection: ListSelection) {
  const api = client.resource(kind);
  const isLarge = kind.group === '' && [secrets.kind, configMaps.kind].includes(kind.kind);
  // A stalled set is read with the spec that its members have, which names their PVCs.
  if (!isLarge) return await withAcceptedSpecs((await listAll(api, selection)).items, client);
  const list: typeof api.list = async (asked, options) => {
    const limit = asked?.limit && { limit: LARGE_OBJECTS_AT_ONCE };
    const page = await api.list({ ...asked, ...limit }, options);
    for (const item of page.items) countCopiedText(textLengthOf(item));
    return page;
  };
  const inSmallPages = Object.assign(Object.create(api) as typeof api, { list });
  return (await listAll(inSmallPages, selection)).items;
}

/** While a conversion webhook is down, only the stored version of its kind can be read. */
async function listInAnyVersion(
  client: Client,
  [best, ...others]: readonly ResourceDefinition[],
  namespace?: string,
): Promise<KubernetesObject[]> {
  try {
    return await listKind(client, best!, namespace ? { namespace } : {});
  } catch (error) {
    if (others.length === 0 || isForbidden(error)) throw error;
    return await listInAnyVersion(client, others, namespace);
  }
}

/** Snapshots stay in the storage system of their cluster, and nothing recreates them. */
async function snapshotNotes(client: Client): Promise<LeftOutItem[]> {
  const list = await listAll(client.resource(volumeSnapshots), {}).catch(() => undefined);
  const isOfUser = (object: KubernetesObject) =>
    !isTemporaryObject(object) && !object.metadata.ownerReferences?.length;
  const count = list?.items.filter(isOfUser).length ?? 0;
  const reason = `a backup has the current data of PVCs, but not their snapshots (${count})`;
  return count === 0 ? [] : [{ what: qualifiedResource(volumeSnapshots), reason }];
}

/** A lost connection or an expired login concerns every kind, so it ends the backup. */
function reasonOf(error: unknown): string {
  if (!(error instanceof StatusError) || error.code === 401) throw error;
  return errorMessage(error);
}
