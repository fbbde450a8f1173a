// A copied or moved data directory uses the volumes inside it.
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { persistentVolumes } from '../../../core/api/resources.ts';
import { createMemoryStore } from '../../storage/memory-store.ts';
import type { Store } from '../../storage/store.ts';
import { createObject, listObjects } from './object-store.ts';
import { relocateVolumes } from './relocate-volumes.ts';

let store: Store;
beforeEach(async () => {
  store = createMemoryStore({});
  await store.start();
});
afterEach(() => store.stop());

/** As all releases stored it. */
function volume(name: string, path: string, isOurs = true): PersistentVolume {
  const annotations = { 'pv.kubernetes.io/provisioned-by': 'ordinal.dev/local' };
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, ...(isOurs ? { annotations } : {}) },
    spec: { capacity: { storage: '1Gi' }, local: { path, fsType: 'ext4' } },
  };
}

async function settled(...volumes: PersistentVolume[]) {
  for (const object of volumes) {
    const target = { resource: persistentVolumes, namespace: '', name: nameOf(object) };
    await createObject(store, target, { object, dryRun: false });
  }
  await relocateVolumes({ store, volumesDirectory: '/new/volumes' });
  const found = listObjects(store, persistentVolumes, '');
  return Object.fromEntries(found.map((one) => [nameOf(one), one.spec?.local]));
}

test('volume paths are rewritten after the data directory has moved', async () => {
  expect(
    await settled(
      volume('pvc-1', '/old/volumes/pvc-1'),
      volume('kept', '/old/volumes/pvc-2', false),
      volume('disk', '/mnt/disk', false),
    ),
  ).toEqual({
    'pvc-1': { path: '/new/volumes/pvc-1', fsType: 'ext4' },
    kept: { path: '/new/volumes/pvc-2', fsType: 'ext4' },
    disk: { path: '/mnt/disk', fsType: 'ext4' },
  });
});

test('no volume is written if the data directory has not moved', async () => {
  await settled(volume('pvc-1', '/new/volumes/pvc-1'));
  const { revision } = store;
  await settled(volume('disk', '/mnt/disk', false));
  expect(store.revision).toBe(revision + 1);
});

test('on a machine that cannot mount disks, a PersistentVolume keeps its fsType until it is unpacked to a directory', async () => {
  await settled(volume('pvc-1', '/new/volumes/pvc-1'), volume('pvc-2', '/new/volumes/pvc-2'));
  const unpackVolume = async (path: string) => path.endsWith('pvc-1');
  await relocateVolumes({ store, volumesDirectory: '/new/volumes', unpackVolume });
  expect(listObjects(store, persistentVolumes, '').map(({ spec }) => spec?.local)).toEqual([
    { path: '/new/volumes/pvc-1' },
    { path: '/new/volumes/pvc-2', fsType: 'ext4' },
  ]);
});
