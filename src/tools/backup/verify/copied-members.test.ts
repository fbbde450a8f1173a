import { expect, test } from 'vitest';
import { inNamespace } from '../objects/renamed-objects.ts';
import { copiedSetsOf } from '../restore/copies/copy-risks.ts';
import { buildApplication, LONG_NODE, rabbitWith } from '../restore/copies/members.fixture.ts';
import { limitsOfCopy, withLimitsOfCopy } from './copied-members.ts';
import type { Observation, VerificationVerdict } from './plan/verdict.ts';

const podOf = (set: string) => ({
  pod: {
    metadata: { name: `${set}-0`, ownerReferences: [{ name: set, controller: true }] },
    spec: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: `data-${set}-0` } }] },
  },
});
const seen = { pods: [podOf('db'), podOf('other')], claims: [] } as unknown as Observation;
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
  expect(withLimitsOfCopy(verdict, { sets, seen }, command).result).toBe(result);
});

function replicaSet() {
  const stored = buildApplication({ image: 'mongo:8', args: ['--replSet', 'rs0'] });
  const copies = inNamespace(stored, 'scratch');
  return copiedSetsOf(
    copies.map((object, at) => ({ object, original: stored[at]! })),
    stored,
  );
}

function exitedWith(log: string): Observation {
  const { metadata, spec } = podOf('db').pod;
  const containers = [{ name: 'main', volumeMounts: [{ name: 'data', mountPath: '/data' }] }];
  const containerStatuses = [{ name: 'main', state: { terminated: { exitCode: 14 } } }];
  const pod = { metadata, spec: { ...spec, containers }, status: { containerStatuses } };
  const pods = [{ pod, logs: { main: log }, events: [], settings: [] }];
  return { pods, claims: ['data-db-0'], services: [] } as unknown as Observation;
}

test.each([
  ['a failed query', 'inconclusive', seen],
  ['an exit', 'inconclusive', exitedWith('this node is not a member of the config')],
  ['an exit with a sign of damage', 'failed', exitedWith('database corruption detected')],
])("with the original's addresses in its data, a copy with %s is %s", (_, result, observed) => {
  const copy = { sets: replicaSet(), seen: observed };
  expect(withLimitsOfCopy(failedIn('db-0'), copy, 'false').result).toBe(result);
});

test('such a copy can pass, and then says what it has not shown', () => {
  const sets = replicaSet();
  expect(withLimitsOfCopy(PASSED, { sets, seen }, undefined)).toBe(PASSED);
  expect(limitsOfCopy(sets)).toEqual([expect.stringContaining('serve reads')]);
});
