// The working directory of a container that runs host programs in place of its image.
import { statSync } from 'node:fs';
import { normalize } from 'node:path';
import type { ContainerConfig } from './runtime.ts';

/**
 * Where the container mounts its PVC, if it has exactly one. Images such as that of Redis work in
 * their data directory, so manifests often do not name it.
 */
export function onlyClaimPath({ mounts }: ContainerConfig): string | undefined {
  const ofClaims = mounts.filter(({ claim }) => claim !== undefined);
  if (new Set(ofClaims.map(({ claim }) => claim)).size !== 1) return undefined;
  const isFolder = (path: string) => statSync(path, { throwIfNoEntry: false })?.isDirectory();
  const mount = ofClaims.find(({ hostPath }) => isFolder(hostPath));
  return mount && normalize(mount.containerPath);
}
