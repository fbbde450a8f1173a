// The parts of PVCs that a container does not see, because its image declares a VOLUME there.
import { claimNameOf } from '../../../core/api/core/volume/claims-of-pod.ts';
import { isNonRoot, lowerSubPath } from '../../../core/api/core/volume/lower-sub-path.ts';
import type { Container, Pod } from '../../../core/api/generated/types.ts';

const partsOf = (path: string) => path.split('/').filter((part) => part !== '' && part !== '.');

/** The message of a warning for each VOLUME that is below the mount of a PVC. */
export function hiddenClaimWarnings(
  pod: Pod,
  container: Container,
  declared: readonly string[],
): string[] {
  const mounts = (container.volumeMounts ?? [])
    .map((mount) => ({ ...mount, parts: partsOf(mount.mountPath) }))
    .toSorted((one, other) => other.parts.length - one.parts.length);
  return declared.flatMap((path) => {
    const parts = partsOf(path);
    const nearest = mounts.find((mount) => mount.parts.every((part, at) => part === parts[at]));
    if (!nearest || nearest.parts.length === parts.length) return [];
    const volume = pod.spec?.volumes?.find(({ name }) => name === nearest.name);
    const claim = volume && claimNameOf(pod, volume);
    if (claim === undefined) return [];
    const subPath = lowerSubPath(nearest, path, isNonRoot(container, pod.spec ?? {}));
    return (
      `The image declares VOLUME ${path}, which hides that directory of PVC ${claim} ` +
      `(mounted at ${nearest.mountPath}). Files written there are lost when the container ` +
      `restarts. Copy them out first. Then mount the PVC at ${path} with ${subPath}, ` +
      'or keep the data in another directory.'
    );
  });
}
