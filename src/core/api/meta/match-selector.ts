// Matches label selectors, given as objects or as strings.
import type { LabelSelector } from '../generated/types.ts';
import type { Labels } from './label-requirement.ts';
import { matches, parseLabelSelector, selectorFromObject } from './labels.ts';

/**
 * True when the selector selects an object with these labels. As in Kubernetes an absent selector
 * selects nothing, and an empty one everything. Throws for an invalid selector.
 */
export function matchesSelector(
  selector: LabelSelector | string | undefined,
  labels: Labels | undefined,
): boolean {
  const parsed =
    typeof selector === 'string' ? parseLabelSelector(selector) : selectorFromObject(selector);
  return matches(parsed, labels);
}
