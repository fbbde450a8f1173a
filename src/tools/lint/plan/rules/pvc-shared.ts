// Finds workloads whose replicas all write to the same directory of a ReadWriteOnce PVC.
import type {
  Container,
  PersistentVolumeClaim,
  VolumeMount,
} from '../../../../core/api/generated/types.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import {
  mountsOf,
  objectInNamespaceOf,
  type PvcVolume,
  type Workload,
} from '../../../catalog/plan/data/workload.ts';
import type { Change, Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { identityOf, listText } from '../object-names.ts';

export const pvcShared: Rule = (change) =>
  [...change.after.workloads.values()].flatMap((workload): Problem[] => {
    const { object, disks } = workload;
    const replicas = replicasOf(workload, change);
    if (replicas < 2) return [];
    const claims = disks
      .filter((disk) => !disk.template && isWrittenByAll(disk, workload))
      .flatMap((disk) => disk.claims.filter((name) => isForOneNode(name, workload, change)));
    if (claims.length === 0) return [];
    const message = `All ${replicas} replicas write to the same directory of the ReadWriteOnce PVC ${listText([...new Set(claims)])}. On one node they can overwrite each other's files, and on another node a pod cannot start.`;
    const set = workload.members.length > 0 ? '' : ' of a StatefulSet';
    const how = `Give each replica its own PVC with a claim template${set} (volumeClaimTemplates), or run one replica.`;
    return [{ severity: 'warning', object, message, steps: [{ how }] }];
  });

/** If the manifest does not set `replicas`, the cluster keeps its value. */
export function replicasOf({ object }: Workload, { live }: Change): number {
  const stored: AnySet | undefined = live.get(identityOf(object));
  return (object as AnySet).spec?.replicas ?? stored?.spec?.replicas ?? 1;
}

function isForOneNode(name: string, workload: Workload, { after, renders }: Change): boolean {
  const claim =
    objectInNamespaceOf<PersistentVolumeClaim>(after, workload, ['PersistentVolumeClaim', name]) ??
    renders.liveClaims?.get(`${workload.namespace}/${name}`);
  const { accessModes = [] } = claim?.spec ?? {};
  return (
    !accessModes.includes('ReadWriteMany') &&
    accessModes.some((mode) => mode.startsWith('ReadWriteOnce'))
  );
}

function isWrittenByAll(disk: PvcVolume, { pod, object }: Workload): boolean {
  const named = ({ name }: { name: string }) => name === disk.volume;
  if (pod.volumes?.find(named)?.persistentVolumeClaim?.readOnly) return false;
  // An override can give each member another PVC or directory.
  const { overrides = [] } = (object as AnySet).spec ?? {};
  if (JSON.stringify(overrides).includes(JSON.stringify(disk.volume))) return false;
  return (pod.containers ?? []).some(
    (container) =>
      container.volumeDevices?.some(named) ||
      mountsOf(container, disk).some((mount) => !mount.readOnly && !isForEachPod(mount, container)),
  );
}

/** The fields of a pod that are the same for all replicas on a node. */
const COMMON_FIELD = /^(metadata\.namespace|spec\.|status\.hostIP)/;

/** A variable counts as unique if it is built from others, or may come from a mutating webhook. */
function isForEachPod({ subPathExpr = '' }: VolumeMount, { env = [] }: Container): boolean {
  return (subPathExpr.match(/(?<=\$\()[\w.-]+(?=\))/g) ?? []).some((name) => {
    const variable = env.findLast((candidate) => candidate.name === name);
    const field = variable?.valueFrom?.fieldRef?.fieldPath;
    if (field !== undefined) return !COMMON_FIELD.test(field);
    return !variable || variable.value?.includes('$(') === true;
  });
}
