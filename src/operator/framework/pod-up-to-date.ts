// Tells an operator which members a rolling update still has to replace.
import type { Pod } from '../../core/api/generated/types.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import {
  legacyOverrideMark,
  OVERRIDE_ANNOTATION,
  overrideMark,
} from '../../core/api/ordinal/overrides.ts';

/**
 * True if the pod has the set's update revision and its current override. The revision label alone
 * is not enough, because a change of `overrides` does not change it.
 */
export function isPodUpToDate(set: AnySet, pod: Pod): boolean {
  const { labels = {}, annotations = {} } = pod.metadata;
  const ordinal = Number(nameOf(pod).split('-').at(-1));
  const marks = [overrideMark(set, ordinal), legacyOverrideMark(set, ordinal)];
  const hasRevision = labels['controller-revision-hash'] === set.status?.updateRevision;
  return hasRevision && marks.includes(annotations[OVERRIDE_ANNOTATION] ?? '');
}
