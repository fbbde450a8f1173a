// Disconnects the pods of a node from everything but each other, as if its cable were pulled:
// packets are dropped silently. It uses routing rules, which every kernel that supports egress has.
// They stay in effect while the server is down.
import { OrdinalError } from '../../../../core/base/errors.ts';
import {
  BRIDGE_NAME,
  type AddressPlan,
  POD_NETWORK_PREFIX_LENGTH,
  SERVICE_NETWORK,
} from '../cluster-network.ts';
import type { CommandRunner } from '../command-runner.ts';
import { ROUTING_RULE_PRIORITIES, REORDER_LOCAL_RULE } from './routing-rules.ts';

const USUAL = ROUTING_RULE_PRIORITIES.usual;
/** A routing table that sends packets to a nonexistent neighbour. */
const NOWHERE = { table: 20, mac: '02:6f:72:64:00:05' } as const;

/**
 * The source address from which a partitioned node's kubelet can still reach its pods. The node's
 * own address cannot be used, because node 0 shares it with the host, and each other node shares it
 * with its `hostNetwork` namespace.
 */
export function partitionedKubeletAddress(plan: AddressPlan, nodeIndex: number): string {
  return plan.podAddress(nodeIndex, 255);
}

/** The `ip` commands for the setup that all partitioned nodes share. */
function prepare(plan: AddressPlan): string {
  const nobody = plan.podAddress(255, 254);
  return `${REORDER_LOCAL_RULE}
neigh replace ${nobody} lladdr ${NOWHERE.mac} nud permanent dev ${BRIDGE_NAME}
route replace default via ${nobody} dev ${BRIDGE_NAME} onlink table ${NOWHERE.table}`;
}

/**
 * The routing rules that partition a node; the first match applies. The host's own packets go to
 * the NOWHERE table, because with a `blackhole` rule their sender would get an error.
 */
function rulesOf({ gateway, nodePodNetwork }: AddressPlan, nodeIndex: number): string[] {
  const own = nodePodNetwork(nodeIndex);
  return [
    `pref 10 from ${gateway} to ${own} lookup ${NOWHERE.table}`,
    `pref 10 from ${own} to ${gateway} blackhole`,
    `pref 20 from ${own} to ${own} goto ${USUAL}`,
    // The gateway address is in node 0's pod CIDR, but belongs to the host, so it is exempt.
    ...(nodeIndex === 0
      ? [`pref 20 from ${gateway} goto ${USUAL}`, `pref 20 to ${gateway} goto ${USUAL}`]
      : []),
    `pref 30 from ${own} blackhole`,
    `pref 30 iif lo to ${own} lookup ${NOWHERE.table}`,
    `pref 30 to ${own} blackhole`,
  ];
}

/** Block Services too: DNAT runs before routing and could select a pod of the same node. */
function serviceTable({ nodePodNetwork }: AddressPlan, nodeIndex: number): string {
  const match = `iifname ${BRIDGE_NAME} ip saddr ${nodePodNetwork(nodeIndex)}`;
  return `table ip ordinal-cut-${nodeIndex} {
  chain services {
    type filter hook prerouting priority -300
    ${match} ip daddr ${SERVICE_NETWORK} drop
  }
}`;
}

/** `runner` enters the cluster namespace. Throws OrdinalError `ORD_CUT`. Safe to repeat. */
export async function partitionNodePods(
  runner: CommandRunner,
  plan: AddressPlan,
  nodeIndex: number,
): Promise<void> {
  const rules = rulesOf(plan, nodeIndex).map((rule) => `rule add ${rule}`);
  const agent = `${partitionedKubeletAddress(plan, nodeIndex)}/${POD_NETWORK_PREFIX_LENGTH}`;
  const script = `ip -force -batch - <<END 2>/dev/null
${prepare(plan)}
addr replace ${agent} dev ${BRIDGE_NAME}
${rules.join('\n')}
END
command -v nft >/dev/null && nft -f - <<END
${serviceTable(plan, nodeIndex)}
END
ip rule`;
  const { stdout, stderr } = await runner.run(['sh', '-c', script]);
  if (stdout.includes(`from ${plan.nodePodNetwork(nodeIndex)} blackhole`)) return;
  const why = stderr.trim() || 'the kernel does not support policy routing';
  throw new OrdinalError('ORD_CUT', `cannot partition the pods of the node: ${why}`);
}

/** Undoes `partitionNodePods`. Idempotent. */
export async function healNodePartition(
  runner: CommandRunner,
  plan: AddressPlan,
  nodeIndex: number,
): Promise<void> {
  const rules = rulesOf(plan, nodeIndex).map((rule) => `rule del ${rule}`);
  const script = `ip -force -batch - <<END 2>/dev/null
${rules.join('\n')}
END
command -v nft >/dev/null && nft delete table ip ordinal-cut-${nodeIndex} 2>/dev/null
ip rule`;
  const { stdout } = await runner.run(['sh', '-c', script]);
  if (!stdout.includes(`from ${plan.nodePodNetwork(nodeIndex)} blackhole`)) return;
  throw new OrdinalError('ORD_CUT', 'cannot remove the network partition');
}
