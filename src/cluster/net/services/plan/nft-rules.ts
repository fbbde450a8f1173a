// Renders Service routing as an nftables script that replaces our whole table atomically.
// Established connections are unaffected. The rules are a flat list without per-Service chains,
// because nearly all fail on their first comparison.
import { fnv32 } from '../../../../core/api/meta/fnv.ts';
import {
  allEndpointsOf,
  type PortTraffic,
  type TargetEndpoint,
  type TrafficPlan,
} from './traffic.ts';

const TABLE = 'ip ordinal';

/** An nftables set for session affinity. Its name encodes all of its parameters. */
interface AffinitySet {
  readonly name: string;
  readonly seconds: number;
}

export interface NftRules {
  /** For `nft --file`. */
  readonly text: string;
  /**
   * The names of the nftables sets that the script uses. Existing sets with these names keep their
   * elements.
   */
  readonly sets: ReadonlySet<string>;
  /** The marks of UDP flows. Each identifies a Service port and an endpoint. */
  readonly marks: ReadonlySet<number>;
}

/** Renders the rules. `known` names the affinity sets that the table already has. */
export function nftRules(all: readonly TrafficPlan[], known: ReadonlySet<string>): NftRules {
  const ports = all.flatMap((traffic) => traffic.ports).filter(({ inside }) => inside.length > 0);
  const sets = new Map(ports.flatMap(affinitySets).map((set) => [set.name, set]));
  const virtual = [...new Set(all.flatMap((traffic) => traffic.virtual))];
  const stale = [...known].filter((name) => !sets.has(name));
  const lines = [
    `add table ${TABLE}`,
    `flush table ${TABLE}`,
    ...stale.map((name) => `delete set ${TABLE} ${name}`),
    ...[...sets.values()].map(
      ({ name, seconds }) =>
        `add set ${TABLE} ${name} ` +
        `{ type ipv4_addr; flags dynamic,timeout; timeout ${seconds}s; }`,
    ),
    ...CHAINS,
    ...rules('services', [
      ...(ports.length > 0 ? [`ip daddr != ${oneOf(frontendsOf(ports))} return`] : []),
      ...ports.flatMap(portRules),
    ]),
    ...rules('refused', [
      ...ports.flatMap(silentRules),
      ...ports.flatMap(closedRules),
      ...(virtual.length > 0 ? refusals(virtual) : []),
    ]),
    ...rules('own', [...ownRules(ports), LOOPBACK_SOURCES]),
    ...rules('received', ['jump refused', LOOPBACK_GUARD]),
  ];
  const marks = ports.flatMap((port) => allEndpointsOf(port).map((target) => markOf(port, target)));
  return {
    text: `${lines.join('\n')}\n`,
    sets: new Set(sets.keys()),
    marks: new Set(marks.filter((mark) => mark !== undefined)),
  };
}

/**
 * The table's chains. Pod traffic passes the `prerouting` and `forward` hooks, and the server's own
 * traffic passes the `output` hooks.
 */
const CHAINS = [
  ...['services', 'refused'].map((name) => `add chain ${TABLE} ${name}`),
  `add chain ${TABLE} prerouting { type nat hook prerouting priority -100; }`,
  `add chain ${TABLE} output { type nat hook output priority -100; }`,
  `add chain ${TABLE} forward { type filter hook forward priority 0; }`,
  `add chain ${TABLE} sent { type filter hook output priority 0; }`,
  `add chain ${TABLE} received { type filter hook input priority 0; }`,
  `add chain ${TABLE} own { type nat hook postrouting priority 100; }`,
  ...['prerouting', 'output'].flatMap((chain) => rules(chain, ['jump services'])),
  ...['forward', 'sent'].flatMap((chain) => rules(chain, ['jump refused'])),
];

/** Masquerades loopback sources, to which a pod could not reply. */
const LOOPBACK_SOURCES = 'ip saddr 127.0.0.0/8 oifname != "lo" masquerade';
/** `route_localnet` would otherwise let pods reach the node's loopback addresses. */
const LOOPBACK_GUARD = 'ip daddr 127.0.0.0/8 iifname != "lo" ct state new drop';

function rules(chain: string, texts: readonly string[]): string[] {
  return texts.map((text) => `add rule ${TABLE} ${chain} ${text}`);
}

function oneOf(values: readonly string[]): string {
  return `{ ${values.join(', ')} }`;
}

function frontendsOf(ports: readonly PortTraffic[]): string[] {
  return [...new Set(ports.flatMap(({ inside }) => inside.map(({ address }) => address)))];
}

function portRules(port: PortTraffic): string[] {
  const choices = port.near ?? [{ from: undefined, targets: port.targets }];
  return port.inside.flatMap((frontend) =>
    choices.flatMap(({ from, targets }) => {
      const asked = `${from === undefined ? '' : `ip saddr ${from} `}${isAsked(port, frontend)}`;
      return [...returningRules(port, asked, targets), ...choosingRules(port, asked, targets)];
    }),
  );
}

function isAsked({ protocol }: PortTraffic, { address, port }: TargetEndpoint): string {
  return `ip daddr ${address} ${protocol} dport ${port}`;
}

/** The session affinity rules for returning clients. */
function returningRules(
  port: PortTraffic,
  asked: string,
  targets: readonly TargetEndpoint[],
): string[] {
  return targets.flatMap((target) => {
    const set = affinitySet(port, target);
    return set ? [`${asked} ip saddr @${set.name} ${given(port, target)}`] : [];
  });
}

/**
 * Picks endpoints uniformly: the first of three with probability 1/3, the next with 1/2, and so on.
 */
function choosingRules(
  port: PortTraffic,
  asked: string,
  targets: readonly TargetEndpoint[],
): string[] {
  return targets.map((target, index) => {
    const left = targets.length - index;
    const chance = left === 1 ? '' : `numgen random mod ${left} 0 `;
    return `${asked} ${chance}${given(port, target)}`;
  });
}

function given(port: PortTraffic, target: TargetEndpoint): string {
  const set = affinitySet(port, target);
  const remembered = set ? `update @${set.name} { ip saddr } ` : '';
  const mark = markOf(port, target);
  const marked = mark === undefined ? '' : `ct mark set ${mark} `;
  return `${remembered}${marked}dnat to ${target.address}:${target.port}`;
}

/** Only UDP flows are marked, because TCP detects a removed endpoint by itself. */
function markOf(
  { name, protocol }: PortTraffic,
  { address, port }: TargetEndpoint,
): number | undefined {
  return protocol === 'udp' ? fnv32(`${name} ${address} ${port}`) : undefined;
}

function affinitySets(port: PortTraffic): AffinitySet[] {
  return allEndpointsOf(port).flatMap((target) => affinitySet(port, target) ?? []);
}

function affinitySet(
  { name, affinitySeconds: seconds }: PortTraffic,
  { address, port }: TargetEndpoint,
): AffinitySet | undefined {
  if (seconds === undefined) return undefined;
  return { name: `clients-${name}/${address}/${port}/${seconds}`, seconds };
}

/** Rejects TCP with a reset, because the kernel limits ICMP rejections to one per second. */
function refusals(virtual: readonly string[]): string[] {
  const asked = `ip daddr ${oneOf(virtual)}`;
  return [`${asked} meta l4proto tcp reject with tcp reset`, `${asked} reject`];
}

/**
 * The rules that drop a client's traffic if the client's node has no endpoint although other nodes
 * do.
 */
function silentRules(port: PortTraffic): string[] {
  if (!port.near || port.targets.length === 0) return [];
  return port.inside.map((frontend) => `${isAsked(port, frontend)} drop`);
}

/**
 * Rejects UDP traffic to a port without endpoints. At a node's own address the kernel would refuse
 * it anyway, but would then track the flow, and never route a socket that keeps sending to a later
 * endpoint.
 */
function closedRules(port: PortTraffic): string[] {
  if (port.protocol === 'tcp' || port.targets.length > 0) return [];
  return port.inside.map((frontend) => `${isAsked(port, frontend)} reject`);
}

/**
 * Hairpin rules for a pod that is routed to itself, which would otherwise drop a packet from its
 * own address.
 */
function ownRules(ports: readonly PortTraffic[]): string[] {
  const addresses = new Set(
    ports.flatMap((port) => allEndpointsOf(port).map(({ address }) => address)),
  );
  if (addresses.size === 0) return [];
  const pairs = [...addresses].map((address) => `${address} . ${address}`);
  return [`ip saddr . ip daddr ${oneOf(pairs)} masquerade`];
}
