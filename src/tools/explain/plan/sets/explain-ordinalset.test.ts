// What `why` and `plan` report for the waits that only an OrdinalSet has, and for oversized sets.
import { expect, it } from 'vitest';
import { buildNode } from '../../../../cluster/controllers/scheduler/plan/cluster.fixture.ts';
import type { Pod, StatefulSet } from '../../../../core/api/generated/types.ts';
import { withoutTemplate } from '../../../../core/api/ordinal/accepted-spec.ts';
import type { AnySet, AnySetSpec, AnySetStatus } from '../../../../core/api/ordinal/any-set.ts';
import { withDefaults } from '../../../../core/api/ordinal/ordinalset-defaults.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { buildRevision } from '../../../../statefulset/controller/plan/revisions.ts';
import { buildOrdinalSet } from '../../../../statefulset/controller/plan/testing/rules-test-kit.ts';
import { buildSet, NOW_MS } from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { noteText } from '../../published.ts';
import {
  buildFacts,
  commandsFor,
  memberOf,
  withObservedStatus,
  memberSummaryLines,
} from '../facts.fixture.ts';
import { forecastSet } from '../forecast/forecast-set.ts';
import { explainSet } from './explain-set.ts';

const read = withDefaults({ featureGates: new Map(), emulatedVersion: '1.36' });
const hook = { command: ['true'] };
const leader = { selector: { matchLabels: { role: 'primary' } } };

function setOf(spec: Partial<AnySetSpec>, status: Partial<AnySetStatus> = {}): StatefulSet {
  const set = withObservedStatus(buildOrdinalSet(spec) as StatefulSet);
  return read({
    ...set,
    status: { replicas: 3, ...set.status, ...status },
  } as AnySet) as StatefulSet;
}

const marked = (pod: Pod, marks: Partial<Pod['metadata']>): Pod => ({
  ...pod,
  metadata: { ...pod.metadata, ...marks, labels: { ...pod.metadata.labels, ...marks.labels } },
});

it("OS-328: why names the member whose verify hook is pending, and reports the hook's failure", () => {
  const set = setOf({ replicas: 2, hooks: { verify: hook } }, { currentRevision: 'web-old' });
  const old = memberOf(set, 0, { revision: 'web-old' });
  const updated = memberOf(set, 1);
  expect(memberSummaryLines(set, { pods: [old, updated] })).toEqual([
    'web-0 ready: UpdateOrder',
    'web-1 ready: MemberVerifies',
  ]);
  const annotations = { 'apps.ordinal.dev/verify-failed': 'web-new: exit code 1: no rows' };
  const pods = [old, marked(updated, { annotations })];
  expect(explainSet(set, buildFacts({ pods })).members[1]?.waits).toMatchObject([
    { message: 'hooks.verify failed in web-1: exit code 1: no rows', byItself: false },
  ]);
});

it('OS-327: why advises deleting an adopted pod in which a hook cannot run, and plan stops at that pod', () => {
  const set = setOf({ replicas: 0, hooks: { leave: hook } });
  const pods = [memberOf(set, 0, { revision: 'foreign' })];
  expect(memberSummaryLines(set, { pods })).toEqual(['web-0 ready: HookRefused']);
  expect(commandsFor(set, 0, { pods })).toEqual(['kubectl delete pod/web-0 -n shop']);
  const { stuck } = forecastSet({ live: set, wanted: set }, buildFacts({ pods })).rollout;
  expect(stuck).toMatchObject([{ how: expect.stringContaining('not created from a revision') }]);
});

it('OS-329: why reports the pending leader hand-over on a cordoned node', () => {
  const set = setOf({ replicas: 2, leader, hooks: { handOver: hook } });
  const pods = [
    marked(memberOf(set, 0), { labels: { role: 'primary' } }),
    memberOf(set, 1, { spec: { nodeName: 'b' } }),
  ];
  const nodes = [{ ...buildNode('a'), spec: { unschedulable: true } }, buildNode('b')];
  expect(memberSummaryLines(set, { pods, nodes })).toEqual([
    'web-0 ready: LeaderCordoned',
    'web-1 ready',
  ]);
});

it('OS-326: why reports that a scale-down waits for an election if the status shows a lost leader', () => {
  const lostTime = formatTime(NOW_MS - 5000);
  const set = setOf({ replicas: 1, leader }, { leader: { name: 'web-0', lostTime } });
  const pods = [memberOf(set, 0), memberOf(set, 1)];
  expect(memberSummaryLines(set, { pods })).toEqual(['web-0 ready', 'web-1 ready: LeaderBroken']);
});

it('OS-105: why reports the error of a sync that keeps failing', () => {
  const conditions = [{ type: 'SyncFailed', status: 'True', message: 'it is forbidden' }];
  const { waits } = explainSet(setOf({ replicas: 0 }, { conditions }), buildFacts());
  expect(waits).toMatchObject([
    { reason: 'SyncFailed', message: expect.stringContaining('it is forbidden') },
  ]);
});

it.each([
  withObservedStatus(buildSet({ replicas: 2_000_000_000 })),
  setOf({ replicas: 2_000_000_000, ordinals: { removed: [1] } }),
])('OS-107: a $kind of two billion members is reported as invalid', (set) => {
  expect(explainSet(set, buildFacts()).waits).toMatchObject([{ reason: 'InvalidSpec' }]);
  const { stuck } = forecastSet({ live: undefined, wanted: set }, buildFacts()).rollout;
  expect(stuck).toMatchObject([{ how: expect.stringContaining('at most 100000 members') }]);
});

it('OS-339: why reports the condition NoLeader, and plan warns of a selector that matches no pod', () => {
  const conditions = [{ type: 'NoLeader', status: 'True', message: 'no leader' }];
  const set = setOf({ replicas: 1, leader }, { conditions });
  const factsWith = (role: string) =>
    buildFacts({ pods: [marked(memberOf(set, 0), { labels: { role } })] });
  expect(explainSet(set, factsWith('master'))).toMatchObject({
    severity: 'degraded',
    waits: [{ reason: 'NoLeader' }],
  });
  const notesWith = (role: string) =>
    forecastSet({ live: set, wanted: set }, factsWith(role)).notes.map(noteText);
  expect(notesWith('master')).toEqual([expect.stringContaining('(role=primary)')]);
  expect(notesWith('primary')).toEqual([]);
});

it('OS-114: why says what the scale-down of a stalled set waits for', () => {
  const running = setOf({ replicas: 1, hooks: { leave: hook } });
  const built = buildRevision(running, { revision: 1, collisionCount: 0 });
  const revisions = [{ ...built, metadata: { ...built.metadata, name: 'web-new' } }];
  const accepted = { generation: 1, revision: 'web-new', spec: withoutTemplate(running.spec) };
  const conditions = [{ type: 'Progressing', status: 'False', reason: 'InvalidSpec' }];
  const set = setOf({ ...running.spec, serviceName: 'No Name' }, { accepted, conditions });
  const pods = [memberOf(running, 0), memberOf(running, 1)];
  expect(memberSummaryLines(set, { pods, revisions })).toEqual([
    'web-0 ready',
    'web-1 ready: MemberLeaves',
  ]);
});

it('why advises deleting a newer StatefulSet of the same name, and never the adopted set', () => {
  const createdIn = (set: StatefulSet, year: string) => ({
    ...set,
    metadata: { ...set.metadata, uid: year, creationTimestamp: `${year}-01-01T00:00:00Z` },
  });
  const set = createdIn(setOf({ replicas: 1 }), '2020');
  const older = createdIn(buildSet(), '2019');
  const newer = createdIn(buildSet(), '2021');
  const deleted = (other: StatefulSet, owner: StatefulSet) => {
    const facts = buildFacts({ sets: [set, other], pods: [memberOf(owner, 0)] });
    return [...new Set(JSON.stringify(explainSet(set, facts)).match(/(?<="delete",")\w+/g))];
  };
  expect(deleted(newer, set)).toEqual(['statefulset']);
  expect(deleted(newer, newer)).toEqual(['statefulset']);
  expect(deleted(older, older)).toEqual(['ordinalset']);
});
