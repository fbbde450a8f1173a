import { expect, test } from 'vitest';
import type { Job, Pod, ReplicaSet } from '../../../../core/api/generated/types.ts';
import {
  controllerReference,
  nameOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import type { GroupWorkload } from '../../../../core/api/ordinal/move-group.ts';
import {
  moveRecordOf,
  moveRecordText,
  MOVE_ANNOTATION,
  PLACEHOLDER_FOR_ANNOTATION,
  type MoveRecord,
} from '../../../../core/api/ordinal/move-record.ts';
import { nextMoveStep } from '../next-step.ts';
import { nextReleaseStep } from '../release-step.ts';
import type { CopyProgress, GroupView, MoveStep, SideView, Workload } from '../view.ts';
import { claim } from '../views.fixture.ts';
import { groupCopiesOf } from './copies.ts';
import { referenceTo, withGate } from './workloads.ts';

const podSpec = (claims: string[]) => ({
  containers: [],
  volumes: claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
});

function deployment(name: string, ...claims: string[]): Workload {
  const spec = { replicas: 2, selector: {}, template: { spec: podSpec(claims) } };
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name, uid: name }, spec };
}

const [web, cache] = [deployment('web', 'files'), deployment('cache')];
const jobTemplate = { spec: { template: { spec: podSpec(['files']) } } };
const tidy: Workload = {
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  metadata: { name: 'tidy', uid: 'tidy' },
  spec: { schedule: '@daily', jobTemplate },
};

function stopped(workload: Workload): Workload {
  const { metadata, spec, ...rest } = withGate(workload, true);
  const annotations = { [PLACEHOLDER_FOR_ANNOTATION]: referenceTo(workload) };
  const idle = workload.kind === 'CronJob' ? { suspend: true } : { replicas: 0 };
  return {
    ...rest,
    metadata: { ...metadata, annotations },
    spec: { ...spec, ...idle },
  } as Workload;
}

function ownedBy<T extends KubernetesObject>(
  owner: KubernetesObject,
  name: string,
  more: object = {},
): T {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, uid: name, ownerReferences: [controllerReference(owner)] },
    ...more,
  } as T;
}

const entries: GroupWorkload[] = [
  { kind: 'Deployment', name: 'web', own: { replicas: 1 }, heldOwners: [] },
  { kind: 'Deployment', name: 'cache', own: { replicas: 2 }, heldOwners: [], role: 'database' },
  { kind: 'CronJob', name: 'tidy', own: { suspend: false }, heldOwners: [] },
];
const RECORD: MoveRecord = {
  to: 'b',
  awayUid: 'b',
  own: { replicas: 1 },
  specs: { home: {}, away: {} },
  atHome: 1,
  shared: ['files'],
  isAtOnce: true,
  group: { subject: 'release/shop', workloads: entries, sharedStorage: [] },
  release: {
    name: 'shop',
    sets: [{ kind: 'ConfigMap', name: 'group' }],
    isInstalledAtTarget: false,
    sentinelsStopFirst: false,
  },
};
const STOPPED = { ...RECORD, stopped: { ordinals: [0], nodes: [] } };
const ALL = [web, cache, tidy];
const DOWN = ALL.map(stopped);
const COPIED: CopyProgress = { copy: 'whole', copiedClaims: ['files'] };

function sideWith(parts: Partial<GroupView>): SideView {
  const group = { workloads: DOWN, replicaSets: [], jobs: [], pods: [], ...parts };
  const set = { kind: 'ConfigMap', metadata: { name: 'group' } } as unknown as AnySet;
  return {
    set,
    group,
    pods: group.pods,
    placeholders: [],
    claims: [claim('files')],
    budgets: [],
    nodes: [],
  };
}

const viewOf = (record: MoveRecord, home: Partial<GroupView>, away: Partial<GroupView> = {}) => ({
  record,
  home: sideWith(home),
  away: sideWith(away),
});

function wordsOf(step: MoveStep): string {
  if (step.type === 'wait') return step.what;
  return step.type === 'change-workloads'
    ? `${step.action} ${step.workloads.map(nameOf).join()} ${step.side}`
    : step.type;
}

const next = (...view: Parameters<typeof viewOf>) =>
  wordsOf(nextMoveStep(viewOf(...view), 'away', COPIED));

test('CronJobs stop first, then the Deployments when the Jobs have finished, and a database last', () => {
  const job = ownedBy<Job>(tidy, 'tidy-1');
  const replicaSet = ownedBy<ReplicaSet>(web, 'web-1', { spec: { replicas: 0 } });
  const pods = [ownedBy<Pod>(replicaSet, 'web-1-a')];
  const [suspended, quiet] = [
    [web, cache, stopped(tidy)],
    [stopped(web), cache, stopped(tidy)],
  ];
  expect([
    next(STOPPED, { workloads: ALL }),
    next(STOPPED, { workloads: suspended, jobs: [job] }),
    next(STOPPED, { workloads: suspended }),
    next(STOPPED, { workloads: quiet, replicaSets: [replicaSet], pods }),
    next(STOPPED, { workloads: quiet }),
    next(STOPPED, {}),
  ]).toEqual([
    'stop tidy home',
    'the Job tidy-1 has finished',
    'stop web home',
    'pod web-1-a has stopped',
    'stop cache home',
    'give',
  ]);
});

test('a database in a Deployment stops only after the sets, which may stop before it', () => {
  const view = viewOf(STOPPED, { workloads: [stopped(web), cache, stopped(tidy)] });
  const plan = (isDown: boolean) =>
    nextReleaseStep(
      { view, goal: 'away', progress: COPIED },
      { followers: [{ name: 'db', record: RECORD, stage: undefined, isDown }] },
    );
  expect([wordsOf(plan(false).step), plan(false).isDown]).toEqual(['the sets have stopped', true]);
  expect(wordsOf(plan(true).step)).toBe('stop cache home');
});

test('the last copy waits for a ReplicaSet that may still create a pod', () => {
  const replicaSets = [ownedBy<ReplicaSet>(web, 'web-1', { spec: { replicas: 1 } })];
  expect(next(STOPPED, { replicaSets })).toBe('the Deployment web has been scaled down');
});

test('the stop records the replicas that an autoscaler has set since the move began', () => {
  const step = nextMoveStep(viewOf(RECORD, { workloads: ALL }), 'away', {
    ...COPIED,
    copy: 'close',
  });
  expect(step).toMatchObject({
    type: 'stop',
    record: { group: { workloads: [{ own: { replicas: 2 } }, {}, {}] } },
  });
});

test('a template that has changed at the source reaches the target before the decision', () => {
  expect(
    next(STOPPED, { workloads: [stopped(deployment('web', 'files', 'more')), ...DOWN.slice(1)] }),
  ).toBe('replace web away');
});

test('after the decision, the workloads start once the source is down, and then the rest follows', () => {
  const given = { ...RECORD, atHome: 0 };
  expect(next(given, { workloads: [web, ...DOWN.slice(1)] })).toBe('stop web home');
  expect(next(given, {})).toBe('start web,cache,tidy away');
  expect(next(given, {}, { workloads: ALL })).toBe('bring-rest');
});

test('a CronJob does not make up for a run that the other cluster has done', () => {
  const ran = (lastScheduleTime: string) =>
    ({ ...stopped(tidy), status: { lastScheduleTime } }) as Workload;
  const withRuns = (here: string, there: string) =>
    next({ ...RECORD, atHome: 0 }, { workloads: [ran(here)] }, { workloads: [ran(there)] });
  expect(withRuns('2026-02-01T00:00:00Z', '2026-01-01T00:00:00Z')).toBe('renew tidy away');
  expect(withRuns('2026-01-01T00:00:00Z', '2026-01-01T00:00:00Z')).toBe('start tidy away');
});

test('PVCs that pods on one node mount share a helper pod, and those for many nodes tie nothing', () => {
  const many = { ...claim('nfs'), spec: { accessModes: ['ReadWriteMany'] } };
  const workloads = [
    deployment('a', 'x', 'nfs'),
    deployment('b', 'y'),
    deployment('c', 'x', 'y'),
    deployment('d', 'nfs', 'z'),
  ];
  const claims = [...['x', 'y', 'z', 'unused'].map((name) => claim(name)), many];
  const copies = groupCopiesOf(sideWith({ workloads }).group!, claims).map((one) =>
    one.claims.map(nameOf).join(),
  );
  expect(copies.filter(Boolean)).toEqual(['x,nfs,y', 'z', 'unused']);
});

test('the record of a group has a format that earlier versions cannot read', () => {
  const text = moveRecordText(RECORD);
  expect(JSON.parse(text)).toMatchObject({ format: 3 });
  expect(
    moveRecordOf({ metadata: { annotations: { [MOVE_ANNOTATION]: text } } } as unknown as AnySet),
  ).toEqual(RECORD);
});
