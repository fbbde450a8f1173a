// Which class the snapshots of a claim get, by the driver of its volume.
import { expect, it } from 'vitest';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { forbidden, notFound } from '../../../../core/api/meta/status-error.ts';
import type { VolumeSnapshotClass } from '../../../../core/api/snapshot/snapshot-resources.ts';
import type { Client } from '../../../../core/client/client.ts';
import { snapshotClasses } from './snapshot-classes.ts';

const DRIVER = 'disk.example.com';

const HAND_MADE = '';

function claimOf(driver = 'ordinal.dev/local'): PersistentVolumeClaim {
  const annotations = driver && { 'volume.kubernetes.io/storage-provisioner': driver };
  const metadata = { name: 'data', ...(annotations ? { annotations } : {}) };
  return { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata };
}

function classOf(name: string, driver: string, isDefault = false): VolumeSnapshotClass {
  const annotations = { 'snapshot.storage.kubernetes.io/is-default-class': String(isDefault) };
  const kind = { apiVersion: 'snapshot.storage.k8s.io/v1', kind: 'VolumeSnapshotClass' };
  return { ...kind, metadata: { name, annotations }, driver, deletionPolicy: 'Delete' };
}

/** Those of a cluster with these classes, for groups as well; undefined: they may not be read. */
function known(classes?: readonly VolumeSnapshotClass[]) {
  const list = async () => {
    if (!classes) throw forbidden({ group: '', resource: 'classes' }, '', 'not yours');
    return await Promise.resolve({ items: classes });
  };
  return snapshotClasses({ resource: () => ({ list }) } as unknown as Client);
}

it('local volumes use the default snapshot classes, without reading any class', async () => {
  expect(await known().ofClaim(claimOf())).toEqual({});
  expect(await known().ofGroup([claimOf(), claimOf('ordinal.dev/local')])).toEqual({});
});

it("a CSI volume uses its driver's default snapshot class, or else the first one", async () => {
  const classes = [classOf('local', 'ordinal.dev/local', true), classOf('a', DRIVER)];
  expect(await known(classes).ofClaim(claimOf(DRIVER))).toEqual({ name: 'a' });
  const more = known([...classes, classOf('b', DRIVER, true)]);
  expect(await more.ofClaim(claimOf(DRIVER))).toEqual({ name: 'b' });
  expect(await more.ofGroup([claimOf(DRIVER), claimOf(DRIVER)])).toEqual({ name: 'b' });
  expect(await known().ofClaim(claimOf(DRIVER))).toEqual({});
});

it('a driver without a snapshot class is reported, and mixed drivers get no group snapshot', async () => {
  const ours = known([classOf('local', 'ordinal.dev/local', true)]);
  expect(await ours.ofClaim(claimOf(DRIVER))).toBe(`there is no VolumeSnapshotClass for ${DRIVER}`);
  expect(await ours.ofGroup([claimOf(DRIVER), claimOf(DRIVER)])).toBeUndefined();
  expect(await ours.ofGroup([claimOf(), claimOf(DRIVER)])).toBeUndefined();
  expect(await known().ofGroup([claimOf(DRIVER)])).toBeUndefined();
});

it('a statically provisioned volume uses the snapshot class of its CSI driver, and is reported if it has none', async () => {
  const withVolume = (spec: object) => {
    const get = () => Promise.resolve({ metadata: { name: 'by-hand' }, spec });
    const list = () => Promise.resolve({ items: [classOf('a', DRIVER)] });
    const client = { resource: () => ({ get, list }) } as unknown as Client;
    return snapshotClasses(client).ofClaim(claimOf(HAND_MADE));
  };
  expect(await withVolume({ csi: { driver: DRIVER } })).toEqual({ name: 'a' });
  expect(await withVolume({ hostPath: { path: '/data' } })).toContain('no CSI driver');
});

it('an in-tree volume has no snapshots, although its PVC names a CSI driver', async () => {
  const get = () => Promise.resolve({ metadata: {}, spec: { awsElasticBlockStore: {} } });
  const list = () => Promise.resolve({ items: [classOf('a', DRIVER)] });
  const classes = snapshotClasses({ resource: () => ({ get, list }) } as unknown as Client);
  const claim = { ...claimOf(DRIVER), spec: { volumeName: 'in-tree' } };
  expect(await classes.ofClaim(claim)).toContain('no CSI driver');
});

it('a cluster without the snapshot API is named as the cause', async () => {
  const list = () => Promise.reject(notFound({ group: '', resource: 'classes' }, ''));
  const classes = snapshotClasses({ resource: () => ({ list }) } as unknown as Client);
  expect(await classes.ofClaim(claimOf(DRIVER))).toContain('does not serve the VolumeSnapshot API');
});
