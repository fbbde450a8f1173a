// Decides what to write to the PVCs that lack an edit of their template (OS-416, OS-418).
import { isSmallerSize, requestedSizeOf } from '../../../../core/api/core/volume/claim-size.ts';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { isTerminating } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import {
  ANNOTATION,
  ATTRIBUTES_CLASS,
  isPassedOn,
  LABEL,
} from '../../../../core/api/ordinal/claim-fields.ts';
import { isLeftByMigration } from '../claims.ts';
import type { ClaimEdit } from './claim-edits.ts';

/** The reason of the set's event for a write that the API server has refused. */
export const CLAIM_EDIT_REFUSED = 'FailedClaimEdit';

export interface ClaimWrite {
  readonly claim: PersistentVolumeClaim;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly attributesClass: string | undefined;
  /**
   * True if the class is sent only with the PVC's new size. Some providers allow one modification
   * of a volume in several hours, so the class must not use that up.
   */
  readonly awaitsSize: boolean;
}

export function claimWritesOf(set: AnySet, edits: readonly ClaimEdit[]): ClaimWrite[] {
  if (isTerminating(set)) return [];
  return edits.flatMap(({ claim, template, values }) => {
    if (!claim || isTerminating(claim)) return [];
    const passed = new Map<string, string>();
    for (const [field, value] of values) if (isPassedOn(field, value)) passed.set(field, value);
    // Only a bound PVC may change its class, and a class belongs to the driver of the new volume.
    if (claim.status?.phase !== 'Bound' || isLeftByMigration(set, claim, template))
      passed.delete(ATTRIBUTES_CLASS);
    if (passed.size === 0) return [];
    const under = (prefix: string) =>
      Object.fromEntries(
        [...passed]
          .filter(([field]) => field.startsWith(prefix))
          .map(([field, value]) => [field.slice(prefix.length), value]),
      );
    return {
      claim,
      labels: under(LABEL),
      annotations: under(ANNOTATION),
      attributesClass: passed.get(ATTRIBUTES_CLASS),
      awaitsSize: isSmallerSize(requestedSizeOf(claim), requestedSizeOf(template)),
    };
  });
}
