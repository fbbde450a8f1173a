import { expect, test } from 'vitest';
import { buildSet } from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { buildFacts, memberOf } from '../facts.fixture.ts';
import { build } from '../objects.fixture.ts';
import { explainCutOff } from './cut-off-members.ts';

const set = buildSet();
const spec = { containers: [{ name: 'c', ports: [{ containerPort: 7000 }] }] };
const pods = [0, 1].map((at) => memberOf(set, at, { spec, status: { podIP: `10.0.0.${at + 1}` } }));
const peers = [{ podSelector: { matchLabels: { app: 'web' } } }];
const DNS = { to: [{ namespaceSelector: {} }], ports: [{ protocol: 'UDP', port: 53 }] };
const BOTH = ['Ingress', 'Egress'];

test.each([
  [{ policyTypes: BOTH }, /from DNS and from web-1$/],
  [{ policyTypes: ['Ingress'] }, /off from web-1$/],
  [{ policyTypes: ['Ingress'], ingress: [{ from: peers, ports: [{ port: 80 }] }] }, /from web-1$/],
  [{ policyTypes: BOTH, ingress: [{ from: peers }], egress: [{ to: peers }] }, /from DNS$/],
  [{ policyTypes: BOTH, ingress: [{ from: peers }], egress: [{ to: peers }, DNS] }, /^$/],
  [{ policyTypes: BOTH, podSelector: { matchLabels: { app: 'other' } } }, /^$/],
])('the policy %j is named only if it certainly cuts a member off', (own, expected) => {
  const metadata = { namespace: set.metadata.namespace };
  const policy = build('NetworkPolicy', 'deny', { metadata, spec: { podSelector: {}, ...own } });
  const reason = explainCutOff(set, buildFacts({ pods, networkPolicies: [policy] }));
  expect(reason?.message ?? '').toMatch(expected);
});
