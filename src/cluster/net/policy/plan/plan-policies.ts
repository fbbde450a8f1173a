// Resolves NetworkPolicies to the source addresses, destinations and ports of allowed connections.
import type {
  NetworkPolicy,
  NetworkPolicyPort,
  Pod,
} from '../../../../core/api/generated/types.ts';
import { keyOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { append } from '../../../../core/base/pure/lists.ts';
import {
  addressNumber,
  blockRanges,
  EVERY_ADDRESS,
  mergeRanges,
  type AddressRange,
} from './address-ranges.ts';
import {
  isolates,
  isPeer,
  alwaysAllowedAddresses,
  portRanges,
  rulesOf,
  type Direction,
  type ConnectionEnd,
  type PolicyRule,
} from './policy-meaning.ts';

/** A pod with a network of its own. */
export interface PolicyPod extends ConnectionEnd {
  readonly pod: Pod;
}

export interface PolicySnapshot {
  readonly policies: readonly NetworkPolicy[];
  /** One pod per address. */
  readonly members: readonly PolicyPod[];
  /** The cluster's DNS, which policies can select as a peer but never isolate. */
  readonly dns: ConnectionEnd;
}

export interface AllowRule {
  readonly from: readonly AddressRange[];
  readonly to: readonly AddressRange[];
  /** Absent if all protocols and ports are allowed. */
  readonly at?: { readonly protocol: Protocol; readonly ports: readonly AddressRange[] };
}

export interface DirectionPlan {
  /**
   * The addresses of pods that no policy isolates. This is an allowlist, so pods that are not known
   * yet are blocked.
   */
  readonly open: readonly AddressRange[];
  /** The allowed traffic of isolated pods. */
  readonly allowRules: readonly AllowRule[];
}

export interface PolicyPlan {
  readonly pods: readonly AddressRange[];
  /** The address pairs that are always allowed: from each pod to itself and to its node. */
  readonly own: readonly (readonly [from: number, to: number])[];
  readonly egress: DirectionPlan;
  readonly ingress: DirectionPlan;
}

const PROTOCOLS = ['TCP', 'UDP', 'SCTP'] as const;
type Protocol = (typeof PROTOCOLS)[number];

/** Undefined while no pod is isolated: there is nothing to enforce. */
export function planPolicies(snapshot: PolicySnapshot): PolicyPlan | undefined {
  const egress = planDirection(snapshot, 'Egress');
  const ingress = planDirection(snapshot, 'Ingress');
  const isolated = [...new Set([...egress.isolated, ...ingress.isolated])];
  if (isolated.length === 0) return undefined;
  const own = isolated.flatMap((member) =>
    numbersOf([member.address]).flatMap((from) =>
      numbersOf(alwaysAllowedAddresses(member)).map((to) => [from, to] as const),
    ),
  );
  return { pods: rangesOf(snapshot.members), own, egress: egress.plan, ingress: ingress.plan };
}

function planDirection({ policies, members, dns }: PolicySnapshot, direction: Direction) {
  const parties = [...members, dns];
  const neighbours = new Map<string, PolicyPod[]>();
  for (const member of members) append(neighbours, namespaceOf(member.pod), member);
  const isolated = new Set<PolicyPod>();
  const ordered = policies.toSorted((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1));
  const allowRules = ordered.flatMap((policy) => {
    const near = neighbours.get(namespaceOf(policy)) ?? [];
    const selected = near.filter(({ pod }) => isolates(policy, direction, pod));
    if (selected.length === 0) return [];
    for (const member of selected) isolated.add(member);
    const own = { parties: selected, ranges: rangesOf(selected) };
    return rulesOf(policy, direction).flatMap((rule) => {
      const peers = peersOf(policy, rule, parties);
      return direction === 'Ingress'
        ? allowRulesOf(rule, peers, own)
        : allowRulesOf(rule, own, peers);
    });
  });
  const open = rangesOf(members.filter((member) => !isolated.has(member)));
  return { isolated, plan: { open, allowRules: joined(allowRules, direction) } };
}

/**
 * Merges rules that allow the same traffic, such as DNS, for different pods. The kernel accepts
 * only a limited number of rules at once from a non-root user.
 */
function joined(allowRules: readonly AllowRule[], direction: Direction): AllowRule[] {
  const [own, peers] =
    direction === 'Ingress' ? (['to', 'from'] as const) : (['from', 'to'] as const);
  const alike = new Map<string, AllowRule>();
  for (const allowRule of allowRules) {
    const key = JSON.stringify([allowRule[peers], allowRule.at]);
    alike.set(key, {
      ...allowRule,
      [own]: mergeRanges([...(alike.get(key)?.[own] ?? []), ...allowRule[own]]),
    });
  }
  return [...alike.values()];
}

/** One side of a rule: address ranges and the known pods in them. */
interface End {
  readonly ranges: readonly AddressRange[];
  readonly parties: readonly ConnectionEnd[];
}

function peersOf(policy: NetworkPolicy, rule: PolicyRule, all: readonly ConnectionEnd[]): End {
  if (rule.peers.length === 0) return { ranges: [EVERY_ADDRESS], parties: all };
  const parties = all.filter((party) => isPeer(policy, rule, party));
  const blocks = rule.peers.flatMap(({ ipBlock }) => (ipBlock ? blockRanges(ipBlock) : []));
  return { ranges: mergeRanges([...blocks, ...rangesOf(parties)]), parties };
}

function allowRulesOf({ ports }: PolicyRule, { ranges: from }: End, servers: End): AllowRule[] {
  if (from.length === 0 || servers.ranges.length === 0) return [];
  if (ports.length === 0) return [{ from, to: servers.ranges }];
  return PROTOCOLS.flatMap((protocol) => {
    const own = ports.filter((port) => (port.protocol ?? 'TCP') === protocol);
    const numbered = mergeRanges(own.flatMap((port) => portRanges(port, undefined)));
    const named = own.filter(({ port }) => typeof port === 'string');
    return [
      ...(numbered.length > 0 ? [{ to: servers.ranges, ports: numbered }] : []),
      ...namedPorts(named, servers.parties),
    ].map(({ to, ports: ranges }) => ({ from, to, at: { protocol, ports: ranges } }));
  });
}

/** A named port may have a different number in each pod. */
function namedPorts(named: readonly NetworkPolicyPort[], servers: readonly ConnectionEnd[]) {
  const byNumber = new Map<number, ConnectionEnd[]>();
  for (const port of named) {
    for (const server of servers) {
      for (const [number] of portRanges(port, server.pod)) append(byNumber, number, server);
    }
  }
  return Array.from(byNumber, ([number, parties]) => ({
    to: rangesOf(parties),
    ports: [[number, number] as const],
  }));
}

function numbersOf(addresses: readonly string[]): number[] {
  return addresses.flatMap((address) => addressNumber(address) ?? []);
}

function rangesOf(parties: readonly ConnectionEnd[]): AddressRange[] {
  const numbers = numbersOf(parties.map(({ address }) => address));
  return mergeRanges(numbers.map((number) => [number, number]));
}
