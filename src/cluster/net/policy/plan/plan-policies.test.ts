// The situations of Kubernetes' `[sig-network] Netpol` tests, and more. Each is put to the plan and
// to the verdicts that `ordinal why` gives: both must say what is expected.
import { describe, expect, test } from 'vitest';
import type { NetworkPolicy } from '../../../../core/api/generated/types.ts';
import { ipv4Text } from '../../../../core/api/meta/ip-address.ts';
import { keyOf } from '../../../../core/api/meta/object.ts';
import { addressNumber, blockRanges, isInRanges } from './address-ranges.ts';
import { nftPolicies } from './nft-policies.ts';
import { planPolicies, type DirectionPlan, type PolicyPlan } from './plan-policies.ts';
import { DNS, POLICY_PODS, snapshotOf, testPod, testPolicy } from './policies.fixture.ts';
import { judgeConnection, type Connection, type ConnectionEnd } from './policy-meaning.ts';
import { resolvePolicyPods } from './resolve-policy-pods.ts';

/** Reads a plan as the rules of the kernel do. */
function passes(plan: PolicyPlan | undefined, connection: Connection): boolean {
  const [from, to] = [connection.from, connection.to].map(({ address }) => addressNumber(address));
  if (!plan || plan.own.some(([one, other]) => one === from && other === to)) return true;
  const allows = ({ open, allowRules }: DirectionPlan, own: number | undefined) =>
    isInRanges(open, own) ||
    allowRules.some(
      ({ at, ...ends }) =>
        isInRanges(ends.from, from) &&
        isInRanges(ends.to, to) &&
        (!at || (at.protocol === connection.protocol && isInRanges(at.ports, connection.port))),
    );
  return allows(plan.egress, from) && (!isInRanges(plan.pods, to) || allows(plan.ingress, to));
}

/** Whether a connection gets through; `disputed` where plan and verdicts differ. */
function oracle(policies: NetworkPolicy[], members = POLICY_PODS) {
  const plan = planPolicies(snapshotOf(policies, members));
  return (connection: Connection) => {
    const directions = ['Egress', 'Ingress'] as const;
    const isAllowed = directions.every(
      (direction) => judgeConnection(policies, direction, connection).isAllowed,
    );
    return isAllowed === passes(plan, connection) ? isAllowed : 'disputed';
  };
}

const pod = (name: string) => ({ podSelector: { matchLabels: { pod: name } } });
const ns = (name: string, key = 'ns') => ({ namespaceSelector: { matchLabels: { [key]: name } } });
const among = (key: string, operator: string, ...values: string[]) => ({
  matchExpressions: [{ key, operator, values }],
});
const block = (cidr: string, ...except: string[]) => ({ ipBlock: { cidr, except } });
const into = (target: string, ...ingress: object[]) => testPolicy(target, { ingress });
const outOf = (target: string, ...egress: object[]) => testPolicy(target, { egress });
const from = (...peers: object[]) => ({ from: peers });
const to = (...peers: object[]) => ({ to: peers });
const at = (port: number | string, protocol = 'TCP') => ({ ports: [{ port, protocol }] });
const NAME = 'kubernetes.io/metadata.name';
const notX = { namespaceSelector: among('ns', 'NotIn', 'x') };

/**
 * By `port` or `port/protocol`: the connections that are stopped, `client>server`, where `*` is
 * everybody and `x` all of that namespace. Those after `but` get through all the same.
 */
type Stopped = Record<string, string>;

// prettier-ignore
const CASES: [string, NetworkPolicy[], Stopped][] = [
  ['no policy, or none any more', [], { 80: '' }],
  ['ingress denied by default', [into('x')], { 80: '*>x', '80/UDP': '*>x', '80/SCTP': '*>x' }],
  ['all denied by default', [testPolicy('x', { ingress: [], egress: [] })], { 80: '*>x x>*' }],
  ['all allowed', [into('x', {})], { 80: '', 81: '' }],
  ['a pod of the same namespace', [into('x/a', from(pod('b')))], { 80: '*>x/a but x/b>x/a' }],
  ['one pod open in a closed namespace',
    [into('x'), into('x/a', from({ podSelector: {}, namespaceSelector: {} }))],
    { 80: '*>x/b *>x/c' }],
  ['all namespaces', [into('x/a', from({ namespaceSelector: {} }))], { 80: '' }],
  ['another namespace', [into('x/a', from(ns('y')))], { 80: 'x>x/a z>x/a' }],
  ['a namespace by its name', [into('x/a', from(ns('y', NAME)))], { 80: 'x>x/a z>x/a' }],
  ['the own namespace only', [into('x', from({ podSelector: {} }))], { 80: 'y>x z>x' }],
  ['pods by expression', [into('x/a', from({ podSelector: among('pod', 'In', 'b') }))],
    { 80: '*>x/a but x/b>x/a' }],
  ['namespaces by expression', [into('x/a', from({ namespaceSelector: among('ns', 'In', 'y') }))],
    { 80: 'x>x/a z>x/a' }],
  ['namespaces or pods', [into('x/a', from(notX, pod('b')))], { 80: 'x/c>x/a' }],
  ['namespaces and pods', [into('x/a', from({ ...notX, ...pod('b') }))],
    { 80: '*>x/a but y/b>x/a z/b>x/a' }],
  ['several pods of several namespaces',
    [into('x/a', from({ ...notX, podSelector: among('pod', 'In', 'b', 'c') }))],
    { 80: 'x>x/a y/a>x/a z/a>x/a' }],
  ['either of two pods', [into('x/a', from(pod('b'), pod('c')))], { 80: 'y>x/a z>x/a' }],
  ['one pod of another namespace', [into('x/a', from({ ...ns('y'), ...pod('a') }))],
    { 80: '*>x/a but y/a>x/a', '80/UDP': '*>x/a but y/a>x/a', '80/SCTP': '*>x/a but y/a>x/a' }],
  ['labels that nobody has yet', [into('x/a', from(ns('new'), pod('new'))), into('x/new')],
    { 80: '*>x/a' }],
  ['a port', [into('x/a', { ...from(ns('y')), ...at(81) })], { 80: '*>x/a', 81: 'x>x/a z>x/a' }],
  ['a port of UDP', [into('x/a', { ...from(ns('y')), ...at(81, 'UDP') })],
    { 81: '*>x/a', '81/UDP': 'x>x/a z>x/a' }],
  ['a port of SCTP is none of TCP', [into('x'), into('x/a', at(81, 'SCTP'))],
    { 81: '*>x', '81/SCTP': '*>x/b *>x/c' }],
  ['SCTP alone isolates', [into('x/a', at(80, 'SCTP'))], { 80: '*>x/a', 81: '*>x/a' }],
  ['all ports of a protocol', [into('x/a', { ports: [{ protocol: 'TCP' }] })],
    { 80: '', '80/UDP': '*>x/a' }],
  ['a range of ports', [into('x/a', { ports: [{ port: 81, endPort: 90 }, { port: 85 }] })],
    { 80: '*>x/a', 81: '', 90: '', 91: '*>x/a' }],
  ['policies add up', [80, 81].map((port) => into('x/a', { ...from(ns('y')), ...at(port) })),
    { 80: 'x>x/a z>x/a', 81: 'x>x/a z>x/a' }],
  ['a named port', [into('x', at('serve-81-tcp'))], { 80: '*>x', 81: '', '81/UDP': '*>x' }],
  ['a named port for a namespace', [into('x/a', { ...from(ns('y')), ...at('serve-80-tcp') })],
    { 80: 'x>x/a z>x/a', 81: '*>x/a' }],
  ['a name of another protocol', [into('x/a', at('serve-80-udp'))], { 80: '*>x/a' }],
  ['egress to a named port', [outOf('x', at('serve-80-tcp'))], { 80: '', 81: 'x>*' }],
  ['no egress of a pod', [outOf('x/a')], { 80: 'x/a>*' }],
  ['no egress of a namespace', [outOf('x')], { 80: 'x>*' }],
  ['both directions in one', [testPolicy('x/a', { ingress: [from(pod('b'))], egress: [at(80)] })],
    { 80: '*>x/a but x/b>x/a', 81: '*>x/a x/a>* but x/b>x/a' }],
  ['rules of a type that is not named',
    [testPolicy('x/a', { ingress: [{}], egress: [at(80)], policyTypes: ['Ingress'] })], { 81: '' }],
  ['the client stops what the server allows',
    [outOf('x/a', to({ ...ns('y'), ...pod('a') })),
      ...['y/a', 'y/b'].map((target) => into(target, from({ ...ns('x'), ...pod('a') })))],
    { 80: 'x/a>* *>y/a *>y/b but x/a>y/a' }],
  ['egress to a pod of another namespace', [outOf('x/a', to({ ...ns('y'), ...pod('a') }))],
    { 80: 'x/a>* but x/a>y/a' }],
  ['egress to all namespaces but one',
    [outOf('x/a', to({ namespaceSelector: among(NAME, 'NotIn', 'y') }))], { 80: 'x/a>y' }],
  ['ingress to one port', [into('x', at(80))], { 81: '*>x' }],
  ['… and to all', [into('x', at(80)), into('x', {})], { 81: '' }],
  ['egress to one port', [outOf('x', at(80))], { 81: 'x>*' }],
  ['… and to every one', [outOf('x', at(80)), outOf('x', {})], { 81: '' }],
  ['the directions are apart', [outOf('x/a', {}), into('x/a')], { 80: '*>x/a' }],
  ['a block', [outOf('x/a', to(block('10.244.1.3/32')))], { 80: 'x/a>* but x/a>y/b' }],
  ['a block with an exception', [outOf('x/a', to(block('10.244.0.2/4', '10.244.0.3/32')))],
    { 80: 'x/a>x/b' }],
  ['an exception that another block has',
    [block('0.0.0.0/4', '10.244.0.3/32'), block('10.244.0.3/32')].map((one) => outOf('x/a', to(one))),
    { 80: '' }],
  ['ingress from a block', [into('x/a', from(block('10.244.0.0/16', '10.244.1.0/24')))],
    { 80: 'y>x/a' }],
  ['a block of IPv6 has no pods', [into('x/a', from(block('::/0')))], { 80: '*>x/a' }],
];

test.each(CASES)(
  'NetworkPolicies allow exactly the expected connections: %s',
  (_name, policies, expected) => {
    const isAllowed = oracle(policies);
    const wrong: string[] = [];
    for (const [where, text] of Object.entries(expected)) {
      const [port, protocol = 'TCP'] = where.split('/');
      const [stopped = '', but = ''] = text.split(' but ');
      for (const client of POLICY_PODS) {
        for (const server of POLICY_PODS) {
          const ends = [keyOf(client.pod), keyOf(server.pod)];
          const fits = (pair: string) =>
            pair !== '' &&
            pair.split('>').every((end, i) => end === '*' || ends[i]?.startsWith(end));
          const isStopped = stopped.split(' ').some(fits) && !but.split(' ').some(fits);
          const connection = { from: client, to: server, protocol, port: Number(port) };
          const answer = isAllowed(connection);
          if (answer === (client === server || !isStopped)) continue;
          wrong.push(`${ends.join('>')} at ${where}: ${answer}`);
        }
      }
    }
    expect(wrong).toEqual([]);
  },
);

const [XA, XB] = POLICY_PODS as [(typeof POLICY_PODS)[0], (typeof POLICY_PODS)[0]];

describe('destinations other than pods', () => {
  const reaches = (rules: object[], server: ConnectionEnd, port = 53, protocol = 'UDP') =>
    oracle([outOf('x/a', ...rules)])({ from: XA, to: server, protocol, port });

  test("the cluster's DNS is allowed by the selectors of kube-dns or by its port, not by default", () => {
    const labels = { podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } } };
    const dns = { ...ns('kube-system', NAME), ...labels };
    expect(reaches([], DNS)).toBe(false);
    expect(reaches([to(labels)], DNS)).toBe(false);
    expect(reaches([to(dns)], DNS)).toBe(true);
    expect(reaches([at(53, 'UDP')], DNS)).toBe(true);
    expect(reaches([{ ...to(dns), ...at('dns-tcp') }], DNS, 53, 'TCP')).toBe(true);
  });

  test('an external address is allowed by an ipBlock or a port number, not by a selector or name', () => {
    const outside = { address: '198.51.100.7' };
    expect(reaches([to(block('0.0.0.0/0'))], outside)).toBe(true);
    expect(reaches([to(block('0.0.0.0/0', '198.51.100.0/24'))], outside)).toBe(false);
    expect(reaches([to({ namespaceSelector: {} })], outside)).toBe(false);
    expect(reaches([at('dns', 'UDP')], outside)).toBe(false);
  });

  test('an isolated pod reaches its own node, but no other', () => {
    expect(reaches([], { address: '10.244.0.1' })).toBe(true);
    expect(reaches([], { address: '10.244.1.1' })).toBe(false);
  });
});

test('a named port is resolved for each destination pod', () => {
  const ports = [{ name: 'serve-80-tcp', containerPort: 8080 }];
  const other = { ...XB, pod: testPod('x/b', { spec: { containers: [{ name: 'c', ports }] } }) };
  const reaches = (server: ConnectionEnd, port: number) => {
    const connection = { from: server === XA ? other : XA, to: server, protocol: 'TCP', port };
    return oracle([into('x', at('serve-80-tcp'))], [XA, other])(connection);
  };
  expect([reaches(XA, 80), reaches(XA, 8080)]).toEqual([true, false]);
  expect([reaches(other, 80), reaches(other, 8080)]).toEqual([false, true]);
});

test('policies that allow the same traffic share one rule', () => {
  const plan = planPolicies(snapshotOf(['x/a', 'y/b'].map((one) => outOf(one, at(53, 'UDP')))));
  expect(plan?.egress.allowRules.map((allowRule) => allowRule.from.length)).toEqual([2]);
});

test('policies that select no pod produce no rules', () => {
  expect(planPolicies(snapshotOf([into('x/nobody'), into('elsewhere')]))).toBeUndefined();
});

test.each([
  [block('0.0.0.0/0', '0.0.0.0/1', '255.255.255.255/32'), ['128.0.0.0 255.255.255.254']],
  [block('010.0.0.7/24'), ['10.0.0.0 10.0.0.255']],
  [block('::ffff:10.0.0.0/120'), ['10.0.0.0 10.0.0.255']],
  [block('10.0.0.0/33'), []],
  [block('10.0.0.0/8 accept'), []],
])('the peer %j covers the address ranges %j', ({ ipBlock }, ranges) => {
  expect(blockRanges(ipBlock).map((range) => range.map(ipv4Text).join(' '))).toEqual(ranges);
});

test('no string from a NetworkPolicy is copied into the nftables rules', () => {
  const rule = {
    ...from(block('word'), pod('b')),
    ports: [{ port: 'word' }, { protocol: 'word' }],
  };
  const plan = planPolicies(snapshotOf([testPolicy('x/a', { ingress: [rule] }, 'word')]));
  const network = { bridge: 'br', pods: '10.244.0.0/16', services: '10.96.0.0/12', served: [] };
  expect(plan && nftPolicies(plan, network)).not.toContain('word');
});

describe('a pod address', () => {
  const running = testPod('x/a', { status: { podIP: '10.244.1.2', phase: 'Running' } });
  const holders = (
    ...args: [Parameters<typeof resolvePolicyPods>[0], Map<string, typeof running>?]
  ) =>
    resolvePolicyPods(args[0], args[1] ?? new Map(), () => ({})).map(
      (member) => `${member.address} ${keyOf(member.pod)} ${member.nodeAddress}`,
    );

  test('belongs to the running pod if a finished pod has it too', () => {
    const ended = testPod('x/b', { status: { podIP: '10.244.1.2', phase: 'Succeeded' } });
    expect(holders([ended, running])).toEqual(['10.244.1.2 x/a 10.244.1.1']);
    expect(holders([running, ended])).toEqual(['10.244.1.2 x/a 10.244.1.1']);
  });

  test("belongs to the pod that the kubelet assigned it to, even if another pod's status still has it", () => {
    const given = new Map([['10.244.1.2', testPod('x/c')]]);
    expect(holders([running], given)).toEqual(['10.244.1.2 x/c 10.244.1.1']);
  });

  test('is not recorded for a hostNetwork pod, or for a pod that has no IP', () => {
    const spec = { containers: [], hostNetwork: true };
    const ofNode = testPod('x/b', { spec, status: { podIP: '10.244.0.1' } });
    expect(holders([ofNode, testPod('x/c')])).toEqual([]);
  });
});
