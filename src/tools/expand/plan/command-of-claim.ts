// Chooses what to expand when one PVC is too small.
import { isSmallerSize } from '../../../core/api/core/volume/claim-size.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { memberClaimParts } from '../../../core/api/ordinal/members.ts';
import type { Command } from '../../../core/base/pure/command.ts';
import { expandCommand } from '../../owners/plan/expand-command.ts';
import { ownerMarksOf } from '../../owners/plan/owner-marks.ts';
import { templateSizeOf } from './expansion.ts';
import { setObstacle } from './refusals.ts';

/** The command for the PVC's whole set, unless the command would refuse that set. */
export function expandCommandOf(
  claim: KubernetesObject,
  size: string,
  sets: readonly AnySet[] = [],
): Command {
  for (const set of sets.filter((one) => namespaceOf(one) === namespaceOf(claim))) {
    const template = memberClaimParts(nameOf(claim), set)?.template;
    if (template === undefined) continue;
    const operator = ownerMarksOf(set).find(({ tool }) => tool === 'operator')?.name;
    if (setObstacle(set, operator) || isSmallerSize(size, templateSizeOf(set, template))) break;
    return expandCommand(set, size, template);
  }
  return expandCommand(claim, size);
}
