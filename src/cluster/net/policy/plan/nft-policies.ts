// Renders the policy plan as an nftables script that replaces all our rules in one transaction. The
// rules run after Service DNAT, so they see the chosen pod.
import { firstTwoOctetsOf } from '../../../../core/api/core/node/pod-network.ts';
import { ipv4Text } from '../../../../core/api/meta/ip-address.ts';
import type { AddressRange } from './address-ranges.ts';
import type { AllowRule, PolicyPlan } from './plan-policies.ts';

export interface PolicyNetwork {
  /** The interface on which all pod traffic arrives. */
  readonly bridge: string;
  readonly pods: string;
  readonly services: string;
  /** The Service addresses that Ordinal's own processes serve. */
  readonly served: readonly string[];
}

const TABLE = 'ip ordinal-policies';
const BRIDGE_TABLE = 'bridge ordinal-policies';

/** Commands that delete a table. Adding it first makes them succeed even if it does not exist. */
const removal = (table: string) => `add table ${table}\ndelete table ${table}\n`;

export const NO_POLICY_RULES = removal(TABLE);

/**
 * Rules that block direct forwarding over the bridge, which would bypass the policies at the
 * gateway. Pods of earlier releases could take that path with their IPv6 link-local addresses.
 */
export const BRIDGE_RULES = {
  closed: `add table ${BRIDGE_TABLE}
add chain ${BRIDGE_TABLE} forward { type filter hook forward priority 0; policy drop; }
`,
  open: removal(BRIDGE_TABLE),
};

/** For `nft --file`. */
export function nftPolicies(plan: PolicyPlan, network: PolicyNetwork): string {
  const { egress, ingress } = plan;
  const own = plan.own.map((pair) => pair.map(ipv4Text).join(' . '));
  // Matches node addresses, which `hostNetwork` pods use. No policy isolates those pods.
  const isOfNode = `& 255.255.0.255 == ${firstTwoOctetsOf(network.pods)}0.1`;
  const first = [
    `iifname != "${network.bridge}" accept`,
    'ct state established,related accept',
    `ip saddr ${isOfNode} accept`,
    ...(own.length > 0 ? [`ip saddr . ip daddr ${oneOf(own)} accept`] : []),
    'jump egress',
  ];
  const chains = {
    egress: [
      ...forAddresses('saddr', egress.open, 'return'),
      ...egress.allowRules.map(pass),
      'drop',
    ],
    ingress: [
      ...forAddresses('daddr', ingress.open, 'return'),
      ...ingress.allowRules.map(pass),
      ...forAddresses('daddr', plan.pods, 'drop'),
      // Unknown addresses are rejected, so that a connection to a deleted pod gets an error, as it
      // does without policies.
      'reject with icmp type host-unreachable',
    ],
    input: first,
    forward: [
      ...first,
      `ip daddr ${isOfNode} accept`,
      `ip daddr ${network.pods} jump ingress`,
      // Drops traffic to a Service that has no rules yet. Otherwise the network process would proxy
      // the traffic, with the node's address as its source.
      `ip daddr ${network.services} ip daddr != ${oneOf(network.served)} drop`,
    ],
  };
  const lines = [
    `add table ${TABLE}`,
    `flush table ${TABLE}`,
    ...['egress', 'ingress'].map((name) => `add chain ${TABLE} ${name}`),
    ...['input', 'forward'].map(
      (hook) => `add chain ${TABLE} ${hook} { type filter hook ${hook} priority 10; }`,
    ),
    ...Object.entries(chains).flatMap(([chain, rules]) =>
      rules.map((rule) => `add rule ${TABLE} ${chain} ${rule}`),
    ),
  ];
  return `${lines.join('\n')}\n`;
}

function forAddresses(field: string, ranges: readonly AddressRange[], verdict: string): string[] {
  return ranges.length === 0 ? [] : [`ip ${field} ${setOf(ranges, ipv4Text)} ${verdict}`];
}

function pass({ from, to, at }: AllowRule): string {
  const ends = `ip saddr ${setOf(from, ipv4Text)} ip daddr ${setOf(to, ipv4Text)}`;
  if (!at) return `${ends} return`;
  const ports = `meta l4proto ${PROTOCOL_NUMBERS[at.protocol]} th dport ${setOf(at.ports, String)}`;
  return `${ends} ${ports} return`;
}

/**
 * The rules use protocol numbers, because minimal systems have no /etc/protocols to resolve the
 * names.
 */
const PROTOCOL_NUMBERS = { TCP: 6, UDP: 17, SCTP: 132 };

/** Avoids single-element sets, which cost the kernel more than the rest of the rule. */
function setOf(ranges: readonly AddressRange[], text: (number: number) => string): string {
  const texts = ranges.map(([first, last]) =>
    first === last ? text(first) : `${text(first)}-${text(last)}`,
  );
  return texts.length === 1 ? texts.join('') : oneOf(texts);
}

function oneOf(values: readonly string[]): string {
  return `{ ${values.join(', ')} }`;
}
