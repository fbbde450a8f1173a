// Refuses the refresh of a set with another name than the original's, if the data would not fit it.
import { titleOf, nameOf } from '../../../../core/api/meta/object.ts';
import { type AnySet, isSet } from '../../../../core/api/ordinal/any-set.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { membershipOf } from '../../../members/plan/membership.ts';
import { namesInDataError } from '../prepare/open-refresh.ts';
import type { CheckedRestore } from './precaution.ts';

/** Throws OrdinalError `ORD_RESTORE_IN_PLACE`. */
export function refreshUnderOtherName({ decision, refresh }: CheckedRestore): [] {
  const name = decision.target?.name;
  const stored = refresh?.stored.find(isSet);
  if (!refresh || !stored || name === undefined || name === nameOf(stored)) return [];
  const live = refresh.workloads.filter(isSet).find((set) => nameOf(set) === name);
  for (const set of live ? [stored, live] : [stored]) {
    const { boundDatabase } = membershipOf(set, []);
    if (boundDatabase) throw namesInDataError(`${boundDatabase} in ${titleOf(set)}`);
  }
  if (membershipOf(stored, refresh.original.objects).isBoundToName)
    throw namesInDataError(titleOf(stored));
  if (live && templatesOf(live) !== templatesOf(stored)) {
    const message = `the claim templates of ${titleOf(live)} (${templatesOf(live)}) do not match those in the backup (${templatesOf(stored)}), so nothing was changed`;
    const action = 'create the copy with claim templates of the same names and volume modes';
    throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
  }
  return [];
}

function templatesOf({ spec }: AnySet): string {
  const texts = (spec?.volumeClaimTemplates ?? []).map(
    (template) =>
      nameOf(template) + (template.spec?.volumeMode === 'Block' ? ' as a block device' : ''),
  );
  return texts.toSorted().join(', ') || 'none';
}
