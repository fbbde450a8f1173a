// Finds the NetworkPolicies that certainly keep a member from DNS or from its peers. The labels of
// namespaces and the addresses of nodes are not known, so a rule that names those may allow it.
import {
  coversPort,
  isolates,
  rulesOf,
  type Direction,
} from '../../../../cluster/net/policy/plan/policy-meaning.ts';
import type { NetworkPolicy, Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { memberPodsOf } from '../../../../statefulset/controller/plan/observed-set.ts';
import { kubectl } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { makeReason, truncatedListText, type Reason } from '../reason.ts';
import { isNobody, whyNotEnforced } from './explain-policies.ts';

/** The pods of OpenShift's DNS listen on the second. */
const DNS_PORTS = [53, 5353].map((port) => ({ protocol: 'UDP', port }));

interface Way {
  readonly pod: Pod;
  readonly direction: Direction;
  /** The pod at the other end, unless that is in another namespace. */
  readonly other?: Pod;
  readonly server?: Pod;
  /** If there is none, any port would do. */
  readonly ports: readonly { readonly protocol: string; readonly port: number }[];
}

/** The policies that isolate the pod, unless a rule may allow one of the ports. */
function blockersOf(way: Way, policies: readonly NetworkPolicy[]): NetworkPolicy[] {
  const { pod, direction, other, server, ports } = way;
  const own = policies.filter((policy) => isolates(policy, direction, pod));
  const isOpen = own
    .flatMap((policy) => rulesOf(policy, direction))
    .filter((rule) => ports.length === 0 || ports.some((port) => coversPort(rule, port, server)))
    .some(
      ({ peers }) =>
        peers.length === 0 || peers.some((one) => !isNobody(one, other ? [other] : [])),
    );
  return isOpen ? [] : own;
}

/** It is only a possible cause, so it does not make the set need attention. */
export function explainCutOff(set: AnySet, facts: ClusterFacts): Reason | undefined {
  const { networkPolicies: policies = [] } = facts;
  if (policies.length === 0 || whyNotEnforced(policies)) return undefined;
  const [pod, other] = memberPodsOf(set, facts.pods).filter(({ status }) => status?.podIP);
  if (!pod) return undefined;
  const ports = (other?.spec?.containers ?? [])
    .flatMap((container) => container.ports ?? [])
    .map(({ protocol = 'TCP', containerPort: port }) => ({ protocol, port }));
  const ofDns = blockersOf({ pod, direction: 'Egress', ports: DNS_PORTS }, policies);
  const ofPeers = other
    ? [
        ...blockersOf({ pod, direction: 'Egress', other, server: other, ports }, policies),
        ...blockersOf(
          { pod: other, direction: 'Ingress', other: pod, server: other, ports },
          policies,
        ),
      ]
    : [];
  const blockers = [...new Set([...ofDns, ...ofPeers])];
  if (!blockers[0]) return undefined;
  const ways = [
    ...(ofDns.length > 0 ? [['DNS', 'egress to port 53 (UDP and TCP)']] : []),
    ...(ofPeers.length > 0 ? [[nameOf(other!), 'ingress and egress between the members']] : []),
  ];
  return makeReason('PolicyCutsOff', {
    message: `a possible cause: the NetworkPolicy ${truncatedListText(blockers.map(nameOf))} cuts ${nameOf(pod)} off from ${ways.map(([to]) => to).join(' and from ')}`,
    byItself: true,
    opens: `if the application needs that, add rules that allow ${ways.map(([, rule]) => rule).join(', and ')}:`,
    commands: [kubectl('edit', blockers[0])],
  });
}
