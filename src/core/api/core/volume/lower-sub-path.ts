// The `subPath` for a mount that moves down to a directory which another volume has covered.
import type { Container, PodSpec, VolumeMount } from '../../generated/types.ts';

const partsOf = (path = '') => path.split('/').filter((part) => part !== '' && part !== '.');

/** Whether the manifest keeps the container from starting as root. */
export function isNonRoot(
  { securityContext: own }: Container,
  { securityContext }: Partial<PodSpec>,
) {
  const user = own?.runAsUser ?? securityContext?.runAsUser;
  return user === undefined
    ? (own?.runAsNonRoot ?? securityContext?.runAsNonRoot) === true
    : user !== 0;
}

/**
 * Such as `subPath: data`. The runtime has left the covering volume's mount point on the PVC, and
 * some databases refuse a directory that is not empty. That mount point belongs to root, so a
 * non-root user gets a new directory, which the kubelet creates with the mode of the volume.
 */
export function lowerSubPath(mount: VolumeMount, path: string, isForUser: boolean): string {
  const { mountPath, subPath, subPathExpr } = mount;
  const parts = [
    ...partsOf(subPath || subPathExpr),
    ...partsOf(path).slice(partsOf(mountPath).length),
  ];
  const own = partsOf(subPath || subPathExpr).length;
  const inner = isForUser ? [...parts.slice(0, own), `${parts.at(-1)}_files`] : parts;
  return `${subPathExpr ? 'subPathExpr' : 'subPath'}: ${inner.join('/')}`;
}
