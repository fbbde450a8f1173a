// Mirror pods represent a kubelet's static pods in the API.
import type { Pod } from '../../generated/types.ts';

/** The annotation that marks a mirror pod. */
export const MIRROR_POD_ANNOTATION = 'kubernetes.io/config.mirror';

export function isMirrorPod({ metadata }: Pick<Pod, 'metadata'>): boolean {
  return metadata.annotations?.[MIRROR_POD_ANNOTATION] !== undefined;
}
