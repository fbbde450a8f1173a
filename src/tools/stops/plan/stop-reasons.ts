// The one answer to "may this member stop?". Every check applies, unless the purpose is exempt.
import { nameOf } from '../../../core/api/meta/object.ts';
import type { Concern } from '../../../core/base/pure/concern.ts';
import { effectOf, type StopPurpose, type StopRule } from './exemptions.ts';
import { floatingTag } from './floating-tag.ts';
import { claimsBeingDeleted, dataNotOnPvc } from './lost-data.ts';
import {
  missingConfig,
  noNode,
  notAdmitted,
  outdatedTemplate,
  unprovenTemplate,
} from './next-pod.ts';
import { otherMembers } from './other-members.ts';
import type { StopObjection, StopCheck, StopFacts } from './stop-facts.ts';

/** In the order in which they report. */
export const STOP_CHECKS: Readonly<Record<StopRule, StopCheck>> = {
  'claim-being-deleted': claimsBeingDeleted,
  'data-not-on-pvc': dataNotOnPvc,
  'stray-database': ({ stray }) => stray,
  'keys-lost-on-stop': ({ unsaved }) => unsaved,
  'outdated-template': outdatedTemplate,
  'no-node': noNode,
  'missing-config': missingConfig,
  'not-admitted': notAdmitted,
  'unproven-template': unprovenTemplate,
  'floating-tag': floatingTag,
  'other-members': (facts) => facts.budgets && otherMembers(facts),
};

export interface StopReason extends StopObjection, Omit<Concern, 'message' | 'remedy'> {
  readonly rule: StopRule;
  /** The pod must not stop. Otherwise the severity says whether to ask, or only to warn. */
  readonly isRefusal: boolean;
}

export function reasonsAgainstStop(facts: StopFacts, purpose: StopPurpose): StopReason[] {
  const object = `pod/${nameOf(facts.pod)}`;
  return (Object.keys(STOP_CHECKS) as StopRule[]).flatMap((rule) => {
    const effect = effectOf(rule, purpose, facts);
    const objection = effect !== 'skip' && STOP_CHECKS[rule](facts);
    if (!objection) return [];
    const severity = effect === 'warn' ? 'warning' : 'loss';
    return { ...objection, rule, severity, object, isRefusal: effect === 'refuse' };
  });
}

export const refusalAmong = (reasons: readonly StopReason[]) =>
  reasons.find(({ isRefusal }) => isRefusal);
