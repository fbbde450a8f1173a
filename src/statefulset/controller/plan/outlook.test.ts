// Each answer of the outlook, and each rule that the tools share with the planner, against `plan`.
import { describe, expect, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import type { AnySet, AnySetSpec } from '../../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf } from '../../../core/api/ordinal/members.ts';
import {
  isMemberOf,
  ordinalOf,
  parsePodName,
  revisionOf,
} from '../../../core/api/ordinal/pod-identity.ts';
import { recordedRevisions } from '../../../core/api/ordinal/restored-revisions.ts';
import { hasUpdatedAllInReach } from '../../../core/api/ordinal/update-reach.ts';
import { REPLACE_VOLUME_ANNOTATION } from '../../../core/api/storage/lost-volume.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { healthOf } from '../../../core/workload/plan/pod-health.ts';
import { outlookOf } from './outlook.ts';
import { plan } from './plan.ts';
import type { Snapshot } from './snapshot.ts';
import {
  actionsOf,
  buildOrdinalSet,
  claimOwners,
  claimsIn,
  claimTemplate,
  createdPods,
  storedClaim,
} from './testing/rules-test-kit.ts';
import {
  buildMember,
  buildSet,
  buildSnapshot,
  NEW_REVISION,
  NOW_MS,
} from './testing/set-builder.ts';

const partition = (value: number) => ({
  updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: value } },
});
const LEADER = { leader: { selector: { matchLabels: { role: 'leader' } } } };

const oldPods = (set: AnySet) =>
  runningOrdinalsOf(set).map((ordinal) => buildMember(set, ordinal, { revision: 'web-old' }));
const asLeader = (pod: Pod): Pod => ({
  ...pod,
  metadata: { ...pod.metadata, labels: { ...pod.metadata.labels, role: 'leader' } },
});
const deletedBy = (snapshot: Snapshot) =>
  actionsOf(plan(snapshot)).flatMap((action) =>
    action.type === 'delete-pod' ? parsePodName(action.name).ordinal : [],
  );

/** Lets the planner update pods until it stops. Each new pod is ready at once. */
function rollOut(set: AnySet, start: readonly Pod[]) {
  const order: number[] = [];
  const counts: number[] = [];
  for (let pods = start; ;) {
    const snapshot = buildSnapshot(set, pods);
    const [ordinal] = deletedBy(snapshot);
    counts.push(plan(snapshot).status.updatedReplicas ?? 0);
    if (ordinal === undefined) return { order, counts };
    order.push(ordinal);
    pods = pods.map((pod) => (ordinalOf(pod) === ordinal ? buildMember(set, ordinal) : pod));
  }
}

describe.for([
  ['StatefulSet', 0],
  ['StatefulSet', 5],
  ['OrdinalSet', 0],
  ['OrdinalSet', 5],
] as const)('a %s that starts at %i', ([kind, start]) => {
  const setWith = (spec: Partial<AnySetSpec> = {}): AnySet =>
    (kind === 'OrdinalSet' ? buildOrdinalSet : buildSet)({ ordinals: { start }, ...spec } as never);

  test.for([0, 1, 2, 3])('with partition %i, the next pod is the one that is created', (value) => {
    const set = setWith(partition(value));
    const pods = runningOrdinalsOf(set).map((ordinal, index) =>
      buildMember(set, ordinal, { revision: index === 2 && value < 3 ? 'web-new' : 'web-old' }),
    );
    for (const [index, pod] of pods.entries()) {
      const [created] = createdPods(plan(buildSnapshot(set, pods.toSpliced(index, 1))));
      const { nextPod, nextRevision } = outlookOf(buildSnapshot(set, pods), ordinalOf(pod));
      expect(nextPod?.metadata).toEqual(created!.metadata);
      expect(nextRevision).toBe(index < value ? 'web-old' : 'web-new');
      expect(isMemberOf(set, created!)).toBe(true);
    }
  });

  test('the places are the order in which the pods are updated', () => {
    const set = setWith(kind === 'OrdinalSet' ? LEADER : {});
    const pods = oldPods(set).map((pod, index) => (index === 1 ? asLeader(pod) : pod));
    const { order } = rollOut(set, pods);
    const snapshot = buildSnapshot(set, pods);
    expect(order.map((ordinal) => outlookOf(snapshot, ordinal).place)).toEqual([0, 1, 2]);
    expect(order.at(-1)).toBe(kind === 'OrdinalSet' ? start + 1 : start);
  });

  test('the wait says why a member keeps its old template', () => {
    const gatesOf = (set: AnySet) =>
      runningOrdinalsOf(set).map(
        (ordinal) => outlookOf(buildSnapshot(set, oldPods(set)), ordinal).wait?.gate,
      );
    expect(gatesOf(setWith(partition(1)))).toEqual([
      'Partition',
      expect.stringMatching(/^Update/),
      undefined,
    ]);
    expect(new Set(gatesOf(setWith({ updateStrategy: { type: 'OnDelete' } })))).toEqual(
      new Set(['OnDelete']),
    );
  });

  test.for(['Delete', 'Retain'])(
    'with whenScaled: %s, PVCs have the fate that is planned',
    (whenScaled) => {
      const set = setWith({
        replicas: 2,
        volumeClaimTemplates: [claimTemplate('data')],
        persistentVolumeClaimRetentionPolicy: { whenScaled, whenDeleted: 'Retain' },
      });
      const pods = [0, 1, 2].map((index) => buildMember(set, start + index));
      const claim = claimsIn(pods.map((pod) => storedClaim(`data-${nameOf(pod)}`)));
      const snapshot = buildSnapshot(set, pods, { claim });
      const owners = claimOwners(plan(snapshot));
      const planned = pods.map((pod) =>
        owners[`data-${nameOf(pod)}`]?.includes(`Pod ${nameOf(pod)}`) ? 'deleted' : 'kept',
      );
      expect(pods.map((pod) => outlookOf(snapshot, ordinalOf(pod)).claims)).toEqual(planned);
      expect(planned.includes('deleted')).toBe(whenScaled === 'Delete');
      expect(outlookOf(snapshot, start + 2)).toMatchObject({
        nextPod: undefined,
        place: undefined,
      });
    },
  );

  test.for([
    partition(0),
    partition(2),
    { updateStrategy: { type: 'OnDelete' } },
    ...(kind === 'OrdinalSet'
      ? [{ paused: true }, { ...partition(2), ordinals: { start, removed: [start + 1] } }]
      : []),
  ])('with %j, it has updated all in reach when the planner updates no more', (spec) => {
    const set = setWith(spec);
    const { counts } = rollOut(set, oldPods(set));
    const answers = counts.map((updatedReplicas) =>
      hasUpdatedAllInReach({ ...set, status: { replicas: 3, updatedReplicas } }),
    );
    expect(answers.indexOf(true)).toBe(counts.length - 1);
  });
});

describe.for([0, 5])('an OrdinalSet that starts at %i', (start) => {
  const set = buildOrdinalSet({ ordinals: { start } });

  test('has the revisions of its pods in its record', () => {
    const pods = oldPods(set).with(2, buildMember(set, start + 2, { state: 'unready' }));
    const { rollout } = plan(buildSnapshot(set, pods)).status;
    expect(recordedRevisions(rollout!, '')).toEqual(
      new Map(pods.map((pod) => [ordinalOf(pod), revisionOf(pod)])),
    );
  });

  test.for([
    { seconds: 5, holds: true },
    { seconds: 60, holds: false },
  ])('a restart $seconds s ago holds its rollout: $holds', ({ seconds, holds }) => {
    const updated = buildMember(set, start + 2);
    const state = { running: { startedAt: formatTime(NOW_MS - seconds * 1000) } };
    const containerStatuses = [
      { name: 'c', image: '', imageID: '', ready: true, restartCount: 1, state },
    ];
    const pod = { ...updated, status: { ...updated.status, containerStatuses } };
    expect(healthOf(pod, NOW_MS)).toMatchObject({ holdsRollout: holds, crashes: holds });
    expect(deletedBy(buildSnapshot(set, oldPods(set).with(2, pod)))).toEqual(
      holds ? [] : [start + 1],
    );
  });

  test.for([
    {
      fate: 'replaced',
      annotations: { [REPLACE_VOLUME_ANNOTATION]: 'true' },
      className: 'new',
      action: 'delete-pod',
    },
    { fate: 'migrated', annotations: {}, className: 'old', action: 'migrate-claim' },
  ])('has a PVC that is $fate', ({ fate, annotations, className, action }) => {
    const spec = { ...claimTemplate('data').spec, storageClassName: 'new' };
    const moving = buildOrdinalSet({
      ordinals: { start },
      volumeClaimTemplates: [{ ...claimTemplate('data'), spec }],
      volumeMigration: 'Copy',
    } as never);
    const pods = runningOrdinalsOf(moving).map((ordinal) => buildMember(moving, ordinal));
    const claims = pods.map((pod, index) => ({
      ...storedClaim(`data-${nameOf(pod)}`, index === 2 ? { annotations } : {}),
      spec: { ...spec, storageClassName: index === 2 ? className : 'new' },
      status: { phase: 'Bound' },
    }));
    const revisions = { current: NEW_REVISION, update: NEW_REVISION, collisionCount: 0 };
    const snapshot = buildSnapshot(moving, pods, { claim: claimsIn(claims), revisions });
    expect(pods.map((pod) => outlookOf(snapshot, ordinalOf(pod)).claims)).toEqual([
      'kept',
      'kept',
      fate,
    ]);
    expect(actionsOf(plan(snapshot)).map(({ type }) => type)).toContain(action);
  });
});
