// The life cycle of snapshots on a simulated disk. test/e2e/volumes/volumes.test.ts uses a real
// one.
import { afterEach, beforeEach, expect, it } from 'vitest';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import {
  volumeSnapshotClasses,
  volumeSnapshotContents,
  volumeSnapshots,
} from '../../../core/api/snapshot/snapshot-resources.ts';
import { LOCAL_PROVISIONER } from '../../../core/api/storage/volume-disk.ts';
import { SNAPSHOT_FINALIZERS as OUR_FINALIZERS } from './plan/snapshot-facts.ts';
import {
  namespace,
  startSnapshotTestCluster,
  type SnapshotTestCluster,
} from './snapshot-world.fixture.ts';

const name = { namespace, name: 's' };
const claimName = { namespace, name: 'data' };
const V1 = 'snapshot.storage.k8s.io/v1';

let world: SnapshotTestCluster;

beforeEach(async () => {
  world = await startSnapshotTestCluster();
  await world.createVolume('pv', 'data');
  await world.createClaim('data', 'Bound', { spec: { volumeName: 'pv' } });
});

afterEach(() => world.stop());

async function createSnapshot(deletionPolicy: 'Delete' | 'Retain' = 'Delete'): Promise<void> {
  await world.client.resource(volumeSnapshotClasses).create({
    apiVersion: V1,
    kind: 'VolumeSnapshotClass',
    metadata: { name: 'c' },
    driver: LOCAL_PROVISIONER,
    deletionPolicy,
  });
  await world.client.resource(volumeSnapshots).create({
    apiVersion: V1,
    kind: 'VolumeSnapshot',
    metadata: name,
    spec: { source: { persistentVolumeClaimName: 'data' }, volumeSnapshotClassName: 'c' },
  });
  await world.converge();
}

const snapshot = () => world.api.get(volumeSnapshots, name);
const contents = () => world.api.list(volumeSnapshotContents);
const finalizers = () =>
  world.api.get(persistentVolumeClaims, claimName)?.metadata.finalizers ?? [];

it('a snapshot becomes ready when its data is copied, and the finalizer is then removed from its PVC', async () => {
  await createSnapshot();
  const [content] = contents();
  expect(snapshot()?.status).toMatchObject({
    readyToUse: true,
    restoreSize: '1Gi',
    boundVolumeSnapshotContentName: content?.metadata.name,
  });
  expect([...world.disk.taken]).toEqual([content?.status?.snapshotHandle]);
  expect(finalizers()).toEqual([]);
});

it("a snapshot that fails with a disk error is reported, keeps its PVC's finalizer, and is retried", async () => {
  world.disk.error = new Error('no space left');
  await createSnapshot();
  expect(snapshot()?.status).toMatchObject({
    readyToUse: false,
    error: { message: 'Failed to create snapshot: no space left' },
  });
  expect(finalizers()).toHaveLength(1);
  world.disk.error = undefined;
  world.clock.advance(600_000);
  await world.converge();
  expect(snapshot()?.status?.readyToUse).toBe(true);
  expect(snapshot()?.status?.error).toBeUndefined();
});

it.each([
  ['Delete', 0],
  ['Retain', 1],
] as const)(
  'with the deletion policy %s, deleting a snapshot leaves %i VolumeSnapshotContents',
  async (policy, left) => {
    await createSnapshot(policy);
    await world.client.resource(volumeSnapshots).delete(name);
    await world.converge();
    expect(snapshot()).toBeUndefined();
    expect([contents().length, world.disk.taken.size]).toEqual([left, left]);
  },
);

it('a snapshot and its content are kept while a PVC is being restored from it', async () => {
  await createSnapshot();
  const dataSource = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 's' };
  await world.createClaim('restored', 'Pending', { spec: { dataSource } });
  await world.client
    .resource(volumeSnapshotContents)
    .delete({ name: contents()[0]?.metadata.name ?? '' });
  await world.client.resource(volumeSnapshots).delete(name);
  await world.converge();
  expect([contents().length, world.disk.taken.size]).toEqual([1, 1]);
  await world.client.resource(persistentVolumeClaims).delete({ namespace, name: 'restored' });
  await world.converge();
  expect([contents().length, world.disk.taken.size]).toEqual([0, 0]);
  expect(snapshot()).toBeUndefined();
});

it('a snapshot can bind to a pre-provisioned VolumeSnapshotContent', async () => {
  const volumeSnapshotRef = { namespace, name: 's' };
  const source = { snapshotHandle: 'kept' };
  await world.client.resource(volumeSnapshotContents).create({
    apiVersion: V1,
    kind: 'VolumeSnapshotContent',
    metadata: { name: 'content' },
    spec: { driver: LOCAL_PROVISIONER, deletionPolicy: 'Retain', source, volumeSnapshotRef },
  });
  await world.client.resource(volumeSnapshots).create({
    apiVersion: V1,
    kind: 'VolumeSnapshot',
    metadata: name,
    spec: { source: { volumeSnapshotContentName: 'content' } },
  });
  await world.converge();
  expect(snapshot()?.status).toMatchObject({
    readyToUse: true,
    boundVolumeSnapshotContentName: 'content',
  });
});

it("a snapshot that belongs to another driver's controller is left alone", async () => {
  const snapshots = world.client.resource(volumeSnapshots);
  const driver = 'disk.example.com';
  await world.client.resource(volumeSnapshotClasses).create({
    apiVersion: V1,
    kind: 'VolumeSnapshotClass',
    metadata: { name: 'theirs' },
    driver,
    deletionPolicy: 'Delete',
  });
  const created = await snapshots.create({
    apiVersion: V1,
    kind: 'VolumeSnapshot',
    metadata: { ...name, finalizers: ['example.com/theirs', ...OUR_FINALIZERS] },
    spec: { source: { persistentVolumeClaimName: 'none' }, volumeSnapshotClassName: 'theirs' },
  });
  await world.converge();
  expect(snapshot()?.status?.error?.message).toBe('No snapshot yet: there is no PVC none');
  const status = { readyToUse: false, error: { message: 'failed to get PVC' } };
  await snapshots.updateStatus({ ...(snapshot() ?? created), status });
  await world.converge();
  expect(snapshot()?.status).toEqual(status);
  await snapshots.delete(name);
  await world.converge();
  expect(snapshot()?.metadata.finalizers).toEqual(['example.com/theirs', ...OUR_FINALIZERS]);
});

it('the default class is written into the spec of a snapshot without one', async () => {
  await world.client.resource(volumeSnapshotClasses).create({
    apiVersion: V1,
    kind: 'VolumeSnapshotClass',
    metadata: {
      name: 'usual',
      annotations: { 'snapshot.storage.kubernetes.io/is-default-class': 'true' },
    },
    driver: LOCAL_PROVISIONER,
    deletionPolicy: 'Delete',
  });
  await world.client.resource(volumeSnapshots).create({
    apiVersion: V1,
    kind: 'VolumeSnapshot',
    metadata: name,
    spec: { source: { persistentVolumeClaimName: 'data' } },
  });
  await world.converge();
  expect(snapshot()).toMatchObject({
    spec: { volumeSnapshotClassName: 'usual' },
    status: { readyToUse: true },
  });
});
