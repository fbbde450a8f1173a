// The snapshots and temporary volumes of a backup, with a CSI driver that these tests play.
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import type { PersistentVolumeClaim } from '../../src/core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../src/core/api/meta/object.ts';
import { jobs } from '../../src/core/api/other-resources.ts';
import {
  persistentVolumeClaims,
  persistentVolumes,
  storageClasses,
} from '../../src/core/api/resources.ts';
import { groupSnapshotDefinitions } from '../../src/core/api/snapshot/group-snapshot-definitions.ts';
import { volumeGroupSnapshots } from '../../src/core/api/snapshot/group-snapshot-resources.ts';
import { snapshotDefinitions } from '../../src/core/api/snapshot/snapshot-definitions.ts';
import {
  volumeSnapshotContents,
  volumeSnapshots,
} from '../../src/core/api/snapshot/snapshot-resources.ts';
import { STORAGE_PROVISIONER } from '../../src/core/api/storage/volume-disk.ts';
import { monotonicMs, systemClock } from '../../src/core/base/clock.ts';
import { type Warning, warningLine } from '../../src/core/base/pure/warning.ts';
import { applyManifests } from '../../src/core/client/apply-manifests.ts';
import { operationContextOf } from '../../src/core/volume-copy/operation-context.ts';
import {
  deleteRetainedCopies,
  stopRetainingVolumes,
  volumeNamesOf,
} from '../../src/tools/backup/create/snapshots/retained-copies.ts';
import {
  takeSnapshots,
  type SnapshotPlan,
} from '../../src/tools/backup/create/snapshots/snapshots.ts';
import { claimOf, createVolume, useCluster } from './control-plane.ts';

const cluster = useCluster({ controllers: 'serviceaccount' });
beforeAll(() =>
  applyManifests(cluster.client, [...snapshotDefinitions, ...groupSnapshotDefinitions]),
);

const DRIVER = 'disks.example.com';
const JOB = 'ordinal-backup-b2c4d';

/** A member's PVC whose storage class and snapshot class retain everything. */
async function setUp() {
  const namespace = await cluster.namespace('retained');
  const metadata = { name: namespace };
  await cluster.create(storageClasses, { metadata, provisioner: DRIVER, reclaimPolicy: 'Retain' });
  const claim = await createClaim(namespace, 'data-db-0');
  const plan: SnapshotPlan = {
    groups: [{ claims: [claim], groupClass: undefined }],
    classes: new Map([[claim, { name: 'kept', retains: true }]]),
  };
  const warnings: string[] = [];
  const work = operationContextOf({
    warn: (...warning: Warning) => warnings.push(warningLine(...warning)),
  });
  return { namespace, claim, plan, warnings, work };
}

function createClaim(namespace: string, name: string) {
  const { metadata, spec } = claimOf(namespace, name, { storageClassName: namespace });
  const annotations = { [STORAGE_PROVISIONER]: DRIVER };
  return cluster.create(persistentVolumeClaims, { metadata: { ...metadata, annotations }, spec });
}

async function bind(claim: PersistentVolumeClaim, phase: string, name = `pvc-${uidOf(claim)}`) {
  const place = { namespace: namespaceOf(claim), name: nameOf(claim) };
  const claimRef = { ...place, uid: uidOf(claim) };
  await createVolume(cluster, name, { claimRef, persistentVolumeReclaimPolicy: 'Retain' });
  await cluster.client
    .resource(persistentVolumes)
    .patch({ name, subresource: 'status' }, { type: 'merge', body: { status: { phase } } });
  await cluster.client
    .resource(persistentVolumeClaims)
    .patch(place, { type: 'merge', body: { spec: { volumeName: name } } });
  return name;
}

async function createContent(volumeSnapshotRef: { namespace: string; name: string; uid?: string }) {
  const name = `${volumeSnapshotRef.namespace}.${volumeSnapshotRef.name}`;
  const source = { volumeHandle: 'disk' };
  const spec = { deletionPolicy: 'Retain', driver: DRIVER, source, volumeSnapshotRef } as const;
  await cluster.create(volumeSnapshotContents, { metadata: { name }, spec });
  return name;
}

const volumePolicy = async (name: string) =>
  (await cluster.get(persistentVolumes, { name }))?.spec?.persistentVolumeReclaimPolicy;
const contentPolicy = async (name: string) =>
  (await cluster.get(volumeSnapshotContents, { name }))?.spec.deletionPolicy;

test('a backup deletes only its own temporary copies, whatever other objects are called', async () => {
  const { namespace, claim, plan, warnings, work } = await setUp();
  const volumeOf = async (name: string, phase = 'Released', volume?: string) =>
    await bind(await createClaim(namespace, name), phase, volume);
  const running = 'ordinal-backup-x7z9q';
  const containers = [{ name: 'c', image: 'none' }];
  const template = { spec: { restartPolicy: 'Never', containers } };
  await cluster.create(jobs, { metadata: { namespace, name: running }, spec: { template } });

  const copy = await volumeOf(`${JOB}-0-0`);
  const untouched = [
    await bind(claim, 'Bound'),
    await volumeOf('ordinal-backup-mysql-0', 'Bound'),
    await volumeOf(`${running}-0-0`),
  ];
  const doubtful = [
    await volumeOf('ordinal-backup-redis-0'),
    await volumeOf(`${JOB}-0-1`, 'Released', 'written-by-hand'),
  ];
  const content = await createContent({ namespace, name: `${JOB}-0` });
  const byHand = await createContent({ namespace, name: 'ordinal-backup-mysql-20261224' });
  const otherContents = [
    await createContent({ namespace, name: 'before-upgrade' }),
    await createContent({ namespace, name: `${running}-0` }),
    await createContent({ namespace: 'elsewhere', name: `${JOB}-0` }),
  ];

  const volumes = await volumeNamesOf(cluster.client, namespace, [`${JOB}-0-0`, `${JOB}-0-1`]);
  const backup = { claims: [claim], plan, volumes, contents: [content] };
  await deleteRetainedCopies(cluster.client, backup, work);
  expect([await volumePolicy(copy), await contentPolicy(content)]).toEqual(['Delete', undefined]);
  for (const name of [...untouched, ...doubtful]) expect(await volumePolicy(name)).toBe('Retain');
  for (const name of [byHand, ...otherContents]) expect(await contentPolicy(name)).toBe('Retain');
  expect(warnings).toHaveLength(1);
  expect(warnings[0]?.match(/(?<=\/)[\w.-]+/g)?.toSorted()).toEqual(
    [...doubtful, byHand].toSorted(),
  );
});

test('a temporary volume is not retained while it is read, so that a killed backup does not leak it', async () => {
  const { namespace } = await setUp();
  const copy = await bind(await createClaim(namespace, `${JOB}-0-0`), 'Bound');
  await stopRetainingVolumes(cluster.client, ['already-gone', copy]);
  expect(await volumePolicy(copy)).toBe('Delete');
});

/** Begins a snapshot, binds it, and reports an error. */
async function failingSnapshot(message: string) {
  const { namespace, plan, warnings, work } = await setUp();
  const owner = { apiVersion: 'batch/v1', kind: 'Job', name: JOB, uid: 'job' };
  const onFailure = (_: unknown, error: unknown) => {
    throw error;
  };
  const request = { plan, owner, omitsUnchangedSince: undefined, onFailure };
  const taking = takeSnapshots(cluster.client, request, work);
  taking.catch(() => {});
  const name = { namespace, name: `${JOB}-0` };
  const uid = await vi.waitUntil(
    async () => (await cluster.get(volumeSnapshots, name))?.metadata.uid,
    { timeout: 20_000 },
  );
  const content = await createContent({ ...name, uid });
  const report = (status: object) =>
    cluster.client
      .resource(volumeSnapshots)
      .patch({ ...name, subresource: 'status' }, { type: 'merge', body: { status } });
  await report({ boundVolumeSnapshotContentName: content, readyToUse: false, error: { message } });
  return { taking, content, report, warnings };
}

/** The backup reads the status again and again, so an error soon seems to have lasted. */
function speedUpTime(factor: number): void {
  const steadyNow = () => performance.timeOrigin + performance.now();
  const startMs = performance.now();
  const spy = vi
    .spyOn(systemClock, 'steadyNow')
    .mockImplementation(() => steadyNow() + (performance.now() - startMs) * factor);
  onTestFinished(() => spy.mockRestore());
}

const BUSY = 'Failed to check and update snapshot content: rpc error: code = DeadlineExceeded';

test('an error that the driver retries is printed once, and the snapshot is waited for', async () => {
  const { taking, content, report, warnings } = await failingSnapshot(BUSY);
  speedUpTime(20);
  await expect.poll(() => warnings).toEqual([expect.stringContaining(`being retried: ${BUSY}`)]);
  await report({ readyToUse: true, error: null });
  expect(await taking).toHaveLength(1);
  expect([warnings.length, await contentPolicy(content)]).toEqual([1, 'Delete']);
});

test('a persistent snapshot error fails the backup, and its snapshot is not retained', async () => {
  const { taking, content } = await failingSnapshot(BUSY);
  speedUpTime(2000);
  const message = expect.stringContaining(BUSY) as string;
  await expect(taking).rejects.toMatchObject({ code: 'ORD_SNAPSHOT', message });
  expect(await contentPolicy(content)).toBe('Delete');
});

test('an earlier error does not shorten the wait for the upload of a snapshot that is cut', async () => {
  const { taking, report } = await failingSnapshot(BUSY);
  await report({ creationTime: '2027-01-01T00:00:00Z' });
  speedUpTime(2000);
  const startMs = monotonicMs(systemClock);
  await vi.waitUntil(() => monotonicMs(systemClock) - startMs > 3600_000, { timeout: 20_000 });
  await report({ readyToUse: true, error: null });
  expect(await taking).toHaveLength(1);
});

test('a backup fails immediately with ORD_SNAPSHOT if there is no default VolumeSnapshotClass', async () => {
  const { taking, warnings } = await failingSnapshot('cannot find default snapshot class');
  speedUpTime(20);
  await expect(taking).rejects.toMatchObject({ code: 'ORD_SNAPSHOT' });
  expect(warnings).toEqual([]);
});

test('the hook after a group snapshot runs when the group is cut, before its upload', async () => {
  const { namespace, claim, work } = await setUp();
  const group = { selector: { matchLabels: { app: 'db' } }, claims: [claim], groupClass: {} };
  const name = { namespace, name: `${JOB}-0` };
  const report = (status: object) =>
    cluster.client
      .resource(volumeGroupSnapshots)
      .patch({ ...name, subresource: 'status' }, { type: 'merge', body: { status } });
  const [onCut, onFailure] = [vi.fn(async () => {}), vi.fn()];
  const owner = { apiVersion: 'batch/v1', kind: 'Job', name: JOB, uid: 'job' };
  const plan = { groups: [group], classes: new Map() };
  const request = { plan, owner, omitsUnchangedSince: undefined, onFailure, onCut };
  const taking = takeSnapshots(cluster.client, request, work);
  await vi.waitUntil(() => cluster.get(volumeGroupSnapshots, name), { timeout: 20_000 });
  expect(onCut).not.toHaveBeenCalled();
  await report({ creationTime: '2027-01-01T00:00:00Z', readyToUse: false });
  await vi.waitUntil(() => onCut.mock.calls.length > 0, { timeout: 20_000 });
  await report({ readyToUse: true });
  // A later snapshot of a PVC that the group lacks would be from after the hook.
  expect(await taking).toEqual([]);
  expect(onFailure.mock.calls).toMatchObject([[[claim], { code: 'ORD_SNAPSHOT' }]]);
});
