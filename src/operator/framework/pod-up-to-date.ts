// Tells an operator which members a rolling update still has to replace.
import type { Pod } from '../../core/api/generated/types.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { earlierOverrideMark, OVERRIDE, overrideMark } from '../../core/api/ordinal/overrides.ts';

/** The revision label alone does not tell, because a change of `overrides` leaves it as it is. */
export function isPodUpToDate(set: AnySet, pod: Pod): boolean {
  const { labels = {}, annotations = {} } = pod.metadata;
  const ordinal = Number(nameOf(pod).split('-').at(-1));
  const marks = [overrideMark(set, ordinal), earlierOverrideMark(set, ordinal)];
  const hasRevision = labels['controller-revision-hash'] === set.status?.updateRevision;
  return hasRevision && marks.includes(annotations[OVERRIDE] ?? '');
}
