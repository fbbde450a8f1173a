// Recognizes the leader of an OrdinalSet.
import type { Pod } from '../../api/generated/types.ts';
import { matches } from '../../api/meta/labels.ts';
import type { AnySet } from '../../api/ordinal/any-set.ts';
import { parsedSelector } from './selector.ts';

/** True for the pod that has the labels of the leader. */
export function isLeaderPod({ spec }: AnySet, { metadata }: Pod): boolean {
  const selector = spec?.leader && parsedSelector(spec.leader.selector);
  return selector !== undefined && matches(selector, metadata.labels);
}
