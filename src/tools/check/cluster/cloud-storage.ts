// Makes the volumes of a throw-away cluster behave like cloud disks, whatever class they name.
import type { StorageClass } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { csiDrivers } from '../../../core/api/other-resources.ts';
import { persistentVolumeClaims, storageClasses } from '../../../core/api/resources.ts';
import { NO_PROVISIONER } from '../../../core/api/storage/has-driver.ts';
import { LOCAL_PROVISIONER, WORLD_WRITABLE } from '../../../core/api/storage/volume-disk.ts';
import type { Client } from '../../../core/client/client.ts';

const IS_DEFAULT = 'storageclass.kubernetes.io/is-default-class';
const DEFAULT_CLASS = 'standard';

/**
 * Creates a default StorageClass that behaves like a cloud disk. It is called `standard`, as on GKE
 * and kind, because many manifests use that name.
 */
export async function useCloudDisks(client: Client): Promise<void> {
  const api = client.resource(storageClasses);
  for (const existing of (await api.list()).items) {
    const name = nameOf(existing);
    const body = { metadata: { annotations: { [IS_DEFAULT]: null, [WORLD_WRITABLE]: null } } };
    if (name === DEFAULT_CLASS) await api.delete({ name });
    else await api.patch({ name }, { type: 'merge', body });
  }
  await api.create(cloudClass({ name: DEFAULT_CLASS, annotations: { [IS_DEFAULT]: 'true' } }));
}

/** Creates the classes that PVCs wait for, and replaces those whose driver is not installed. */
export async function provideStorageClasses(client: Client): Promise<void> {
  const api = client.resource(storageClasses);
  const { items: claims } = await client.resource(persistentVolumeClaims).list();
  const pending = claims.filter(({ status }) => status?.phase === 'Pending');
  if (pending.length === 0) return;
  const { items: classes } = await api.list();
  const drivers = (await client.resource(csiDrivers).list()).items.map(nameOf);
  for (const name of new Set(pending.map(({ spec }) => spec?.storageClassName))) {
    if (!name) continue;
    const own = classes.find((storageClass) => nameOf(storageClass) === name);
    if (own && [LOCAL_PROVISIONER, NO_PROVISIONER, ...drivers].includes(own.provisioner)) continue;
    if (own) await api.delete({ name });
    const { labels, annotations } = own?.metadata ?? {};
    const allowVolumeExpansion = own ? (own.allowVolumeExpansion ?? false) : true;
    // A class for ReadWriteMany stands for a file server, and not for a disk.
    const isShared = pending.some(
      ({ spec }) => spec?.storageClassName === name && spec.accessModes?.includes('ReadWriteMany'),
    );
    const wanted = { ...cloudClass({ name, labels, annotations }), allowVolumeExpansion };
    await api.create(isShared ? { ...wanted, parameters: {} } : wanted);
  }
}

function cloudClass(metadata: StorageClass['metadata']): StorageClass {
  return {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata,
    provisioner: LOCAL_PROVISIONER,
    parameters: { type: 'cloud' },
    volumeBindingMode: 'WaitForFirstConsumer',
    allowVolumeExpansion: true,
  };
}
