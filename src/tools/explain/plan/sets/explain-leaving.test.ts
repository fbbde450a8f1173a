// What `why` and `plan` say about a scale-down that is taken back, and about other budgets.
import { expect, it } from 'vitest';
import { buildNode } from '../../../../cluster/controllers/scheduler/plan/cluster.fixture.ts';
import type {
  Pod,
  PodDisruptionBudget,
  StatefulSet,
} from '../../../../core/api/generated/types.ts';
import type { AnySet, AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import { LEAVE_FAILED, LEAVING_ANNOTATION } from '../../../../core/api/ordinal/hook-marks.ts';
import { withDefaults } from '../../../../core/api/ordinal/ordinalset-defaults.ts';
import {
  buildOrdinalSet,
  claimTemplate,
  storedClaim,
} from '../../../../statefulset/controller/plan/testing/rules-test-kit.ts';
import { noteText } from '../../published.ts';
import { buildFacts, commandsFor, memberOf, withObservedStatus } from '../facts.fixture.ts';
import { forecastSet } from '../forecast/forecast-set.ts';
import { explainEviction } from '../pods/explain-node.ts';
import { explainSet } from './explain-set.ts';

const read = withDefaults({ featureGates: new Map(), emulatedVersion: '1.36' });
const setOf = (spec: Partial<AnySetSpec>) =>
  read(withObservedStatus(buildOrdinalSet(spec) as StatefulSet) as AnySet) as StatefulSet;

const LEAVES = {
  hooks: { leave: { command: ['leave'] } },
  volumeClaimTemplates: [claimTemplate('data')],
  persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
};
const FAILED = {
  [LEAVING_ANNOTATION]: 'true',
  [LEAVE_FAILED]: '2026-01-01T00:00:00Z exit code 1: no room',
};
const CANCEL = 'kubectl annotate pod/web-2 -n shop apps.ordinal.dev/cancel-leave=true';

function factsWith(set: StatefulSet, annotations: Record<string, string>) {
  const pods = [0, 1, 2].map((ordinal): Pod => {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: `data-web-${ordinal}` } }];
    const pod = memberOf(set, ordinal, { spec: { volumes } });
    return ordinal === 2 ? { ...pod, metadata: { ...pod.metadata, annotations } } : pod;
  });
  const claims = pods.map(({ metadata }) => ({
    ...storedClaim(`data-${metadata.name}`),
    status: { phase: 'Bound', capacity: { storage: '1Gi' } },
  }));
  return { pods, claims };
}

it('OS-308: why reports a failed leave hook, what happens to the data, and the command that cancels it', () => {
  const set = setOf(LEAVES);
  const facts = factsWith(set, FAILED);
  const { members, severity } = explainSet(set, buildFacts(facts));
  expect(members.at(-1)?.waits[0]?.message).toMatch(
    /still leaving.*exit code 1: no room.*If the hook succeeds.*data-web-2 is deleted/,
  );
  expect(severity).toBe('degraded');
  expect(commandsFor(set, members.length - 1, facts)).toEqual([CANCEL]);
});

it("OS-308: plan reports that restoring replicas does not cancel a member's leave hook", () => {
  const live = setOf({ ...LEAVES, replicas: 2 });
  const wanted = setOf(LEAVES);
  const forecast = (marks: Record<string, string>) =>
    forecastSet({ live, wanted }, buildFacts({ ...factsWith(live, marks), revisions: undefined }));
  const { rollout } = forecast(FAILED);
  expect(rollout).toMatchObject({ reachesEnd: false, steps: [] });
  expect(rollout.stuck[0]?.commands[0]?.args).toContain('apps.ordinal.dev/cancel-leave=true');
  const running = forecast({ [LEAVING_ANNOTATION]: 'true' });
  expect(running.rollout.newClaims).toEqual(['data-web-2']);
  expect(running.notes.map(noteText).join()).toMatch(
    /web-2: it is still leaving.*data-web-2 is deleted.*cancel-leave=true/,
  );
});

it('OS-308: plan warns of the deletion also if the leaving member has lost its pod', () => {
  const smaller = setOf({ ...LEAVES, replicas: 2 });
  const live = { ...smaller, status: { ...smaller.status!, leavingMembers: '2' } };
  const { pods, claims } = factsWith(live, {});
  const facts = buildFacts({ pods: pods.slice(0, 2), claims, revisions: undefined });
  const forecast = (spec: Partial<AnySetSpec>) =>
    forecastSet({ live, wanted: setOf({ ...LEAVES, ...spec }) }, facts);
  expect(forecast({}).notes.map(noteText).join()).toMatch(/that data is deleted, unless .* Retain/);
  const retained = forecast({ persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain' } });
  expect(retained.rollout.newClaims).toEqual([]);
});

it('OS-308: why shows that a returning member waits for a leader, and then the way off its old data', () => {
  const led = setOf({ ...LEAVES, leader: { selector: { matchLabels: { role: 'primary' } } } });
  const departing = [{ name: 'web-2', uid: 'old', deleteClaims: true, left: true }];
  const status = { ...led.status!, leader: { name: 'web-0', departing }, leftMembers: '2' };
  const set = { ...led, status };
  const { pods, claims } = factsWith(set, {});
  const waiting = explainSet(set, buildFacts({ pods: pods.slice(0, 2), claims }));
  expect(waiting.members.at(-1)?.waits).toMatchObject([
    { reason: 'ReturnNeedsLeader', opensAt: expect.any(String) },
  ]);
  const state = { waiting: { reason: 'CrashLoopBackOff' } };
  const lastState = { terminated: { exitCode: 1 } };
  const crashing = { name: 'web', ready: false, restartCount: 3, state, lastState };
  const back = { ...pods[2]!, status: { phase: 'Running', containerStatuses: [crashing] } } as Pod;
  const facts = buildFacts({ pods: [...pods.slice(0, 2), back], claims });
  const reasons = explainSet(set, facts).members.at(-1)?.waits;
  const commands = reasons?.find(({ reason }) => reason === 'DataOfLeftMember')?.opens[0]?.commands;
  expect(commands?.map(({ args }) => args.slice(0, 2).join(' '))).toEqual([
    'delete persistentvolumeclaim/data-web-2',
    'delete pod/web-2',
  ]);
});

const budgetOf = (name: string, maxUnavailable: number): PodDisruptionBudget => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name, namespace: 'shop' },
  spec: { maxUnavailable, selector: { matchLabels: { app: 'web' } } },
  status: {
    disruptionsAllowed: maxUnavailable,
    currentHealthy: 3,
    desiredHealthy: 1,
    expectedPods: 3,
  },
});

it.each([
  [
    { minAvailable: 'Majority' },
    [budgetOf('of-chart', 1)],
    /^the set has no .* of-chart .* keeps 2 of 3/,
  ],
  [
    { minAvailable: 'Majority' },
    [budgetOf('of-chart', 2)],
    /^warning: .* of-chart .* can take the quorum/,
  ],
  [
    {},
    [budgetOf('a', 1), budgetOf('b', 2)],
    /^warning: the PodDisruptionBudgets a and b select web-0/,
  ],
])(
  "OS-333: why and plan warn of other PDBs that select the set's pods (%#)",
  (spec, budgets, note) => {
    const set = setOf(spec);
    const facts = buildFacts({ pods: [0, 1, 2].map((ordinal) => memberOf(set, ordinal)), budgets });
    expect(explainSet(set, facts).notes?.map(noteText).join()).toMatch(note);
    expect(
      forecastSet({ live: setOf({}), wanted: set }, facts)
        .notes.map(noteText)
        .join(),
    ).toMatch(note);
  },
);

it('a drain is blocked by two PDBs on one pod, although each allows an eviction', () => {
  const nodes = [{ ...buildNode('a'), spec: { unschedulable: true } }];
  const facts = buildFacts({ nodes, budgets: [budgetOf('weak', 2), budgetOf('strict', 1)] });
  expect(explainEviction(memberOf(setOf({}), 0), facts)).toMatchObject({
    reason: 'BudgetsOverlap',
    opens: [{ commands: [{ args: ['delete', 'poddisruptionbudget/weak', '-n', 'shop'] }] }],
  });
});
