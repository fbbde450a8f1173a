// A second network namespace that receives the cluster's default route. It treats every address as
// local, so the kernel accepts connections to all of them. A vxlan device diverts datagrams and the
// first packet of each connection to our process.
import { existsSync } from 'node:fs';
import { sleep, monotonicMs, type Clock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import {
  BRIDGE_NAME,
  DNS_SERVICE_ADDRESS,
  type AddressPlan,
  EGRESS_ADDRESS,
} from '../cluster-network.ts';
import type { CommandRunner } from '../command-runner.ts';
import { POD_ROUTING_SCRIPT } from './cluster-namespace.ts';

/** The namespace file, as seen inside the cluster namespace. */
export const EGRESS_NAMESPACE = '/run/ordinal/way-out';
/** Exists in the cluster namespace while the egress namespace is being created. Pods wait on it. */
export const EGRESS_PENDING = '/run/ordinal/way-out.pending';

/** The settings of the vxlan device, whose peer is a UDP socket at EGRESS_ADDRESS. */
export const VXLAN_SETTINGS = {
  port: 24_789,
  network: 0x6f7264,
  mac: '02:6f:72:64:00:04',
} as const;

/** Raise this when the setup below changes, so that an older namespace is recreated. */
const FORM = 1;
const CABLE = 'ordinal1';
const CLUSTER_MAC = '02:6f:72:64:00:02';
const OUR_MAC = '02:6f:72:64:00:03';
/** The maximum, so that diverted packets need no fragmentation. */
const MTU = 65_535;
/**
 * How long the kernel queues pods' first packets while the egress process starts. After that they
 * are rejected.
 */
const TIMEOUT_SECONDS = 20;

/**
 * Runs in the new namespace. Without vxlan, or if neither `tc` nor `nft` works, DNS still works and
 * connections are refused immediately. A `tc` filter needs `flowid` to pass anything. Minimal
 * images lack protocol names, so ICMP is written as 1.
 */
const inside = ({ gateway, podNetwork }: AddressPlan) => `set -e
cd /proc/sys/net/ipv4
[ ! -e ../ipv6 ] || echo 1 >../ipv6/conf/all/disable_ipv6
echo 1 >ip_forward
for device in all default cable wire; do
  [ -d conf/$device ] || continue
  echo 0 >conf/$device/rp_filter
  echo 1 >conf/$device/accept_local
done
echo 8 >conf/cable/arp_ignore # how it is reached is told by leadOut()
ip -batch - <<END
link set lo up
addr add ${EGRESS_ADDRESS}/32 dev cable
link set cable up
neigh add ${gateway} lladdr ${CLUSTER_MAC} nud permanent dev cable
route add ${podNetwork} via ${gateway} dev cable onlink
rule add pref 10 to ${podNetwork} lookup main
rule add pref 20 iif cable ipproto 1 prohibit
rule add pref 100 lookup local
rule del pref 0
route add local default dev lo table local
END
[ -d conf/wire ] || exit 0
ip link set wire up
aside='action mirred egress redirect dev wire'
match='filter add dev cable ingress protocol ip pref'
tc -batch - <<END || nft -f - <<END2
qdisc add dev cable clsact
$match 1 u32 match ip dst ${DNS_SERVICE_ADDRESS} match u16 53 0xffff at 22 flowid 1:1
$match 1 u32 match ip dst ${EGRESS_ADDRESS} match ip protocol 17 0xff \\
  match u16 ${VXLAN_SETTINGS.port} 0xffff at 22 flowid 1:1
$match 2 u32 match ip protocol 17 0xff $aside
$match 2 u32 match ip protocol 6 0xff match u8 0x02 0x12 at 33 $aside
END
table netdev ordinal {
  chain aside {
    type filter hook ingress device cable priority 0;
    ip daddr ${DNS_SERVICE_ADDRESS} th dport 53 accept
    ip daddr ${EGRESS_ADDRESS} udp dport ${VXLAN_SETTINGS.port} accept
    ip protocol udp fwd to wire
    tcp flags & (syn | ack) == syn fwd to wire
  }
}
END2
`;

/** $1 is the script above. Prints the reason if egress is unavailable. Idempotent. */
const setUp = ({ gateway, podNetwork }: AddressPlan) => `set -e
redirects=$(cat /proc/sys/net/ipv4/conf/all/send_redirects)
if [ $redirects = 1 ]; then # made by an earlier release, and so are the pods
  ${POD_ROUTING_SCRIPT}
  for pod in /run/netns/*; do
    [ ! -e "$pod" ] || nsenter --net="$pod" ip -force -batch - <<END || :
route add ${gateway} dev eth0
route del ${podNetwork} dev eth0
END
  done
fi
space=${EGRESS_NAMESPACE}
form=
[ -e $space.form ] && read -r form <$space.form
if [ "$form" != ${FORM} ]; then
  if [ -e $space ]; then
    ip link del ${CABLE} || :
    umount $space || :
  fi 2>/dev/null
  : >$space
  unshare --net=$space true
  cd /proc/sys/net/ipv4
  echo 1 >ip_forward
  echo 1 >ip_nonlocal_bind
  ip -batch - <<END
link add ${CABLE} address ${CLUSTER_MAC} mtu ${MTU} type veth \\
  peer name cable address ${OUR_MAC} mtu ${MTU} netns $space
link set ${CABLE} up
route add default via ${EGRESS_ADDRESS} dev ${CABLE} onlink src ${gateway}
END
  echo ${TIMEOUT_SECONDS} >neigh/${CABLE}/mcast_solicit
  vxlan="type vxlan id ${VXLAN_SETTINGS.network} dstport ${VXLAN_SETTINGS.port} remote ${EGRESS_ADDRESS} nolearning"
  problem=$(
    ip link add wire netns $space address ${VXLAN_SETTINGS.mac} $vxlan 2>&1 || lacks=vxlan
    nsenter --net=$space sh -c "$1" 2>&1 && [ -z "$lacks" ]
  ) && problem= || problem=\${problem:-neither tc nor nft works}
  echo "$problem" >$space.problem
  echo ${FORM} >$space.form
fi
# The bridge has the address from which the DNS answers of the egress process come.
echo 1 >/proc/sys/net/ipv4/conf/${CABLE}/accept_local
cat $space.problem
`;

/**
 * Creates the namespace if it is missing. `runner` enters the cluster namespace. Returns the reason
 * if egress is unavailable. Throws OrdinalError `ORD_WAY_OUT` if even DNS cannot be served.
 */
export async function createEgressNamespace(
  runner: CommandRunner,
  plan: AddressPlan,
): Promise<string | undefined> {
  const argv = ['sh', '-c', setUp(plan), 'ordinal', inside(plan)];
  const { exitCode, stdout, stderr } = await runner.run(argv);
  if (exitCode === 0) return stdout.trim() || undefined;
  const detail = stderr.trim() || `exit code ${exitCode}`;
  throw new OrdinalError(
    'ORD_WAY_OUT',
    `cannot set up egress networking for the cluster: ${detail}`,
  );
}

const PENDING_CHECK_MS = 20;
/**
 * The longest wait for the egress namespace, so that one that never appears does not block pods
 * forever.
 */
const PENDING_MS_MAX = 10_000;

/**
 * Waits for the egress namespace, which may not exist yet when the first pod starts. Polls in this
 * process, because one waiting command per pod would starve the setup of CPU.
 */
export async function untilEgressExists(clock: Clock): Promise<void> {
  const startMs = monotonicMs(clock);
  while (existsSync(EGRESS_PENDING) && monotonicMs(clock) - startMs < PENDING_MS_MAX) {
    await sleep(clock, PENDING_CHECK_MS);
  }
}

/**
 * Which traffic is routed to the egress process. `packets` are those that leave the cluster, and
 * they queue while no process takes them. `names` are the cluster's DNS queries, which otherwise go
 * to a server in the cluster namespace that is always bound to the DNS address.
 */
export interface EgressRouting {
  readonly packets: boolean;
  readonly names: boolean;
}

export async function routeToEgress(
  runner: CommandRunner,
  { packets, names }: EgressRouting,
): Promise<void> {
  const beyond = `${EGRESS_ADDRESS} dev ${CABLE}`;
  const commands = [
    packets ? `neigh replace ${beyond} lladdr ${OUR_MAC} nud permanent` : `neigh del ${beyond}`,
    // Only the route changes: without the address, the server could not answer the queries that it
    // holds. The address is missing in a cluster that an earlier version has started.
    `addr add ${DNS_SERVICE_ADDRESS}/32 dev ${BRIDGE_NAME}`,
    `route ${names ? 'del' : 'add'} local ${DNS_SERVICE_ADDRESS} dev ${BRIDGE_NAME} table local`,
  ];
  // Ignore failures: `ip` complains about settings that are already in place.
  await runner.run(['ip', '-force', '-batch', '-'], `${commands.join('\n')}\n`);
}
