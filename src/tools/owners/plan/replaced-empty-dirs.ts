// Finds the directories whose files are lost when persistence is switched on for any image.
import type { Container, PodSpec, VolumeMount } from '../../../core/api/generated/types.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';

/** Warns if a PVC takes the place of an emptyDir. It accepts any workload with a pod template. */
export function emptyDirWarning(old: KubernetesObject, next: KubernetesObject): string | undefined {
  const before = volumesOf(old);
  const after = volumesOf(next);
  const persistent = after.mounts.filter(({ name }) => after.claims.has(name));
  const isKept = (mount: Mount) =>
    after.mounts.some(({ name, path }) => after.emptyDirs.has(name) && path === mount.path);
  const isReplaced = (mount: Mount) =>
    after.claims.has(mount.name) ||
    persistent.some(({ name, path }) => {
      if (before.claims.has(name)) return path === mount.path;
      return isWithin(path, mount.path) || (isWithin(mount.path, path) && !isKept(mount));
    });
  const lost = before.mounts.filter(
    (mount) => before.emptyDirs.has(mount.name) && isReplaced(mount),
  );
  const paths = [...new Set(lost.map(({ path }) => path))];
  if (paths.length === 0) return undefined;
  return `A PVC replaces the emptyDir at ${paths.join(' and ')}, whose files are lost with the old pods. Copy them out before you go on, for example with \`kubectl cp\`, and copy them back afterwards.`;
}

interface Mount {
  readonly name: string;
  readonly path: string;
}

const isWithin = (path: string, folder: string) => `${path}/`.startsWith(`${folder}/`);

function volumesOf(object: KubernetesObject) {
  // Other workloads have a subset of a set's fields.
  const { spec } = object as AnySet;
  const { containers = [], volumes = [] }: Partial<PodSpec> = spec?.template?.spec ?? {};
  const claims = new Set([
    ...(spec?.volumeClaimTemplates ?? []).map(nameOf),
    ...volumes.filter((volume) => volume.persistentVolumeClaim).map(({ name }) => name),
  ]);
  // A volume without a source is an emptyDir, and a claim template overrides a volume of its name.
  const emptyDirs = volumes
    .filter(
      (volume) => (volume.emptyDir ?? Object.keys(volume).length === 1) && !claims.has(volume.name),
    )
    .map(({ name }) => name);
  return { claims, emptyDirs: new Set(emptyDirs), mounts: containers.flatMap(mountsOf) };
}

const mountsOf = ({ volumeMounts = [] }: Container): Mount[] =>
  // `lint` also reads manifests that lack a required field.
  volumeMounts.map(({ name = '', mountPath = '' }: Partial<VolumeMount>) => ({
    name,
    path: mountPath.replace(/\/+$/, ''),
  }));
