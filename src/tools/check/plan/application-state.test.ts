import { expect, test } from 'vitest';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  isStuck,
  restartsByTemplate,
  whatIsNotReady,
  type ApplicationState,
} from './application-state.ts';
import { checkedApplicationOf } from './subject.ts';

const owned = { ownerReferences: [{ kind: 'MongoDB', name: 'db', controller: true }] };

test.for<[object, object, boolean]>([
  [{}, {}, true],
  [{}, { updateStrategy: { rollingUpdate: { partition: 0 } } }, true],
  [{}, { updateStrategy: { rollingUpdate: { partition: 1 } } }, false],
  [{}, { updateStrategy: { type: 'OnDelete' } }, false],
  [{}, { paused: true }, false],
  [owned, {}, false],
])(
  'restartsByTemplate() for a set with metadata %j and spec %j returns %s',
  ([metadata, spec, expected]) => {
    expect(restartsByTemplate({ kind: 'StatefulSet', metadata, spec } as AnySet)).toBe(expected);
  },
);

test.for([
  [10, 0, 1],
  [10, 1, 0],
  [0, 0, 0],
  [600, 0, 0],
])(
  'with minReadySeconds %i and %i available members, %i reasons for not being ready are reported',
  ([minReadySeconds, availableReplicas, expected]) => {
    const conditions = [{ type: 'Ready', status: 'True' }];
    const members = [{ pod: { metadata: {}, status: { phase: 'Running', conditions } } }];
    const status = { updatedReplicas: 1, availableReplicas };
    const controller = { kind: 'StatefulSet', metadata: {}, spec: { minReadySeconds }, status };
    const groups = [{ object: 'statefulset/db', replicas: 1, members, controller }];
    const state = { groups, owners: [], jobs: [] } as unknown as ApplicationState;
    expect(whatIsNotReady(state)).toHaveLength(expected ?? -1);
  },
);

test("an unschedulable pod is stuck, except on a user's own cluster, which may get another node", () => {
  const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }];
  const pods = [{ metadata: {}, status: { phase: 'Pending', conditions } }];
  const state = { pods } as unknown as ApplicationState;
  expect(isStuck(state)).toBe(true);
  expect(isStuck(state, { isOwnCluster: true })).toBe(false);
});

test('a set is ready without its offline member', () => {
  const controller = {
    apiVersion: 'apps.ordinal.dev/v1alpha1',
    kind: 'OrdinalSet',
    metadata: { name: 'db' },
    spec: { replicas: 2, ordinals: { offline: [1] }, template: { spec: { containers: [] } } },
    status: { updatedReplicas: 1, availableReplicas: 1 },
  };
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: 'db-0',
      ownerReferences: [{ kind: 'OrdinalSet', name: 'db', controller: true }],
    },
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
  };
  const waitsOf = (objects: object[]) =>
    whatIsNotReady({ ...checkedApplicationOf(objects as never), owners: [], jobs: [] } as never);
  expect(waitsOf([controller, pod])).toEqual([]);
  expect(waitsOf([controller])).toEqual(['ordinalset/db has 0 of 1 members ready']);
});
