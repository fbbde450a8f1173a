// The priorities of routing rules in the cluster namespace. Rules for partitioned nodes
// (cut-off.ts) come before all of these.

export const ROUTING_RULE_PRIORITIES = {
  /** The first priority after the partition rules. */
  usual: 100,
  /**
   * The priorities of the rules that choose between the server and a node's network namespace: see
   * node-network.ts.
   */
  ofTheServer: 101,
  nodeNetworks: 102,
  /** Local delivery. */
  local: 110,
} as const;

/**
 * Moves the kernel's `local` rule behind ours, from priority 0 or from where earlier releases put
 * it. Input for `ip -force -batch`. Idempotent.
 */
export const REORDER_LOCAL_RULE = `rule add pref ${ROUTING_RULE_PRIORITIES.local} lookup local
rule add pref ${ROUTING_RULE_PRIORITIES.usual} nop
rule del pref 0
rule del pref ${ROUTING_RULE_PRIORITIES.usual} lookup local`;
