// Each node except the first has a network namespace for its `hostNetwork` pods, so that every node
// has its own ports. The node's address exists both there and in the cluster namespace, where the
// server answers for the node. Routing rules in both namespaces use the port to decide which of the
// two gets a packet.
import { KUBELET_PORT } from '../../../../core/base/node-connection.ts';
import { BRIDGE_MAC, BRIDGE_NAME, gatewayOf, macOfAddress } from '../cluster-network.ts';
import { runOrThrow, type CommandRunner } from '../command-runner.ts';
import { ROUTING_RULE_PRIORITIES, REORDER_LOCAL_RULE } from './routing-rules.ts';

const NODE_PORTS = '30000-32767';
/** The ports that the cluster namespace serves at a node's address. */
const OF_THE_SERVER = [
  `ipproto 6 dport ${KUBELET_PORT}`,
  `ipproto 6 dport ${NODE_PORTS}`,
  `ipproto 17 dport ${NODE_PORTS}`,
];
/** The base routing table number. The node index is added. */
const FIRST_TABLE = 1000;

/** The namespace file, as seen inside the cluster namespace. */
const fileOf = (nodeIndex: number) => `/run/ordinal/node-${nodeIndex}`;

function inside(address: string): string {
  const gateway = `via ${gatewayOf(address)} dev eth0 onlink`;
  return `set -e
echo 1 >/proc/sys/net/ipv4/conf/eth0/accept_local
ip -batch - <<END
link set lo up
addr add ${address}/32 dev eth0
link set eth0 up
neigh replace ${gatewayOf(address)} lladdr ${BRIDGE_MAC} nud permanent dev eth0
route add default ${gateway}
${OF_THE_SERVER.map((ports) => `rule add pref 10 to ${address} ${ports} lookup main`).join('\n')}
rule add pref 20 lookup local
rule del pref 0
END`;
}

/** The routing rule is added last, so that nothing changes until the namespace is ready. */
function script(nodeIndex: number, address: string): string {
  const file = fileOf(nodeIndex);
  const link = `node${nodeIndex}`;
  const table = FIRST_TABLE + nodeIndex;
  const mac = macOfAddress(address);
  const toServer = (ports: string) =>
    `rule add pref ${ROUTING_RULE_PRIORITIES.ofTheServer} to ${address} ${ports} lookup local`;
  return `set -e
[ -z "$(ip rule list table ${table})" ] || exit 0
ip link del ${link} 2>/dev/null || true
umount ${file} 2>/dev/null || true
touch ${file}
unshare --net=${file} true
ip link add ${link} up master ${BRIDGE_NAME} type veth peer name eth0 address ${mac} netns ${file}
nsenter --net=${file} sh -c "$1"
ip -force -batch - <<END 2>/dev/null || true
${REORDER_LOCAL_RULE}
${OF_THE_SERVER.map(toServer).join('\n')}
END
ip -batch - <<END
neigh replace ${address} lladdr ${mac} nud permanent dev ${BRIDGE_NAME}
route replace ${address} dev ${BRIDGE_NAME} src ${gatewayOf(address)} table ${table}
rule add pref ${ROUTING_RULE_PRIORITIES.nodeNetworks} to ${address} lookup ${table}
END`;
}

/** Creates the namespace if it is missing and returns its file. Throws OrdinalError. */
export async function ensureNodeNetwork(
  runner: CommandRunner,
  nodeIndex: number,
  address: string,
): Promise<string> {
  const argv = ['sh', '-c', script(nodeIndex, address), 'ordinal', inside(address)];
  const what = `cannot create the network namespace of node ${nodeIndex}`;
  await runOrThrow(runner, argv, { code: 'ORD_POD_NETWORK', what });
  return fileOf(nodeIndex);
}
