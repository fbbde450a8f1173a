// Valid and invalid data sources of a PVC.
import { expect, test } from 'vitest';
import type {
  PersistentVolumeClaim,
  PersistentVolumeClaimSpec,
} from '../../../core/api/generated/types.ts';
import type {
  VolumeSnapshot,
  VolumeSnapshotContent,
} from '../../../core/api/snapshot/snapshot-resources.ts';
import { LOCAL_PROVISIONER, PROVISIONED_BY } from '../../../core/api/storage/volume-disk.ts';
import { resolveDataSource } from './volume-origin.ts';

const MODE_CHANGE = 'snapshot.storage.kubernetes.io/allow-volume-mode-change';
const namespace = 'shop';

const claim = (name: string, spec: PersistentVolumeClaimSpec): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace, name },
  spec: { resources: { requests: { storage: '1Gi' } }, ...spec },
  status: { phase: 'Bound' },
});

const snapshot: VolumeSnapshot = {
  apiVersion: 'snapshot.storage.k8s.io/v1',
  kind: 'VolumeSnapshot',
  metadata: { namespace, name: 's', uid: 'u' },
  spec: { source: { persistentVolumeClaimName: 'old' } },
  status: { readyToUse: true, boundVolumeSnapshotContentName: 'c' },
};

const contentOf = (
  sourceVolumeMode: string,
  annotations: Record<string, string>,
): VolumeSnapshotContent => ({
  apiVersion: 'snapshot.storage.k8s.io/v1',
  kind: 'VolumeSnapshotContent',
  metadata: { name: 'c', annotations },
  spec: {
    deletionPolicy: 'Delete',
    driver: LOCAL_PROVISIONER,
    source: { volumeHandle: 'pv' },
    sourceVolumeMode,
    volumeSnapshotRef: { namespace, name: 's', uid: 'u' },
  },
  status: { snapshotHandle: 'h', restoreSize: 2 ** 20 },
});

const storeWith = (mode: string, annotations: Record<string, string> = {}) => ({
  liveSnapshot: () => Promise.resolve(snapshot),
  liveSnapshotContent: () => Promise.resolve(contentOf(mode, annotations)),
  liveClaim: () => Promise.resolve(claim('old', { volumeMode: mode, volumeName: 'pv' })),
  liveVolume: () =>
    Promise.resolve({
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: 'pv', annotations: { [PROVISIONED_BY]: LOCAL_PROVISIONER } },
    }),
});

const fromSnapshot = { kind: 'VolumeSnapshot', name: 's' };
const fromClaim = { kind: 'PersistentVolumeClaim', name: 'old' };

test('a PVC can be restored or cloned from a source with the same volume mode', async () => {
  for (const volumeMode of ['Filesystem', 'Block']) {
    const store = storeWith(volumeMode);
    const restored = claim('new', { volumeMode, dataSource: fromSnapshot });
    expect(await resolveDataSource(restored, store)).toEqual({ snapshotHandle: 'h' });
    const cloned = claim('new', { volumeMode, dataSource: fromClaim });
    expect(await resolveDataSource(cloned, store)).toMatchObject({
      volume: { metadata: { name: 'pv' } },
    });
  }
});

test('restoring a snapshot into another volume mode needs the allow-volume-mode-change annotation', async () => {
  const restored = claim('new', { volumeMode: 'Block', dataSource: fromSnapshot });
  await expect(resolveDataSource(restored, storeWith('Filesystem'))).rejects.toThrow(
    `does not have permission to do so. ${MODE_CHANGE} annotation is not present`,
  );
  const allowed = storeWith('Filesystem', { [MODE_CHANGE]: 'true' });
  expect(await resolveDataSource(restored, allowed)).toEqual({ snapshotHandle: 'h' });
  const cloned = claim('new', { volumeMode: 'Block', dataSource: fromClaim });
  await expect(resolveDataSource(cloned, allowed)).rejects.toThrow(
    'must have the same volume mode',
  );
});

test('an incomplete backup snapshot can be restored only into a PVC with its omit-files-unchanged-since annotation', async () => {
  const annotations = { 'ordinal.dev/omit-files-unchanged-since': '1700000000' };
  const incomplete = { ...snapshot, metadata: { ...snapshot.metadata, annotations } };
  const store = { ...storeWith('Filesystem'), liveSnapshot: () => Promise.resolve(incomplete) };
  const restored = claim('new', { dataSource: fromSnapshot });
  await expect(resolveDataSource(restored, store)).rejects.toThrow('is an incomplete copy');
  const ofBackup = { ...restored, metadata: { ...restored.metadata, annotations } };
  expect(await resolveDataSource(ofBackup, store)).toEqual({ snapshotHandle: 'h' });
});
