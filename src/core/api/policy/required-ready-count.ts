// What the spec of a PodDisruptionBudget requires of its pods.
import type { PodDisruptionBudget } from '../generated/types.ts';
import { resolveIntOrPercent } from '../meta/share.ts';

/** How many of `pods` must stay ready. */
export function requiredReadyCount({ spec = {} }: PodDisruptionBudget, pods: number): number {
  const { minAvailable, maxUnavailable } = spec;
  return maxUnavailable === undefined
    ? resolveIntOrPercent(minAvailable, pods, 'up')
    : pods - resolveIntOrPercent(maxUnavailable, pods, 'up');
}
