// Mirror pods: what agents show in the API of pods that they run by themselves.
import type { Pod } from '../../generated/types.ts';

/** The annotation that marks them. */
export const MIRROR = 'kubernetes.io/config.mirror';

export function isMirrorPod({ metadata }: Pick<Pod, 'metadata'>): boolean {
  return metadata.annotations?.[MIRROR] !== undefined;
}
