// The order of the rules of routing in the cluster namespace. Those of nodes that are cut off
// (cut-off.ts) come before all of these.

export const RULES = {
  /** Where the rules for all that is not cut off begin. */
  usual: 100,
  /** See node-network.ts. */
  ofTheServer: 101,
  nodeNetworks: 102,
  /** What is meant for the namespace itself. */
  local: 110,
} as const;

/**
 * For `ip -force -batch`; safe to repeat. The kernel's first rule takes what is meant for the
 * namespace, whoever sent it, and earlier releases had moved it to the usual place.
 */
export const RULES_BEFORE_LOCAL = `rule add pref ${RULES.local} lookup local
rule add pref ${RULES.usual} nop
rule del pref 0
rule del pref ${RULES.usual} lookup local`;
