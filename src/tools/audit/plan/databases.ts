// The known databases of a cluster, and where they keep their files.
import type { Pod } from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { isBudgetOfMove } from '../../../core/api/ordinal/move-record.ts';
import { databaseOf } from '../../catalog/plan/catalog.ts';
import {
  isGuessOfLatest,
  directoriesOffPvc,
  locateVolume,
  type Directory,
} from '../../catalog/plan/data/data-directories.ts';
import {
  hasKnownImage,
  serversIn,
  type DatabaseContainer,
} from '../../catalog/plan/data/servers.ts';
import type { Workload } from '../../catalog/plan/data/workload.ts';
import { applicationOf } from '../../lint/plan/application.ts';
import { identityOf, kindAndNameOf } from '../../lint/plan/object-names.ts';
import { listOf, WORKLOAD_RESOURCES, type Inventory } from './inventory.ts';
import { isActive, type Volume } from './volume.ts';

export interface AuditedDatabase extends DatabaseContainer {
  readonly offPvc: readonly Directory[];
  /** If `offPvc` is not empty: a sentence about the CronJob that seems to dump the database. */
  readonly dump: string | undefined;
}

export const INLINE_STORAGE = ['hostPath', 'nfs', 'emptyDir'] as const;

/** A data volume that is declared directly in a pod spec, without a PVC. */
export interface InlineVolume {
  readonly storage: (typeof INLINE_STORAGE)[number];
  /** The directory of the node, `SERVER:PATH`, or the name of the emptyDir. */
  readonly place: string;
  readonly workloads: [Workload, ...Workload[]];
  /**
   * A phrase for messages, such as "PostgreSQL keeps its files". Undefined for an unknown program.
   */
  readonly use: string | undefined;
  readonly dump: AuditedDatabase['dump'];
}

/** The objects of a cluster, as the rules of `lint` take them. */
export const manifestsOf = (inventory: Inventory, volumes: readonly Volume[]) =>
  [
    ...listOf(inventory, ...WORKLOAD_RESOURCES, 'configmaps'),
    // A move blocks drains on purpose, and deletes its budgets when it ends.
    ...listOf(inventory, 'poddisruptionbudgets.policy').filter((one) => !isBudgetOfMove(one)),
    ...listOf<Pod>(inventory, 'pods').filter((pod) => isActive(pod) && isUnowned(pod)),
    ...operatedPodsOf(inventory),
    // The PVCs of a set are omitted, because the lint rules derive them from its claim templates.
    ...volumes.flatMap(({ claim, set }) => (set ? [] : claim)),
  ].map(asManifest);

const isUnowned = ({ metadata }: Pod) => !metadata.ownerReferences?.length;

/**
 * The controllers whose pods are not examined individually: either their workload is examined
 * instead, or the pods are not servers that the user runs.
 */
const USUAL_CONTROLLERS = /^(ReplicaSet|StatefulSet|OrdinalSet|DaemonSet|Job|Node)$/;

/**
 * Finds the databases without a PVC whose pods an operator creates directly. Returns one pod for
 * each owner, such as a StrimziPodSet.
 */
function operatedPodsOf(inventory: Inventory): Pod[] {
  const byController = new Map<string, Pod>();
  for (const pod of listOf<Pod>(inventory, 'pods')) {
    const { kind, name } = controllerOf(pod) ?? {};
    if (kind === undefined || USUAL_CONTROLLERS.test(kind) || !isActive(pod)) continue;
    const { containers = [], volumes = [], restartPolicy = 'Always' } = pod.spec ?? {};
    const isServer = restartPolicy === 'Always' && containers.some(databaseOf);
    if (!isServer || volumes.some((volume) => volume.persistentVolumeClaim)) continue;
    const key = `${kind}/${namespaceOf(pod)}/${name}`;
    if (!byController.has(key)) byController.set(key, pod);
  }
  return [...byController.values()];
}

/** Drops `status` and `managedFields`, because decoding them would take most of the time. */
function asManifest(object: KubernetesObject & { status?: unknown }): KubernetesObject {
  const { status: _status, ...rest } = object;
  const { managedFields: _managedFields, ...metadata } = object.metadata;
  return { ...rest, metadata };
}

export function auditedDatabasesIn(
  manifests: readonly KubernetesObject[],
  dumpOf: (server: DatabaseContainer) => AuditedDatabase['dump'],
): AuditedDatabase[] {
  const application = applicationOf(manifests);
  return [...application.workloads.values()]
    .flatMap((workload) => serversIn(workload, application).filter(hasKnownImage))
    .map((server) => {
      const offPvc = directoriesOffPvc(server).filter((one) => !isGuessOfLatest(one));
      return { ...server, offPvc, dump: offPvc.length > 0 ? dumpOf(server) : undefined };
    });
}

/**
 * Returns the inline volumes that hold the files of a known database, and all writable NFS shares,
 * whichever program uses them.
 */
export function inlineVolumesOf(facts: {
  readonly manifests: readonly KubernetesObject[];
  readonly stores: readonly AuditedDatabase[];
}): InlineVolume[] {
  const ofStores = facts.stores.flatMap(({ database, workload, offPvc, dump }) =>
    offPvc.map((directory) => ({
      ...directory,
      workload,
      dump,
      use: `${database.name} keeps its ${directory.content}`,
    })),
  );
  const workloads = [...applicationOf(facts.manifests).workloads.values()];
  const found = new Map<string, InlineVolume>();
  for (const one of [...ofStores, ...workloads.flatMap(writableSharesOf)]) {
    const { workload, source, volume, use, dump } = one;
    const storage = INLINE_STORAGE.find((kind) => kind === one.storage);
    if (!storage) continue;
    const place = source ?? volume ?? '';
    // Only an NFS share counts as one volume across several workloads.
    const key = `${storage === 'nfs' ? workload.namespace : identityOf(workload.object)} ${place}`;
    const known = found.get(key);
    if (!known) found.set(key, { storage, place, workloads: [workload], use, dump });
    else if (!known.workloads.includes(workload)) known.workloads.push(workload);
  }
  return [...found.values()];
}

function writableSharesOf(workload: Workload) {
  const { volumes = [], containers = [] } = workload.pod;
  const isWritten = (volume: string) =>
    containers.some((container) =>
      container.volumeMounts?.some((at) => at.name === volume && !at.readOnly),
    );
  return volumes
    .filter(({ name, nfs }) => nfs && !nfs.readOnly && isWritten(name))
    .map(({ name }) => ({
      ...locateVolume(name, workload),
      workload,
      use: undefined,
      dump: undefined,
    }));
}

/** Returns the workload whose database has files on the PVC of an ephemeral volume. */
export function ephemeralStoreFinder(stores: readonly AuditedDatabase[]) {
  const byLabel = new Map(
    stores.map((database) => [
      `${database.workload.namespace}/${kindAndNameOf(database.workload.object)}`,
      database,
    ]),
  );
  return ({ claim, pods: [pod] }: Volume): KubernetesObject | undefined => {
    const store = pod && byLabel.get(`${namespaceOf(pod)}/${workloadLabelOf(pod)}`);
    const isOnClaim = ({ storage, volume }: Directory) =>
      storage === 'ephemeral' && nameOf(claim) === `${pod?.metadata.name}-${volume}`;
    return store?.offPvc.some(isOnClaim) ? store.workload.object : undefined;
  };
}

function workloadLabelOf(pod: Pod): string {
  const { kind, name } = controllerOf(pod) ?? { kind: 'Pod', name: nameOf(pod) };
  // A ReplicaSet has the name of its Deployment and a hash.
  return kind === 'ReplicaSet'
    ? `deployment/${name.replace(/-[^-]*$/, '')}`
    : `${kind.toLowerCase()}/${name}`;
}
