// Finds the volumes that a pod template names directly, such as `hostPath` and `nfs`. No backup
// stores their files, and a copy of the workload would share them with the original. Pure.
import { containersOf } from '../../../core/api/core/pod/pod-specs.ts';
import type { PodSpec, Volume } from '../../../core/api/generated/types.ts';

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
