// Finds the volumes that a pod template names directly, such as `hostPath` and `nfs`. No backup
// stores their files, and a copy of the workload would share them with the original. Pure.
import type { Container, PodSpec, Volume } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { podTemplateOf } from './claim-users.ts';
import { isSet, overrideVariantsOf } from './set-objects.ts';

/** The volume types that are private to one pod or one namespace. */
const PRIVATE_TYPES = new Set([
  'configMap',
  'downwardAPI',
  'emptyDir',
  'ephemeral',
  'image',
  'persistentVolumeClaim',
  'projected',
  'secret',
]);

/** The specs of a workload's pods, with one for each override of a set. */
export const podSpecsOf = (object: KubernetesObject): PodSpec[] =>
  (isSet(object) ? overrideVariantsOf(object) : [object]).flatMap(
    (one) => podTemplateOf(one)?.spec ?? [],
  );

export const containersOf = (spec: PodSpec): Container[] => [
  ...(spec.initContainers ?? []),
  ...spec.containers,
];

const typeOf = (volume: Volume) => Object.keys(volume).find((key) => key !== 'name') ?? 'emptyDir';

/** The volumes of any type that a container of the pod can write to. */
export function writtenVolumesOf(spec: PodSpec): Volume[] {
  const mounts = containersOf(spec).flatMap(({ volumeMounts = [] }) => volumeMounts);
  const isReadOnly = (volume: Volume) =>
    (volume[typeOf(volume) as keyof Volume] as { readOnly?: boolean } | undefined)?.readOnly;
  return (spec.volumes ?? []).filter(
    (volume) =>
      !isReadOnly(volume) && mounts.some(({ name, readOnly }) => name === volume.name && !readOnly),
  );
}

export const sharedVolumesOf = (spec: PodSpec) =>
  writtenVolumesOf(spec).filter((volume) => !PRIVATE_TYPES.has(typeOf(volume)));

/** For example, `nfs volume uploads (nas:/export/uploads)`. */
export function volumeText(volume: Volume): string {
  const { name, hostPath, nfs } = volume;
  const place = hostPath?.path ?? (nfs && `${nfs.server}:${nfs.path}`);
  return `${typeOf(volume)} volume ${name}${place ? ` (${place})` : ''}`;
}
