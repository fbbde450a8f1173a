// Whether the quotas of a namespace have room for several new PVCs or pods together.
import type {
  PersistentVolumeClaim,
  Pod,
  ResourceQuota,
} from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { chargeQuota, type QuotaCharge } from '../../../core/api/quota/charge-quota.ts';
import { claimEvaluator } from '../../../core/api/quota/claim-evaluator.ts';
import { podEvaluator } from '../../../core/api/quota/pod-evaluator.ts';

/** What the sets of a release that were checked so far need in the target cluster. */
export interface QuotaDemand {
  readonly claims: PersistentVolumeClaim[];
  readonly pods: Pod[];
  /** The pods there that those replace. */
  readonly replaced: Pod[];
}

export const newQuotaDemand = (): QuotaDemand => ({ claims: [], pods: [], replaced: [] });

/** What the API server would answer to the first PVC that does not fit. */
export function quotaRefusalOf(
  quotas: readonly ResourceQuota[],
  claims: readonly PersistentVolumeClaim[],
): string | undefined {
  const charges = claims.map((object) => ({ evaluator: claimEvaluator, object, old: undefined }));
  return refusalsOf(quotas, charges, 'PVC')[0];
}

/**
 * The same for pods. One of the `present` pods with the same name is replaced, so it counts once.
 * Only a sum is judged, because the server may still add the limits that a quota requires.
 */
export function podQuotaRefusalOf(
  quotas: readonly ResourceQuota[],
  pods: readonly Pod[],
  present: readonly Pod[],
): string | undefined {
  const charges = pods.map((object) => {
    const old = present.find((pod) => nameOf(pod) === nameOf(object));
    return { evaluator: podEvaluator, object, old };
  });
  return refusalsOf(quotas, charges, 'pod').find((text) => text.includes(': exceeded quota'));
}

function refusalsOf(
  quotas: readonly ResourceQuota[],
  charges: readonly Omit<QuotaCharge, 'nowMs'>[],
  kind: string,
): string[] {
  const refusals: string[] = [];
  for (let quota of quotas) {
    for (const charge of charges) {
      const result = chargeQuota(quota, { ...charge, nowMs: 0 });
      if ('refusal' in result) refusals.push(`${kind} ${nameOf(charge.object)}: ${result.refusal}`);
      else if (result.used) quota = { ...quota, status: { ...quota.status, used: result.used } };
    }
  }
  return refusals;
}
