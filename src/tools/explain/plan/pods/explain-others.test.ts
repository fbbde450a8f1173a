import { expect, test } from 'vitest';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { buildSet } from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { buildFacts, memberOf } from '../facts.fixture.ts';
import { explainOtherPods } from './explain-others.ts';

const set = buildSet();

function podOf(kind: string, name: string, phase: string, exitCode?: number): Pod {
  const pod = memberOf(set, 0, { state: 'unready' });
  const owner = { apiVersion: 'v1', kind, name: 'api', uid: `uid-${kind}`, controller: true };
  const container = { name: 'c', image: 'a', imageID: '', ready: false, restartCount: 3 };
  const crashed = { ...container, state: { terminated: { exitCode: exitCode ?? 0 } } };
  return {
    ...pod,
    metadata: { ...pod.metadata, name, uid: name, ownerReferences: [owner] },
    status: { phase, containerStatuses: exitCode === undefined ? [container] : [crashed] },
  };
}

const told = (pods: readonly Pod[]) =>
  explainOtherPods(buildFacts({ pods, sets: [set] })).map(({ object, summary }) => [
    object,
    summary,
  ]);

test('a Deployment that crashes is explained by one of its pods', () => {
  const pods = ['a', 'b', 'c'].map((name) => podOf('ReplicaSet', name, 'Running', 1));
  expect(told(pods)).toEqual([['Pod/a', 'not ready, like 2 more of replicaset/api']]);
});

test('members of sets, starting pods and Jobs that finally succeeded are not reported', () => {
  const member = memberOf(set, 1, { state: 'unready' });
  const done = [podOf('Job', 'a', 'Failed', 1), podOf('Job', 'b', 'Succeeded', 0)];
  expect(told([member, ...done, podOf('ReplicaSet', 'c', 'Pending')])).toEqual([]);
  expect(told(done.slice(0, 1))).toEqual([['Pod/a', 'ended']]);
});
