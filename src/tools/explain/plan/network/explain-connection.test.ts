import { expect, test } from 'vitest';
import type { PolicyPod } from '../../../../cluster/net/policy/plan/plan-policies.ts';
import {
  DNS,
  POLICY_PODS,
  testPolicy,
} from '../../../../cluster/net/policy/plan/policies.fixture.ts';
import { NOT_ENFORCED_ANNOTATION } from '../../../../cluster/net/policy/plan/policy-meaning.ts';
import type { NetworkPolicy } from '../../../../core/api/generated/types.ts';
import { explainConnection } from './explain-connection.ts';

const [client, ...others] = POLICY_PODS.slice(0, 3) as [PolicyPod, PolicyPod, PolicyPod];
const explain = (policies: NetworkPolicy[], behind: PolicyPod[] = others) => {
  const servers = behind.map((party) => ({ party, port: 80 }));
  return explainConnection({ from: client, servers, protocol: 'TCP', policies, dns: DNS });
};

test('a connection is explained with the NetworkPolicy that allows it, or all policies that block it', () => {
  const door = testPolicy('x/b', { ingress: [{ ports: [{ port: 80 }] }] }, 'door');
  const { verdict, servers, notes } = explain([testPolicy('x', { ingress: [] }), door]);
  expect([verdict, notes]).toEqual(['partly', []]);
  expect(servers.map(({ egress, ingress }) => [egress.message, ingress.message])).toEqual([
    ['no policy isolates a', 'allowed by the NetworkPolicy x/door'],
    [
      'no policy isolates a',
      'blocked: c is isolated by the NetworkPolicy x/wall, and no rule allows this connection',
    ],
  ]);
});

test('reports a client that may connect, but may not use DNS', () => {
  const { verdict, notes } = explain([testPolicy('x/a', { egress: [{ ports: [{ port: 80 }] }] })]);
  expect([verdict, notes]).toEqual([
    'allowed',
    [expect.stringContaining('because DNS is blocked')],
  ]);
});

test('reports a cluster that does not enforce policies, and a Service without endpoints', () => {
  const wall = testPolicy('x', { ingress: [] });
  const annotations = { [NOT_ENFORCED_ANNOTATION]: 'there is no nft' };
  const { verdict, isEnforced, notes } = explain([
    { ...wall, metadata: { ...wall.metadata, annotations } },
  ]);
  expect([verdict, isEnforced]).toEqual(['stopped', false]);
  expect(notes).toEqual(['this cluster does not enforce NetworkPolicies: there is no nft']);
  expect(explain([wall], []).verdict).toBe('nobody');
});
