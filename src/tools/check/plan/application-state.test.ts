import { expect, test } from 'vitest';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  isStuck,
  restartsByTemplate,
  whatIsNotReady,
  type ApplicationState,
} from './application-state.ts';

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
