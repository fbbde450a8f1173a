// What the spec of a PodDisruptionBudget says about pods.
import type { PodDisruptionBudget } from '../../api/generated/types.ts';
import { matches } from '../../api/meta/labels.ts';
import { parsedSelector } from './selector.ts';
import { shareOf } from './share.ts';

export function selects(
  { spec }: PodDisruptionBudget,
  labels: Readonly<Record<string, string>> | undefined,
): boolean {
  const selector = parsedSelector(spec?.selector);
  return selector !== undefined && matches(selector, labels);
}

/** How many of `pods` must stay ready. */
export function keptReady({ spec = {} }: PodDisruptionBudget, pods: number): number {
  const { minAvailable, maxUnavailable } = spec;
  return maxUnavailable === undefined
    ? shareOf(minAvailable, pods, 'up')
    : pods - shareOf(maxUnavailable, pods, 'up');
}
