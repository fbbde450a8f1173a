// Joins each PVC with its PersistentVolume, its pods and the workloads that refer to it.
import { podTemplateOf } from '../../../core/api/core/pod/pod-specs.ts';
import type {
  CronJob,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  annotationOf,
  COPY_OF_ANNOTATION,
  hasMovedGate,
  MOVE_OWNER_ANNOTATION,
  PLACEHOLDER_FOR_ANNOTATION,
} from '../../../core/api/ordinal/move-record.ts';
import { ordinalsIn, parseOrdinals } from '../../../core/api/ordinal/ordinal-ranges.ts';
import { parsePodName } from '../../../core/api/ordinal/pod-identity.ts';
import type { Usage } from '../../../core/api/storage/volume-usage.ts';
import { append } from '../../../core/base/pure/lists.ts';
import { podWorkloadOf } from '../../catalog/plan/data/workload.ts';
import { kindAndNameOf } from '../../lint/plan/object-names.ts';
import { createdMsOf, listOf, WORKLOAD_RESOURCES, type Inventory } from './inventory.ts';
import { operatorFinder, type OperatorResource } from './operators.ts';

export interface Volume {
  readonly claim: PersistentVolumeClaim;
  /** Absent if the PVC is not bound, or if PersistentVolumes could not be read. */
  readonly persistent: PersistentVolume | undefined;
  /** The pods that use the volume and have not terminated. */
  readonly pods: readonly Pod[];
  /** Workloads and CronJobs whose pods mount the PVC, even while they have no pods. */
  readonly workloads: readonly KubernetesObject[];
  /** The set from whose template the PVC comes, also after a scale-down. */
  readonly set: KubernetesObject | undefined;
  /** The operator-managed databases (custom resources) to which the PVC or its set refers. */
  readonly operators: readonly OperatorResource[];
  readonly usage: Usage | undefined;
}

export const isActive = ({ status }: Pod) =>
  status?.phase !== 'Succeeded' && status?.phase !== 'Failed';

export const claimNamesOf = (pod: Pod) =>
  (pod.spec?.volumes ?? []).flatMap(({ name, persistentVolumeClaim, ephemeral }) =>
    ephemeral ? `${nameOf(pod)}-${name}` : (persistentVolumeClaim?.claimName ?? []),
  );

export function volumesOf(inventory: Inventory): Volume[] {
  const persistent = new Map(
    listOf<PersistentVolume>(inventory, 'persistentvolumes').map((volume) => [
      nameOf(volume),
      volume,
    ]),
  );
  const pods = new Map<string, Pod[]>();
  for (const pod of listOf<Pod>(inventory, 'pods').filter(isActive)) {
    for (const name of claimNamesOf(pod)) append(pods, `${namespaceOf(pod)}/${name}`, pod);
  }
  const { workloads, sets } = referencesIn(inventory);
  const operatorsOf = operatorFinder(inventory);
  return listOf<PersistentVolumeClaim>(inventory, 'persistentvolumeclaims').map((claim) => {
    const key = keyOf(claim);
    const { object: set, replicas } = sets.get(parsePodName(key).parent) ?? {};
    return {
      claim,
      persistent: persistent.get(claim.spec?.volumeName ?? ''),
      pods: pods.get(key) ?? [],
      // A set without replicas is stopped, and will need all its PVCs again.
      workloads:
        workloads.get(key) ?? (set && (replicas === 0 || returnsTo(set, key)) ? [set] : []),
      set,
      operators: operatorsOf(claim, set),
      usage: inventory.usage.get(key),
    };
  });
}

/** OS-210: a member that was removed during a stop runs again before it leaves. */
const returnsTo = ({ status }: AnySet, claim: string) =>
  ordinalsIn(parseOrdinals(status?.stop?.members)).some((ordinal) => claim.endsWith(`-${ordinal}`));

function referencesIn(inventory: Inventory) {
  const workloads = new Map<string, KubernetesObject[]>();
  const sets = new Map<string, ReturnType<typeof podWorkloadOf>>();
  for (const workload of listOf(inventory, ...WORKLOAD_RESOURCES).map(podWorkloadOf)) {
    const { object, namespace } = workload;
    for (const { claims, template, volume } of workload.disks) {
      for (const name of claims) append(workloads, `${namespace}/${name}`, object);
      if (template) sets.set(`${namespace}/${volume}-${nameOf(object)}`, workload);
    }
  }
  for (const cronJob of listOf<CronJob>(inventory, 'cronjobs.batch')) {
    for (const volume of podTemplateOf(cronJob)?.spec?.volumes ?? []) {
      const name = volume.persistentVolumeClaim?.claimName;
      if (name !== undefined) append(workloads, `${namespaceOf(cronJob)}/${name}`, cronJob);
    }
  }
  return { workloads, sets };
}

export const CLAIM_USER_RESOURCES = ['pods', 'cronjobs.batch', ...WORKLOAD_RESOURCES];

export const isUsed = ({ pods, workloads }: Volume) => pods.length + workloads.length > 0;

/**
 * Whether a move has left the PVC with outdated data. It is in use again if its set no longer
 * stands for one in another cluster, and an unfinished move may still need it.
 */
export function isLeftByMove({ claim, set, workloads, pods }: Volume): boolean {
  if (annotationOf(claim, COPY_OF_ANNOTATION) === undefined) return false;
  const isLeft = (user: KubernetesObject) =>
    (annotationOf(user, PLACEHOLDER_FOR_ANNOTATION) !== undefined ||
      hasMovedGate(podTemplateOf(user)?.spec)) &&
    annotationOf(user, MOVE_OWNER_ANNOTATION) === undefined;
  const users = set ? [set, ...workloads] : workloads;
  return users.every(isLeft) && pods.every(({ spec }) => hasMovedGate(spec));
}

export const isBound = ({ claim }: Volume) => claim.status?.phase === 'Bound';

/**
 * When the volume's data began to exist: the later creation time of the PVC and its
 * PersistentVolume. A pre-provisioned PersistentVolume is older than its data, and a PVC may have
 * waited for its volume.
 */
export const dataSinceMsOf = ({ claim, persistent }: Volume) =>
  Math.max(createdMsOf(claim), persistent ? createdMsOf(persistent) : 0);

/**
 * Whether the PVC's owner creates it for one task, such as the cache of a backup, and deletes it
 * again. An application may also run on the PVC that VolSync has restored.
 */
export const isTemporary = ({ claim, workloads }: Volume) =>
  workloads.length === 0 &&
  /^(Pod|Job|ReplicationSource|ReplicationDestination)$/.test(
    (controllerOf(claim) ?? claim.metadata.ownerReferences?.[0])?.kind ?? '',
  );

/** Names the workloads that use the volume, such as `statefulset/db`, or else its pods. */
export const usersOf = ({ workloads, pods }: Volume) =>
  (workloads.length > 0 ? workloads : pods).map(kindAndNameOf);

/** The Released and Failed PersistentVolumes whose PVCs were in the examined namespaces. */
export const releasedVolumesIn = (inventory: Inventory) =>
  listOf<PersistentVolume>(inventory, 'persistentvolumes').filter(
    ({ spec, status }) =>
      (status?.phase === 'Released' || status?.phase === 'Failed') &&
      (inventory.namespace === undefined || inventory.namespace === spec?.claimRef?.namespace),
  );
