// How changes and waits are described.
import { expect, test } from 'vitest';
import type { Deployment, Pod } from '../../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { buildSet } from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { buildFacts, memberOf, withObservedStatus } from '../facts.fixture.ts';
import type { ClusterFacts } from '../facts.ts';
import { explainDeployment } from '../kinds/explain-deployment.ts';
import { build, CRASHED, podNamed, secondsAgo } from '../objects.fixture.ts';
import { describeChange } from './describe-change.ts';
import { describeNextMember, describeWaits } from './describe-waits.ts';

/** Each state after the one before it. */
function story(
  states: readonly (KubernetesObject | undefined)[],
  parts: Partial<ClusterFacts> = {},
) {
  const told = states
    .slice(1)
    .flatMap((state, at) => describeChange(states[at], state, buildFacts(parts)));
  return told.map(({ message, isTrouble }) => `${isTrouble ? '! ' : ''}${message}`);
}

test("watch reports each stage of a pod's life once", () => {
  const ready = podNamed('a');
  const waiting = { state: { waiting: {} }, lastState: CRASHED.state };
  const states = [
    undefined,
    podNamed('a', { status: {}, spec: { nodeName: '' } }),
    podNamed('a', { status: {} }),
    ready,
    ready,
    podNamed('a', { status: CRASHED }),
    podNamed('a', { status: waiting }),
    podNamed('a', { status: { restartCount: 1, lastState: CRASHED.state } }),
    { ...ready, metadata: { ...ready.metadata, deletionTimestamp: secondsAgo(0) } },
    undefined,
  ];
  expect(story(states, { logs: new Map([['shop/a/c', 'oops\n']]) })).toEqual([
    'a was created',
    'a was scheduled to node a',
    'a is ready',
    '! a has crashed: container c exited with code 7: oops',
    'a has restarted container c',
    'a is terminating',
    'a was deleted',
  ]);
});

test('a pod that was replaced between two observations is reported as deleted and created', () => {
  const old = podNamed('a');
  const successor = { ...old, metadata: { ...old.metadata, uid: 'new' } };
  expect(story([old, successor]).slice(0, 2)).toEqual(['a was deleted', 'a was created']);
});

test("a Job's pod that succeeds is reported as completed, not as a problem", () => {
  const spec = { restartPolicy: 'Never' };
  const done = podNamed('a', {
    spec,
    phase: 'Succeeded',
    status: { state: { terminated: { exitCode: 0 } } },
  });
  expect(story([podNamed('a', { spec }), done])).toEqual(['a has completed']);
});

test("watch reports a workload's scaling, its new template and its completed rollout", () => {
  const api = (replicas: number, image: string, count: number) =>
    build('Deployment', 'api', {
      spec: { replicas, template: { spec: { containers: [{ image }] } } },
      status: { replicas: count, readyReplicas: count, updatedReplicas: count },
    });
  expect(story([api(1, 'a', 1), api(2, 'b', 1), api(2, 'b', 2), api(2, 'b', 2)])).toEqual([
    'deployment api was scaled from 1 to 2',
    'deployment api has a new template',
    'deployment api has 2 pods ready and up to date',
  ]);
});

test('watch reports a node that becomes unreachable and ready again, and ignores other kinds', () => {
  const node = (status: string) =>
    build('Node', 'a', { status: { conditions: [{ type: 'Ready', status }] } });
  expect(story([node('True'), node('Unknown'), node('True')])).toEqual([
    '! node a is unreachable',
    'node a is ready',
  ]);
  expect(story([undefined, build('Lease', 'a')])).toEqual([]);
});

const set = withObservedStatus(buildSet());
const turns = (pods: readonly Pod[], of = set) =>
  [...describeNextMember(of, buildFacts({ pods })).values()].map(({ message }) => message);

test('watch reports which member of a set is next, and what it waits for', () => {
  expect(turns([memberOf(set, 0, { state: 'unready' })])).toEqual([
    'web-1 will not be created until web-0 is ready',
  ]);
  const all = [0, 1, 2].map((ordinal) => memberOf(set, ordinal));
  expect(turns(all)).toEqual([]);
  expect(turns(all, withObservedStatus(buildSet({ replicas: 1 })))).toEqual([
    'web-1 will not be removed until web-2 is gone',
  ]);
  const old = [0, 1, 2].map((ordinal) => memberOf(set, ordinal, { revision: 'web-old' }));
  expect(turns(old, withObservedStatus(buildSet(), 'web-old'))).toEqual([
    'web-1 will not be updated until web-2 is updated and ready',
  ]);
});

test('watch treats a problem as the same one when only the affected pods change', () => {
  const owner = build<Deployment>('Deployment', 'api');
  const status = { state: { waiting: { reason: 'ErrImagePull' } } };
  const waits = (...names: string[]) => {
    const pods = names.map((name) => podNamed(name, { owner, status }));
    return describeWaits(explainDeployment(owner, buildFacts({ pods })));
  };
  expect([...waits('a').values()]).toMatchObject([
    { message: 'deployment api: pod a: image app cannot be pulled', isTrouble: true },
  ]);
  expect([...waits('b', 'c').keys()]).toEqual([...waits('a').keys()]);
});

test.each([0, 137])(
  'a container that ends with %i when its node stops has not crashed',
  (exitCode) => {
    const terminated = { exitCode, startedAt: secondsAgo(60), finishedAt: secondsAgo(20) };
    const back = podNamed('a', { status: { restartCount: 1, lastState: { terminated } } });
    const withSandboxOf = (seconds: number) => {
      const sandbox = {
        type: 'PodReadyToStartContainers',
        status: 'True',
        lastTransitionTime: secondsAgo(seconds),
      };
      return {
        ...back,
        status: { ...back.status, conditions: [...(back.status?.conditions ?? []), sandbox] },
      };
    };
    expect(story([podNamed('a'), withSandboxOf(5)]).join()).not.toContain('crashed');
    expect(story([podNamed('a'), withSandboxOf(60)]).join()).toContain('crashed');
  },
);
