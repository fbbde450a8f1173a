import { expect, test } from 'vitest';
import { copiedSetsOf } from '../members/copy-risks.ts';
import { buildApplication, LONG_NODE, rabbitWith } from '../members/members.fixture.ts';
import { inNamespace } from '../objects/renamed-objects.ts';
import { withEmptyBrokers } from './copied-members.ts';
import type { Observation, VerificationVerdict } from './plan/verdict.ts';

const podOf = (set: string) => ({
  pod: {
    metadata: { name: `${set}-0`, ownerReferences: [{ name: set, controller: true }] },
    spec: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: `data-${set}-0` } }] },
  },
});
const seen = { pods: [podOf('db'), podOf('other')] } as unknown as Observation;
const PASSED: VerificationVerdict = { result: 'passed' };
const failedIn = (pod: string): VerificationVerdict => ({
  result: 'failed',
  reason: 'x',
  culprits: [pod],
});

test.each<[string, string, Record<string, string>, VerificationVerdict, string?]>([
  ['that keeps its node name', 'passed', {}, PASSED],
  ['that keeps its node name and crashes', 'failed', {}, failedIn('db-0')],
  ['with another node name', 'inconclusive', LONG_NODE, PASSED],
  ['with another node name and a command that succeeds', 'passed', LONG_NODE, PASSED, 'true'],
  [
    'with another node name and a command that fails',
    'inconclusive',
    LONG_NODE,
    failedIn('db-0'),
    'false',
  ],
  ['beside a database that crashes', 'failed', LONG_NODE, failedIn('other-0')],
])('the verification of a broker %s is %s', (_, result, variables, verdict, command?: string) => {
  const stored = buildApplication(rabbitWith(variables));
  const wanted = inNamespace(stored, 'scratch').map((object, at) => ({
    object,
    original: stored[at]!,
  }));
  const sets = copiedSetsOf(wanted, stored);
  expect(withEmptyBrokers(verdict, { sets, seen }, command).result).toBe(result);
});
