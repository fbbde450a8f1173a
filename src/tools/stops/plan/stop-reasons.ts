// The one answer to "may this member stop?". Each command asks for the reasons that concern it.
import { nameOf } from '../../../core/api/meta/object.ts';
import type { Concern } from '../../../core/base/pure/concern.ts';
import { claimsBeingDeleted, dataNotOnPvc } from './lost-data.ts';
import { missingConfig, noNode, outdatedTemplate, unprovenTemplate } from './next-pod.ts';
import { otherMembers } from './other-members.ts';
import type { StopObjection, StopCheck, StopFacts } from './stop-facts.ts';

const CHECKS = {
  // The stop would lose data.
  'data-not-on-pvc': dataNotOnPvc,
  'claim-being-deleted': claimsBeingDeleted,
  // The next pod would be another one, or would not work.
  'outdated-template': outdatedTemplate,
  'unproven-template': unprovenTemplate,
  'no-node': noNode,
  'missing-config': missingConfig,
  // The application cannot do without the member now.
  'other-members': otherMembers,
} satisfies Record<string, StopCheck>;

export type StopRule = keyof typeof CHECKS;

/** The other rules threaten only the application's availability, which is a doubt. */
const OF_LOSS: readonly StopRule[] = ['data-not-on-pvc', 'claim-being-deleted'];

export type StopReason = Concern & StopObjection;

/** The reasons come in the order of `rules`. */
export function reasonsAgainstStop(facts: StopFacts, rules: readonly StopRule[]): StopReason[] {
  const object = `pod/${nameOf(facts.pod)}`;
  return rules.flatMap((rule) => {
    const objection = CHECKS[rule](facts);
    const severity = OF_LOSS.includes(rule) ? 'loss' : 'doubt';
    return objection ? { ...objection, rule, severity, object } : [];
  });
}
