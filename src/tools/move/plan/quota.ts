// Whether the quotas of a namespace have room for several new PVCs together.
import type { PersistentVolumeClaim, ResourceQuota } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { chargeQuota } from '../../../core/api/quota/charge-quota.ts';
import { claimEvaluator } from '../../../core/api/quota/claim-evaluator.ts';

/** What the API server would answer to the first PVC that does not fit. */
export function quotaRefusalOf(
  quotas: readonly ResourceQuota[],
  claims: readonly PersistentVolumeClaim[],
): string | undefined {
  for (let quota of quotas) {
    for (const claim of claims) {
      const charge = { evaluator: claimEvaluator, object: claim, old: undefined, nowMs: 0 };
      const result = chargeQuota(quota, charge);
      if ('refusal' in result) return `PVC ${nameOf(claim)}: ${result.refusal}`;
      if (result.used) quota = { ...quota, status: { ...quota.status, used: result.used } };
    }
  }
  return undefined;
}
