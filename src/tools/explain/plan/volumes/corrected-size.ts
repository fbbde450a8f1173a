// Explains a PVC whose expansion was refused, and whose claim template has been corrected since.
// The controller never lowers a request, so the user has to.
import {
  statusCapacityOf,
  isSmallerSize,
  requestedSizeOf,
} from '../../../../core/api/core/volume/claim-size.ts';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { isConditionTrue } from '../../../../core/api/meta/conditions.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { memberClaimParts } from '../../../../core/api/ordinal/members.ts';
import { memberClaims } from '../../../../core/api/ordinal/overrides.ts';
import { setWithRunningSpec } from '../../../../core/api/ordinal/running-spec.ts';
import { capacityOf as bytesOf } from '../../../../core/api/storage/volume-usage.ts';
import { expandCommand } from '../../../owners/plan/expand-command.ts';
import { newestWarning, type ClusterFacts } from '../facts.ts';
import { makeReason, type Reason } from '../reason.ts';

/** Kubernetes lets a request be lowered only to more than the volume's capacity. */
export const leastRequestOf = (claim: PersistentVolumeClaim) =>
  `${Math.floor(bytesOf(claim) / 2 ** 20) + 1}Mi`;

export function explainCorrectedSize(
  claim: PersistentVolumeClaim,
  facts: ClusterFacts,
): Reason | undefined {
  const requested = requestedSizeOf(claim);
  const refusal = isSmallerSize(statusCapacityOf(claim), requested)
    ? refusalOf(claim, facts)
    : undefined;
  const wanted = refusal === undefined ? undefined : templateSizeOf(claim, facts);
  if (wanted === undefined) return undefined;
  const size = isSmallerSize(statusCapacityOf(claim), wanted) ? wanted : leastRequestOf(claim);
  if (!isSmallerSize(size, requested)) return undefined;
  return makeReason('VolumeCannotGrow', {
    message: `PVC ${nameOf(claim)} still requests ${requested}, although its claim template has ${wanted}, and that expansion has failed: ${refusal}`,
    opens: `lower the request, which the set never does. It must stay above the present ${statusCapacityOf(claim)}:`,
    commands: [expandCommand(claim, size)],
  });
}

/** Some drivers report a size that they can never grant as a passing error. */
function refusalOf(claim: PersistentVolumeClaim, facts: ClusterFacts): string | undefined {
  const { conditions } = claim.status ?? {};
  if (isConditionTrue(conditions, 'FileSystemResizePending')) return undefined;
  const error = conditions?.find(
    ({ type, status }) => type === 'ControllerResizeError' && status === 'True',
  );
  const warning = newestWarning(facts, claim);
  return error
    ? (error.message ?? '')
    : warning?.reason === 'VolumeResizeFailed'
      ? warning.message
      : undefined;
}

function templateSizeOf(claim: PersistentVolumeClaim, facts: ClusterFacts): string | undefined {
  for (const stored of (facts.sets ?? []).filter(({ kind }) => kind === 'OrdinalSet')) {
    const set = setWithRunningSpec(stored, facts);
    const parts = memberClaimParts(nameOf(claim), set);
    const template =
      parts &&
      memberClaims(set, Number(parts.ordinal)).find(
        (memberClaim) => nameOf(memberClaim) === parts.template,
      );
    if (!template) continue;
    // With volumeGrowth, the set itself raises requests above a template that it has outgrown.
    const isOutgrown =
      set.spec?.volumeGrowth && !isSmallerSize(statusCapacityOf(claim), requestedSizeOf(template));
    return isOutgrown ? undefined : requestedSizeOf(template);
  }
  return undefined;
}
