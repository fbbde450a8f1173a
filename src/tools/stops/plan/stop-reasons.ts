// The one answer to "may this member stop?". Each command asks for the reasons that concern it.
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

export type StopConcern = keyof typeof CHECKS;

export interface StopReason extends StopObjection {
  readonly concern: StopConcern;
}

/** The reasons come in the order of `concerns`. */
export function reasonsAgainstStop(
  facts: StopFacts,
  concerns: readonly StopConcern[],
): StopReason[] {
  return concerns.flatMap((concern) => {
    const objection = CHECKS[concern](facts);
    return objection ? { ...objection, concern } : [];
  });
}
