// Recognizes, for any image, a program that may not touch the files on its PVC.
import { claimNameOf } from '../../../../core/api/core/volume/claims-of-pod.ts';
import { mountPathPattern } from '../../../../core/api/core/volume/mount-path-pattern.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { containerOf } from './failed-probe.ts';

const DENIED = /permission denied|operation not permitted/i;

/** The mount path of the PVC under which the container's log reports a denied access. */
export function deniedClaimPath(pod: Pod, container: string, log: string): string | undefined {
  const claims = (pod.spec?.volumes ?? []).filter((volume) => claimNameOf(pod, volume));
  // GNU programs put paths in typographic quotes.
  const denials = log
    .replaceAll(/[‘’]/g, "'")
    .split('\n')
    .filter((line) => DENIED.test(line));
  return (containerOf(pod, container)?.volumeMounts ?? [])
    .filter(({ name }) => claims.some((volume) => volume.name === name))
    .map(({ mountPath }) => mountPath)
    .find((path) => denials.some((line) => mountPathPattern([path])?.test(line)));
}

export const ownerAdvice = (mountPath: string) =>
  `The files under ${mountPath} belong to another user. For a new volume, set fsGroup in the ` +
  "pod's securityContext. For existing files, change their owner with chown in an init container.";
