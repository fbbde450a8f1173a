// Volumes of the local class in a data directory that was moved or copied: the store still has the
// paths of where it was. They must be right before anybody mounts, grows or removes one.
import { dirname } from 'node:path';
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { persistentVolumes } from '../../../core/api/resources.ts';
import { isOurs } from '../../../core/api/storage/volume-disk.ts';
import { changeIfThere, listObjects } from './object-store.ts';
import type { Store } from '../../storage/store.ts';

export interface SettleVolumesOptions {
  readonly store: Store;
  /** Where the volumes of the local class are. */
  readonly volumesDirectory: string;
  /** Makes a directory of a volume's disk, where none can be mounted; false: it has none. */
  readonly unpackVolume?: ((path: string) => Promise<boolean>) | undefined;
}

/**
 * Writes the paths of here to all volumes that lie in the directory, and unpacks what can't be
 * mounted here. Neither can be changed by the API, so this goes past it.
 */
export async function settleVolumes(options: SettleVolumesOptions): Promise<void> {
  await bringHere(options);
  const { store, unpackVolume } = options;
  if (!unpackVolume) return;
  for (const volume of listObjects(store, persistentVolumes, '')) {
    const { path, fsType } = volume.spec?.local ?? {};
    if (path === undefined || fsType === undefined || !isOurs(volume)) continue;
    if (await unpackVolume(path)) await change(store, volume, (current) => onDirectory(current));
  }
}

/** From now on it is like one that was made where there are no disks. */
function onDirectory(volume: PersistentVolume): PersistentVolume {
  return { ...volume, spec: { ...volume.spec, local: { path: volume.spec?.local?.path ?? '' } } };
}

async function bringHere({ store, volumesDirectory }: SettleVolumesOptions): Promise<void> {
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
  await changeIfThere(store, target, (current) => {
    const object = decide(current as PersistentVolume);
    return object ? { action: 'put', object } : { action: 'keep' };
  });
}

/** The directory in which the volume was made: there it has its own name. */
function placeOf(volume: PersistentVolume): string | undefined {
  const path = volume.spec?.local?.path ?? '';
  return isOurs(volume) && path.endsWith(`/${nameOf(volume)}`) ? dirname(path) : undefined;
}

/** Also those that users have made for data of ours; undefined when its path is right. */
function volumeHere(
  volume: PersistentVolume,
  former: ReadonlySet<string>,
  directory: string,
): PersistentVolume | undefined {
  const { local } = volume.spec ?? {};
  const place = [...former].find((one) => local?.path.startsWith(`${one}/`));
  if (!local || place === undefined) return undefined;
  const path = `${directory}${local.path.slice(place.length)}`;
  return { ...volume, spec: { ...volume.spec, local: { ...local, path } } };
}
