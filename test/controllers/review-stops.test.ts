// The commands that would stop a database which is outside its PVC, against a real control plane.
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { KubernetesObject } from '../../src/core/api/meta/object.ts';
import { ordinalSets, type AnySet } from '../../src/core/api/ordinal/any-set.ts';
import { groupVersion, type ResourceDefinition } from '../../src/core/api/resource-definition.ts';
import {
  configMaps,
  deployments,
  namespaces,
  pods,
  services,
  statefulSets,
} from '../../src/core/api/resources.ts';
import { systemClock as clock } from '../../src/core/base/clock.ts';
import { isLoss } from '../../src/core/base/pure/concern.ts';
import { concernText } from '../../src/core/base/pure/warning.ts';
import { restartPatch, withPatch } from '../../src/statefulset/rollout/plan/rollout-changes.ts';
import { startControlPlane, type ControlPlane } from '../../src/testing.ts';
import { reviewChange, reviewScaling } from '../../src/tools/apply/review-change.ts';
import { noteText } from '../../src/tools/explain/published.ts';
import { why } from '../../src/tools/explain/why.ts';
import { refuseLostDatabases } from '../../src/tools/move/lost-databases.ts';
import type { DataReview } from '../../src/tools/objects/review-data.ts';
import { reviewDeletion } from '../../src/tools/objects/review-deletion.ts';

const lossesOf = ({ concerns }: Pick<DataReview, 'concerns'>) =>
  concerns.filter(isLoss).map(concernText);

let plane: ControlPlane;
let count = 0;

beforeAll(async () => {
  plane = await startControlPlane();
});
afterAll(() => plane.stop());

const api = (resource: ResourceDefinition) => plane.client.resource<AnySet>(resource);
const create = (resource: ResourceDefinition, fields: object) =>
  api(resource).create({
    apiVersion: groupVersion(resource),
    kind: resource.kind,
    ...fields,
  } as never);
const RUNNING = {
  phase: 'Running',
  conditions: [{ type: 'Ready', status: 'True' }],
  containerStatuses: [
    { name: 'db', image: 'a', imageID: 'a', ready: true, restartCount: 0, state: { running: {} } },
  ],
};

/** Two PostgreSQL pods with their PVC at /data. The ConfigMap `settings` has their variables. */
async function database(resource: ResourceDefinition, variables: object = {}) {
  const namespace = `shop-${++count}`;
  const labels = { app: 'db' };
  await create(namespaces, { metadata: { name: namespace } });
  await create(configMaps, { metadata: { name: 'settings', namespace }, data: variables });
  const container = {
    name: 'db',
    image: 'postgres:17',
    envFrom: [{ configMapRef: { name: 'settings' } }],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'absent' } }];
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } };
  const isSet = resource !== deployments;
  const spec = {
    replicas: 2,
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: { containers: [container], ...(!isSet && { volumes }) },
    },
    ...(isSet && {
      podManagementPolicy: 'Parallel',
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    }),
  };
  await create(resource, { metadata: { name: 'db', namespace }, spec });
  const members = async () => (await api(pods).list({ namespace })).items;
  await expect.poll(members).toHaveLength(2);
  for (const { metadata } of await members()) {
    const name = { namespace, name: metadata.name!, subresource: 'status' };
    await api(pods).patch(name, { type: 'merge', body: { status: RUNNING } });
  }
  const read = () => api(resource).get({ namespace, name: 'db' });
  await expect.poll(read).toMatchObject({ status: { readyReplicas: 2 } });
  const cluster = { client: plane.client, connection: { server: '' }, namespace };
  return {
    cluster,
    namespace,
    live: await read(),
    members: (await members()) as KubernetesObject[],
  };
}

/** What each command that stops a pod asks about. */
async function questions({ cluster, live, members }: Awaited<ReturnType<typeof database>>) {
  const change = (wanted: AnySet) => reviewChange(cluster, { live, wanted }, { clock });
  const reviews = [
    await reviewScaling(cluster, [{ object: live, from: 2, to: 1 }], { clock }),
    await change(withPatch(live, restartPatch('now'))),
    await reviewDeletion(cluster, members.slice(0, 1), { orphans: false }),
  ];
  if (live.kind === 'OrdinalSet')
    reviews.push(await change({ ...live, spec: { ...live.spec, stopped: true } } as AnySet));
  return reviews.map((review) => lossesOf(review).join('\n'));
}

const notesOfWhy = async (namespace: string) =>
  (await why(plane.client, { clock, namespace, withOthers: true }))
    .flatMap(({ notes = [] }) => notes.map(noteText))
    .join('\n');

test.for([statefulSets, ordinalSets, deployments])(
  'each command asks before it stops a pod of a $kind whose database is outside its PVC',
  async (resource) => {
    const application = await database(resource);
    for (const question of await questions(application))
      expect(question).toMatch(/^pod db-\S+ loses its data.* in \/var\/lib\/postgresql\/data/);
    expect(await notesOfWhy(application.namespace)).toContain('/var/lib/postgresql/data');
  },
);

test('a ConfigMap that moves the files to the PVC ends all questions and warnings', async () => {
  const application = await database(ordinalSets, { PGDATA: '/data/files' });
  const { cluster, live, namespace } = application;
  expect(await questions(application)).toEqual(['', '', '', '']);
  const review = await reviewScaling(cluster, [{ object: live, from: 2, to: 3 }], { clock });
  expect([review.concerns, await notesOfWhy(namespace)]).toEqual([[], '']);
});

test('a scale-up stops no pod, and warns of unrelated replicas behind a Service', async () => {
  const { cluster, live, namespace } = await database(statefulSets);
  const spec = { selector: { app: 'db' }, ports: [{ port: 5432 }] };
  await create(services, { metadata: { name: 'db', namespace }, spec });
  const review = await reviewScaling(cluster, [{ object: live, from: 2, to: 3 }], { clock });
  expect(lossesOf(review)).toEqual([]);
  expect(review.concerns.map(concernText).join()).toMatch(/replicas-unrelated.*data-not-on-pvc/);
});

test('a move refuses such a database, unless it finds its files on the PVC', async () => {
  const { cluster, live, members } = await database(statefulSets);
  const move = (hasFiles: boolean) =>
    refuseLostDatabases(cluster as never, { set: live, pods: members, claims: [] } as never, {
      hasOwnFiles: async () => hasFiles,
    });
  await expect(move(false)).rejects.toThrow('db-0 loses its data');
  expect(await move(true)).toEqual([]);
});
