import { expect, test } from 'vitest';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { pausePatch } from './rollout-changes.ts';
import { rolloutState } from './rollout-state.ts';

const DONE = {
  observedGeneration: 2,
  replicas: 3,
  updatedReplicas: 3,
  availableReplicas: 3,
  currentRevision: 'b',
  updateRevision: 'b',
};
const HALF = { updatedReplicas: 1, currentRevision: 'a' };

function setOf(kind: string, spec: object, status: object): AnySet {
  const set = { kind, metadata: { name: 'db', generation: 2 }, spec: { replicas: 3, ...spec } };
  return { ...set, status: { ...DONE, ...status } } as AnySet;
}

const partition = (value: number) => ({ updateStrategy: { rollingUpdate: { partition: value } } });
const onDelete = { updateStrategy: { type: 'OnDelete' } };
const progress = (reason: string, more: object = {}) => ({
  conditions: [{ type: 'Progressing', status: 'True', reason, ...more }],
});

test.each([
  ['is done', {}, {}, 'Complete'],
  ['has a spec that was not observed', {}, { observedGeneration: 1 }, 'Running'],
  ['has an unavailable pod', {}, { availableReplicas: 2 }, 'Running'],
  ['has a surplus pod', {}, { replicas: 4 }, 'Running'],
  ['is half updated', {}, HALF, 'Running'],
  ['has reached its partition', partition(2), HALF, 'Complete'],
  ['has not reached its partition', partition(1), HALF, 'Running'],
  [
    'has reached its partition above a start',
    { ...partition(2), ordinals: { start: 5 } },
    HALF,
    'Complete',
  ],
  ['has been recreated', {}, progress('RecreateComplete', { status: 'False' }), 'Complete'],
  ['lacks a feature gate', {}, progress('FeatureGateDisabled', { status: 'False' }), 'Failed'],
  ['waits for deletions', onDelete, HALF, 'Running'],
  ['had all pods deleted', onDelete, { currentRevision: 'a' }, 'Complete'],
])(
  'rolloutState() returns the expected phase for a StatefulSet that %s',
  (_, spec, status, phase) => {
    expect(rolloutState(setOf('StatefulSet', spec, status)).phase).toBe(phase);
  },
);

test.each([
  ['is done', {}, progress('Complete'), 'Complete'],
  ['has never had to recreate its pods', { updateStrategy: { type: 'Recreate' } }, {}, 'Complete'],
  ['has reported no progress yet', {}, {}, 'Running'],
  ['lost a pod afterwards', {}, { ...progress('Complete'), availableReplicas: 2 }, 'Running'],
  ['has reached its partition', partition(2), { ...HALF, ...progress('Held') }, 'Complete'],
  ['is paused', { paused: true }, { ...HALF, ...progress('Held') }, 'Running'],
  ['is held by its quorum', {}, { ...HALF, ...progress('Held', { message: 'x' }) }, 'Running'],
  [
    'has a sync that fails, and is retried',
    {},
    {
      conditions: [
        { type: 'Progressing', status: 'False', reason: 'SyncFailed' },
        { type: 'Stalled', status: 'False' },
      ],
    },
    'Running',
  ],
  [
    'was rolled back',
    {},
    { conditions: [{ type: 'Stalled', status: 'True', reason: 'UpdateUndone' }] },
    'Failed',
  ],
  [
    'has a member offline',
    { ordinals: { offline: [1] } },
    { ...progress('Complete'), replicas: 2, updatedReplicas: 2, availableReplicas: 2 },
    'Complete',
  ],
])(
  'rolloutState() returns the expected phase for an OrdinalSet that %s',
  (_, spec, status, phase) => {
    expect(rolloutState(setOf('OrdinalSet', spec, status)).phase).toBe(phase);
  },
);

test.each([
  ['before an update, above all pods', {}, 3],
  ['during an update, below the updated pods', HALF, 2],
])('pausing a StatefulSet sets its partition: %s', (_, status, value) => {
  expect(pausePatch(setOf('StatefulSet', {}, status)).body).toMatchObject({
    spec: partition(value),
  });
});

test('a surge member is not counted among the updated pods', () => {
  const set = setOf('OrdinalSet', {}, { replicas: 4, updatedReplicas: 4, ...progress('Updating') });
  expect(rolloutState(set).message).toMatch(/^3 of 3 pods updated/);
});
