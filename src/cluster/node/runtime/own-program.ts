// Lets a container that uses the host's programs run Ordinal itself, as the fencing sidecar does.
// Such a container sees empty home directories, but Node.js or the Ordinal package may be installed
// in a home directory. The kubelet mounts both itself, because Pod Security forbids hostPath
// volumes.
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Container } from '../../../core/api/generated/types.ts';
import type { ContainerMount } from './runtime.ts';

/** Resolves a path in the installed package. This works only when running from the bundle. */
const inPackage = (path: string) => join(fileURLToPath(new URL('..', import.meta.url)), path);

export const ordinalArgv = () => [process.execPath, inPackage('bin/ordinal.js')];

/** Mounts for Ordinal's own files, if the container runs Ordinal. */
export function ownProgramMounts({ command, volumeMounts = [] }: Container): ContainerMount[] {
  if (command?.[0] !== process.execPath || command[1] !== ordinalArgv()[1]) return [];
  const undici = dirname(createRequire(import.meta.url).resolve('undici'));
  const paths = [process.execPath, ...['bin', 'dist', 'package.json'].map(inPackage), undici];
  // Skips paths that are already mounted, because pods of earlier releases have hostPath volumes
  // for these files.
  const isMounted = (path: string) =>
    volumeMounts.some(({ mountPath }) => `${path}/`.startsWith(`${mountPath}/`));
  return paths
    .filter((path) => !isMounted(path))
    .map((path) => ({ hostPath: path, containerPath: path, readOnly: true }));
}
