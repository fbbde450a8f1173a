// What the spec of a PodDisruptionBudget requires of its pods.
import type { PodDisruptionBudget } from '../generated/types.ts';
import { shareOf } from '../meta/share.ts';

/** How many of `pods` must stay ready. */
export function keptReady({ spec = {} }: PodDisruptionBudget, pods: number): number {
  const { minAvailable, maxUnavailable } = spec;
  return maxUnavailable === undefined
    ? shareOf(minAvailable, pods, 'up')
    : pods - shareOf(maxUnavailable, pods, 'up');
}
