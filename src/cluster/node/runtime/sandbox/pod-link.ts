// A pod's network interface: a veth pair from the bridge into its namespace, with its address and
// routes.
import type { SyscallList, Word } from '../calls/call-list.ts';
import {
  attribute,
  deviceIndex,
  openNetlink,
  PROTOCOL,
  ROUTE_MESSAGE,
  sendMessage,
  tryMessage,
} from '../calls/netlink.ts';
import {
  BRIDGE_NAME,
  gatewayOf,
  macOfAddress,
  POD_NETWORK_PREFIX_LENGTH,
} from '../cluster-network.ts';

const DEVICE_NAME = 'eth0';
const IS_UP = 1;
const IPV4 = 2;

const LINK = { name: 3, address: 1, master: 10, info: 18, namespace: 28 } as const;
const LINK_INFO = { kind: 1, data: 2 } as const;
const PEER = 1;
const ADDRESS = { local: 2, flags: 8 } as const;
/**
 * The address flag that omits the subnet route, so that traffic to other pods also uses the
 * gateway: see POD_ROUTING_SCRIPT.
 */
const NO_PREFIX_ROUTE = 0x200;
const NEIGHBOUR_ADDRESS = 1;
const ROUTE = { to: 1, device: 4, gateway: 5 } as const;
const MAIN_TABLE = 254;
const BY_US = 3;
const SCOPE = { everywhere: 0, link: 253 } as const;

const ipBytes = (address: string) => Buffer.from(address.split('.').map(Number));
const macBytes = (address: string) => Buffer.from(address.replaceAll(':', ''), 'hex');

/** An `ifinfomsg`, which brings the link up if `isUp`. */
function linkHeader({ isUp = true } = {}): Buffer {
  const header = Buffer.alloc(16);
  if (isUp) for (const at of [8, 12]) header.writeUInt32LE(IS_UP, at);
  return header;
}

export interface PodLink {
  /** The name of the bridge end. */
  readonly name: string;
  readonly ip: string;
}

/**
 * Creates the veth pair. `outside` is a socket in the bridge's namespace, `namespace` the pod's.
 */
export function connectPod(
  list: SyscallList,
  { name, ip }: PodLink,
  { outside, namespace }: { outside: Word; namespace: number },
): void {
  const end = [
    attribute(LINK.name, DEVICE_NAME),
    attribute(LINK.address, macBytes(macOfAddress(ip))),
    attribute(LINK.namespace, namespace),
  ];
  // The peer cannot be brought up before the pair exists.
  const peer = attribute(PEER, [linkHeader({ isUp: false }), ...end]);
  const data = attribute(LINK_INFO.data, [peer]);
  sendMessage(list, outside, {
    type: ROUTE_MESSAGE.newLink,
    isNew: true,
    header: linkHeader(),
    attributes: [
      attribute(LINK.name, name),
      attribute(LINK.info, [attribute(LINK_INFO.kind, 'veth'), data]),
      attribute(LINK.master, 0),
    ],
    device: { index: deviceIndex(list, outside, BRIDGE_NAME) },
    failure: `cannot create the link ${name}`,
  });
}

/** Runs inside the pod's namespace, after `connectPod`. */
export function assignPodAddress(list: SyscallList, { ip }: PodLink): void {
  const inside = openNetlink(list, PROTOCOL.route);
  const start = (name: string) =>
    sendMessage(list, inside, {
      type: ROUTE_MESSAGE.newLink,
      header: linkHeader(),
      attributes: [attribute(LINK.name, name)],
      failure: `cannot start the device ${name}`,
    });
  start('lo');
  const index = deviceIndex(list, inside, DEVICE_NAME);
  const flags = attribute(ADDRESS.flags, NO_PREFIX_ROUTE);
  sendMessage(list, inside, {
    type: ROUTE_MESSAGE.newAddress,
    isNew: true,
    header: Buffer.from([IPV4, POD_NETWORK_PREFIX_LENGTH, 0, 0, 0, 0, 0, 0]),
    attributes: [flags, attribute(ADDRESS.local, ipBytes(ip))],
    device: { index, at: 4 },
    failure: `cannot set the address ${ip}`,
  });
  start(DEVICE_NAME);
  const gateway = ipBytes(gatewayOf(ip));
  const route = (bits: number, scope: number) =>
    Buffer.from([IPV4, bits, 0, 0, MAIN_TABLE, BY_US, scope, 1, 0, 0, 0, 0]);
  sendMessage(list, inside, {
    type: ROUTE_MESSAGE.newRoute,
    isNew: true,
    header: route(32, SCOPE.link),
    attributes: [attribute(ROUTE.to, gateway), attribute(ROUTE.device, 0)],
    device: { index },
    failure: 'cannot set the route to the gateway',
  });
  sendMessage(list, inside, {
    type: ROUTE_MESSAGE.newRoute,
    isNew: true,
    header: route(0, SCOPE.everywhere),
    attributes: [attribute(ROUTE.gateway, gateway)],
    failure: 'cannot set the default route',
  });
}

/**
 * Removes the pod's network link, if it exists. The kernel would keep sending to the pod for a
 * while, so this also makes connections to it fail soon.
 */
export function disconnectPod(list: SyscallList, { name, ip }: PodLink): void {
  const socket = openNetlink(list, PROTOCOL.route);
  tryMessage(list, socket, {
    type: ROUTE_MESSAGE.deleteLink,
    header: linkHeader({ isUp: false }),
    attributes: [attribute(LINK.name, name)],
  });
  tryMessage(list, socket, {
    type: ROUTE_MESSAGE.deleteNeighbour,
    header: Buffer.from([IPV4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]),
    attributes: [attribute(NEIGHBOUR_ADDRESS, ipBytes(ip))],
    device: { index: deviceIndex(list, socket, BRIDGE_NAME), at: 4 },
  });
}
