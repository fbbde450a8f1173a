// Corrects the stored paths of local volumes after the data directory was moved or copied. This
// must happen before any of them is mounted, expanded or deleted.
import { dirname } from 'node:path';
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { persistentVolumes } from '../../../core/api/resources.ts';
import { isLocallyProvisioned } from '../../../core/api/storage/volume-disk.ts';
import type { Store } from '../../storage/store.ts';
import { changeIfExists, listObjects } from './object-store.ts';

export interface RelocateVolumesOptions {
  readonly store: Store;
  /** Where the volumes of the local class are. */
  readonly volumesDirectory: string;
  /**
   * Converts a volume's disk image to a plain directory, on hosts that cannot mount the image.
   * Returns false if the volume has no image.
   */
  readonly unpackVolume?: ((path: string) => Promise<boolean>) | undefined;
}

/**
 * Updates the volumes' paths, and unpacks the disk images that cannot be mounted here. It writes to
 * the store directly, because these fields are immutable in the API.
 */
export async function relocateVolumes(options: RelocateVolumesOptions): Promise<void> {
  await bringHere(options);
  const { store, unpackVolume } = options;
  if (!unpackVolume) return;
  for (const volume of listObjects(store, persistentVolumes, '')) {
    const { path, fsType } = volume.spec?.local ?? {};
    if (path === undefined || fsType === undefined || !isLocallyProvisioned(volume)) continue;
    if (await unpackVolume(path)) await change(store, volume, (current) => onDirectory(current));
  }
}

/** The volume as a plain directory, without a disk image. */
function onDirectory(volume: PersistentVolume): PersistentVolume {
  return { ...volume, spec: { ...volume.spec, local: { path: volume.spec?.local?.path ?? '' } } };
}

async function bringHere({ store, volumesDirectory }: RelocateVolumesOptions): Promise<void> {
  const volumes = listObjects(store, persistentVolumes, '');
  const former = new Set(volumes.flatMap((volume) => placeOf(volume) ?? []));
  former.delete(volumesDirectory);
  if (former.size === 0) return;
  const decide = (volume: PersistentVolume) => volumeHere(volume, former, volumesDirectory);
  const lost = volumes.filter((volume) => decide(volume) !== undefined);
  await Promise.all(lost.map((volume) => change(store, volume, decide)));
}

async function change(
  store: Store,
  volume: PersistentVolume,
  decide: (current: PersistentVolume) => PersistentVolume | undefined,
): Promise<void> {
  const target = { resource: persistentVolumes, namespace: '', name: nameOf(volume) };
  await changeIfExists(store, target, (current) => {
    const object = decide(current as PersistentVolume);
    return object ? { action: 'put', object } : { action: 'keep' };
  });
}

/** The volumes directory in which the local provisioner created the volume. */
function placeOf(volume: PersistentVolume): string | undefined {
  const path = volume.spec?.local?.path ?? '';
  return isLocallyProvisioned(volume) && path.endsWith(`/${nameOf(volume)}`)
    ? dirname(path)
    : undefined;
}

/**
 * Returns the volume with its path moved from a former volumes directory to `directory`, or
 * undefined if the path is elsewhere. This also applies to volumes that a user created.
 */
function volumeHere(
  volume: PersistentVolume,
  former: ReadonlySet<string>,
  directory: string,
): PersistentVolume | undefined {
  const { local } = volume.spec ?? {};
  const place = [...former].find((folder) => local?.path.startsWith(`${folder}/`));
  if (!local || place === undefined) return undefined;
  const path = `${directory}${local.path.slice(place.length)}`;
  return { ...volume, spec: { ...volume.spec, local: { ...local, path } } };
}
