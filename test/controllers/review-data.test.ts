// Compares what `delete` and `scale` announce with what the cluster's controllers then do.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { nameOf, namespacedName } from '../../src/core/api/meta/object.ts';
import { statusError } from '../../src/core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../src/core/api/resource-definition.ts';
import {
  configMaps,
  namespaces,
  persistentVolumeClaims,
  pods,
  statefulSets,
} from '../../src/core/api/resources.ts';
import { systemClock } from '../../src/core/base/clock.ts';
import { isLoss } from '../../src/core/base/pure/concern.ts';
import { concernText } from '../../src/core/base/pure/warning.ts';
import { createClient } from '../../src/core/client/create-client.ts';
import { scaleObject } from '../../src/core/client/scale-object.ts';
import { restartPatch, withPatch } from '../../src/statefulset/rollout/plan/rollout-changes.ts';
import { startControlPlane, type ControlPlane } from '../../src/testing.ts';
import { reviewChange, reviewScaling } from '../../src/tools/apply/review-change.ts';
import {
  fatesAfterDeletion,
  remoteClaimsKeptBy,
} from '../../src/tools/objects/plan/claim-fates.ts';
import { reviewData, type DataReview } from '../../src/tools/objects/review-data.ts';

const lossesOf = ({ concerns }: Pick<DataReview, 'concerns'>) =>
  concerns.filter(isLoss).map(concernText);

let plane: ControlPlane;
let count = 0;

beforeAll(async () => {
  plane = await startControlPlane();
});
afterAll(() => plane.stop());

const api = (resource: ResourceDefinition) => plane.client.resource(resource);
const names = async (resource: ResourceDefinition, namespace: string) =>
  (await api(resource).list({ namespace })).items.map(nameOf);

/** The ConfigMap `owner` owns the set `db`, whose members begin at the ordinal 5. */
async function application(policy: object) {
  const namespace = `shop-${++count}`;
  const create = (resource: ResourceDefinition, fields: object) =>
    api(resource).create(fields as never);
  await create(namespaces, { metadata: { name: namespace } });
  const owner = await create(configMaps, { metadata: { name: 'owner', namespace } });
  const ownerReferences = [
    { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: owner.metadata.uid },
  ];
  const labels = { app: 'db' };
  const claim = {
    volumeName: 'disk',
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Mi' } },
  };
  const set = await create(statefulSets, {
    metadata: { name: 'db', namespace, ownerReferences },
    spec: {
      replicas: 2,
      ordinals: { start: 5 },
      podManagementPolicy: 'Parallel',
      persistentVolumeClaimRetentionPolicy: policy,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'none' }] } },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    },
  });
  // The controller writes the status after it has given the PVCs their owners.
  await expect
    .poll(() => api(statefulSets).get(namespacedName(set)))
    .toMatchObject({ status: { replicas: 2 } });
  return { namespace, owner, set };
}

const BOTH = ['data-db-5', 'data-db-6'];
const DELETES = { whenDeleted: 'Delete' };

async function expectOutcome(
  namespace: string,
  review: DataReview,
  wanted: { lost: string[]; kept: string[] },
) {
  expect({
    lost: lossesOf(review).map((text) => text.split(' ')[1]),
    kept: review.kept.map(nameOf),
  }).toEqual(wanted);
  await expect
    .poll(() => names(persistentVolumeClaims, namespace))
    .toEqual(BOTH.filter((name) => !wanted.lost.includes(name)));
}

test.each([
  { what: 'a set that retains its PVCs', of: statefulSets, name: 'db', kept: BOTH },
  {
    what: 'a set with whenDeleted: Delete',
    of: statefulSets,
    name: 'db',
    policy: DELETES,
    lost: BOTH,
  },
  {
    what: 'such a set without its dependents',
    of: statefulSets,
    name: 'db',
    policy: DELETES,
    orphans: true,
    kept: BOTH,
  },
  { what: 'the owner of such a set', of: configMaps, name: 'owner', policy: DELETES, lost: BOTH },
  { what: 'a pod of such a set', of: pods, name: 'db-6', policy: DELETES },
  { what: 'the owner of a set that retains its PVCs', of: configMaps, name: 'owner', kept: BOTH },
  { what: 'a namespace, even with --cascade=orphan', of: namespaces, orphans: true, lost: BOTH },
])('the review names the PVCs that are lost or kept by deleting $what', async (row) => {
  const { of, policy = {}, orphans = false, lost = [], kept = [] } = row;
  const { namespace } = await application(policy);
  const target = await api(of).get({ namespace, name: row.name ?? namespace });
  const review = await reviewData(plane.client, [target], (known) =>
    fatesAfterDeletion([target], known, { orphans }),
  );
  await api(of).delete(namespacedName(target), {
    propagationPolicy: orphans ? 'Orphan' : 'Background',
  });
  if (of !== pods) await expect.poll(() => names(statefulSets, namespace)).toEqual([]);
  await expectOutcome(namespace, review, { lost, kept });
});

test.each([
  ['Delete', { lost: ['data-db-6'], kept: [] }],
  ['Retain', { lost: [], kept: ['data-db-6'] }],
])(
  'the review names the PVC of the member that a scale-down with whenScaled: %s removes',
  async (whenScaled, wanted) => {
    const { namespace, set } = await application({ whenScaled });
    const review = await reviewScaling(
      { client: plane.client, namespace } as never,
      [{ object: set, from: 2, to: 1 }],
      { clock: systemClock },
    );
    await scaleObject(api(statefulSets), namespacedName(set), 1);
    await expect.poll(() => names(pods, namespace)).toEqual(['db-5']);
    await expectOutcome(namespace, review, wanted);
  },
);

test('deleting the pod that keeps a deleted PVC is a risk', async () => {
  const { namespace } = await application({});
  const binding = {
    apiVersion: 'v1',
    kind: 'Binding',
    metadata: { name: 'db-5' },
    target: { name: 'node' },
  };
  await api(pods).createSubresource({ namespace, name: 'db-5', subresource: 'binding' }, binding);
  await api(persistentVolumeClaims).delete({ namespace, name: 'data-db-5' });
  const pod = await api(pods).get({ namespace, name: 'db-5' });
  const review = await reviewData(plane.client, [pod], (known) =>
    fatesAfterDeletion([pod], known, { orphans: false }),
  );
  expect(lossesOf(review)).toEqual([
    expect.stringMatching(/data-db-5 .* disappears when its pod stops/),
  ]);
});

test.each([
  ['InternalError', 'owner', 1],
  ['Forbidden', 'set', 1],
  ['Forbidden', 'owner', 0],
] as const)(
  'if reading the PVCs fails with %s, deleting the %s has %i risks',
  async (reason, target, length) => {
    const objects = await application({});
    const failing = createClient({
      ...plane.client.transport,
      request: () => Promise.reject(statusError(reason, 'no')),
    });
    expect((await reviewData(failing, [objects[target]], () => [])).concerns).toHaveLength(length);
  },
);

test.each([
  ['Forbidden', { risks: 0, warnings: 1 }],
  ['BadRequest', { risks: 1, warnings: 0 }],
] as const)('if reading fails with %s, the review of a rollout has %j', async (reason, wanted) => {
  const { set, namespace } = await application({});
  const request = () => Promise.reject(statusError(reason, 'no'));
  const client = createClient({ ...plane.client.transport, request });
  const change = { live: set, wanted: withPatch(set, restartPatch('now')) };
  const review = await reviewChange({ client, namespace } as never, change, { clock: systemClock });
  const unchecked = review.concerns.filter(({ rule }) => rule === 'unchecked');
  const risks = unchecked.filter(isLoss).length;
  expect({ risks, warnings: unchecked.length - risks }).toEqual(wanted);
});

const DIVISION = {
  home: 'a',
  clusters: [
    { context: 'a', ordinals: '' },
    { context: 'b', ordinals: '5-6' },
    { context: 'c', ordinals: '' },
  ],
};

/** A set whose members run in the cluster b, as the cluster `cluster` stores it. */
async function dividedSet(policy: object, cluster = 'a') {
  const { namespace, set } = await application({});
  const spec = { ...(set as { spec?: object }).spec, persistentVolumeClaimRetentionPolicy: policy };
  const metadata = { name: 'wide', namespace, uid: 'wide' };
  return { ...set, metadata, spec, status: { cluster, division: DIVISION } };
}

const placesOf = ({ kept }: DataReview) => kept.map((claim) => `${claim.context}/${nameOf(claim)}`);

test('a deletion in the home names the PVCs in other clusters that it deletes or keeps', async () => {
  const review = async (policy: object, orphans = false, cluster = 'a') => {
    const targets = [await dividedSet(policy, cluster)];
    return reviewData(plane.client, targets, (known) =>
      fatesAfterDeletion(targets, known, { orphans }),
    );
  };
  expect(lossesOf(await review(DELETES))).toEqual([
    expect.stringMatching(/^PVC data-wide-5 in shop-\d+ of cluster b is deleted with /),
    expect.stringMatching(/^PVC data-wide-6 /),
    expect.stringMatching(/^any PVC that the set has left .* of cluster c is deleted/),
  ]);
  for (const safe of [await review({}), await review(DELETES, true)])
    expect([safe.concerns, placesOf(safe)]).toEqual([[], ['b/data-wide-5', 'b/data-wide-6']]);
  expect(await review(DELETES, false, 'c')).toEqual({ concerns: [], kept: [] });
});

test('a scale-down in the home names the PVCs that it keeps in other clusters', async () => {
  const keptWith = async (whenScaled: string) => {
    const change = { object: await dividedSet({ whenScaled }), from: 2, to: 1 };
    return placesOf({ concerns: [], kept: remoteClaimsKeptBy(change) });
  };
  expect([await keptWith('Retain'), await keptWith('Delete')]).toEqual([['b/data-wide-6'], []]);
});
