// Group snapshots are taken at one point in time and share a lifecycle.
import { afterEach, beforeEach, expect, it } from 'vitest';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import {
  volumeGroupSnapshotClasses,
  volumeGroupSnapshotContents,
  volumeGroupSnapshots,
  type VolumeGroupSnapshot,
} from '../../../core/api/snapshot/group-snapshot-resources.ts';
import {
  volumeSnapshotContents,
  volumeSnapshots,
} from '../../../core/api/snapshot/snapshot-resources.ts';
import { LOCAL_PROVISIONER } from '../../../core/api/storage/volume-disk.ts';
import {
  namespace,
  startSnapshotTestCluster,
  type SnapshotTestCluster,
} from './snapshot-world.fixture.ts';

const name = { namespace, name: 'all' };
const V1 = 'groupsnapshot.storage.k8s.io/v1';
const labels = { app: 'web' };

let world: SnapshotTestCluster;

beforeEach(async () => {
  world = await startSnapshotTestCluster();
  for (const number of [0, 1]) {
    await world.createVolume(`pv-${number}`, `data-${number}`);
    await world.createClaim(`data-${number}`, 'Bound', {
      metadata: { namespace, name: `data-${number}`, labels },
      spec: { volumeName: `pv-${number}` },
    });
  }
  await world.createVolume('pv-other', 'other');
  await world.createClaim('other', 'Bound', { spec: { volumeName: 'pv-other' } });
});

afterEach(() => world.stop());

async function createGroup(
  deletionPolicy: 'Delete' | 'Retain' = 'Delete',
  source: VolumeGroupSnapshot['spec']['source'] = { selector: { matchLabels: labels } },
): Promise<void> {
  await world.client.resource(volumeGroupSnapshotClasses).create({
    apiVersion: V1,
    kind: 'VolumeGroupSnapshotClass',
    metadata: { name: deletionPolicy.toLowerCase() },
    driver: LOCAL_PROVISIONER,
    deletionPolicy,
  });
  await world.client.resource(volumeGroupSnapshots).create({
    apiVersion: V1,
    kind: 'VolumeGroupSnapshot',
    metadata: name,
    spec: { source, volumeGroupSnapshotClassName: deletionPolicy.toLowerCase() },
  });
  await world.converge();
}

const group = () => world.api.get(volumeGroupSnapshots, name);
const members = () => world.api.list(volumeSnapshots);
const isHeld = (claim: KubernetesObject) => (claim.metadata.finalizers ?? []).length > 0;
const counts = () => [
  members().length,
  world.api.list(volumeSnapshotContents).length,
  world.api.list(volumeGroupSnapshotContents).length,
  world.disk.taken.size,
];

it('a group snapshot captures all selected PVCs at the same moment, and creates a ready VolumeSnapshot for each', async () => {
  await createGroup();
  expect(group()?.status).toMatchObject({ readyToUse: true });
  expect(world.disk.moments).toEqual([2]);
  const claims = members().map(({ spec }) => spec.source.persistentVolumeClaimName);
  expect(new Set(claims)).toEqual(new Set(['data-0', 'data-1']));
  for (const { status } of members()) {
    expect(status).toMatchObject({
      readyToUse: true,
      restoreSize: '1Gi',
      volumeGroupSnapshotName: 'all',
    });
  }
  expect(world.api.list(persistentVolumeClaims).filter(isHeld)).toEqual([]);
});

it('a snapshot of a group is deleted only together with the group', async () => {
  await createGroup();
  const [member] = members();
  await world.client.resource(volumeSnapshots).delete({ namespace, name: nameOf(member ?? {}) });
  await world.converge();
  expect(counts()).toEqual([2, 2, 1, 2]);
  await world.client.resource(volumeGroupSnapshots).delete(name);
  await world.converge();
  expect(group()).toBeUndefined();
  expect(counts()).toEqual([0, 0, 0, 0]);
});

it('the policy Retain keeps the snapshot data, and a new group snapshot can bind to it', async () => {
  await createGroup('Retain');
  await world.client.resource(volumeGroupSnapshots).delete(name);
  await world.converge();
  expect(counts()).toEqual([0, 2, 1, 2]);
  await world.client.resource(volumeGroupSnapshotContents).create({
    apiVersion: V1,
    kind: 'VolumeGroupSnapshotContent',
    metadata: { name: 'kept' },
    spec: {
      driver: LOCAL_PROVISIONER,
      deletionPolicy: 'Delete',
      source: {
        groupSnapshotHandles: {
          volumeGroupSnapshotHandle: 'kept',
          volumeSnapshotHandles: [...world.disk.taken],
        },
      },
      volumeGroupSnapshotRef: name,
    },
  });
  await createGroup('Delete', { volumeGroupSnapshotContentName: 'kept' });
  expect(group()?.status).toMatchObject({ readyToUse: true });
  expect(members()).toHaveLength(2);
});

it('an unbound or missing PVC is reported, and no snapshot is taken', async () => {
  await world.createClaim('late', 'Pending', {
    metadata: { namespace, name: 'late', labels: { app: 'late' } },
  });
  await createGroup('Delete', { selector: { matchLabels: { app: 'late' } } });
  expect(group()?.status?.error?.message).toContain('late is not yet bound');
  expect(world.disk.moments).toEqual([]);
});

it('a group snapshot that fails with a disk error is reported and retried', async () => {
  world.disk.error = new Error('no space left');
  await createGroup();
  expect(group()?.status?.error?.message).toContain('no space left');
  expect(world.api.list(persistentVolumeClaims).filter(isHeld)).toHaveLength(2);
  const body = { metadata: { labels: { app: 'other' } } };
  const claims = world.client.resource(persistentVolumeClaims);
  await claims.patch({ namespace, name: 'data-0' }, { type: 'merge', body });
  world.disk.error = undefined;
  world.clock.advance(600_000);
  await world.converge();
  expect(group()?.status?.readyToUse).toBe(true);
  expect(group()?.status?.error).toBeUndefined();
  expect(world.api.list(persistentVolumeClaims).filter(isHeld)).toEqual([]);
});
