// Which pods a PodDisruptionBudget selects.
import type { PodDisruptionBudget } from '../../api/generated/types.ts';
import { matches } from '../../api/meta/labels.ts';
import { parsedSelector } from './selector.ts';

export function budgetSelectsLabels(
  { spec }: PodDisruptionBudget,
  labels: Readonly<Record<string, string>> | undefined,
): boolean {
  const selector = parsedSelector(spec?.selector);
  return selector !== undefined && matches(selector, labels);
}
