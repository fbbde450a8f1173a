// Detects writable `hostPath` mounts to which the container's user cannot write.
import type { Container, Pod } from '../../../core/api/generated/types.ts';
import type { ContainerUser } from './container-user.ts';

/** The hostPath volumes that the container mounts writable. */
export function writtenHostPaths(pod: Pod, { volumeMounts = [] }: Container): string[] {
  const written = new Set(
    volumeMounts.filter(({ readOnly }) => readOnly !== true).map(({ name }) => name),
  );
  const volumes = pod.spec?.volumes ?? [];
  return volumes
    .filter(({ name, hostPath }) => hostPath !== undefined && written.has(name))
    .map(({ name }) => name);
}

/** As stat(2) gives it. */
interface Access {
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
}

/** May the user make files in a folder, by its modes? Root may always. */
export function mayWrite({ uid, gid, mode }: Access, user: ContainerUser): boolean {
  if (user.uid === 0) return true;
  const isOfGroup = user.gid === gid || user.supplementalGroups.includes(gid);
  const shift = user.uid === uid ? 6 : isOfGroup ? 3 : 0;
  return ((mode >> shift) & 0o3) === 0o3;
}

/**
 * The event message for an unwritable hostPath. Only root in the cluster has the permissions of the
 * user who started the server.
 */
export const unwritableFolderMessage = (path: string, { uid }: ContainerUser): string =>
  `user ${uid} cannot write to ${path}: it belongs to the user who started the server, ` +
  'who is mapped to root in containers. With `runAsUser: 0`, the container can write ' +
  'there with the permissions of that user.';
