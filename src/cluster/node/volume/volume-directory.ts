// Volumes without a disk image: plain directories, created on first use.
import { chmod, mkdir } from 'node:fs/promises';
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { isCloudDisk } from '../../../core/api/storage/cloud-disk.ts';
import { isWorldWritable } from '../../../core/api/storage/volume-disk.ts';
import { exists } from '../../../core/base/path-exists.ts';

/** What the top directory of an empty volume looks like. */
export interface EmptyVolume {
  /** It has a `lost+found`, as on a cloud disk. */
  readonly lostAndFound?: boolean;
  readonly worldWritable?: boolean;
}

export const emptyVolumeSettings = (volume: PersistentVolume): EmptyVolume => ({
  lostAndFound: isCloudDisk(volume),
  worldWritable: isWorldWritable(volume),
});

export async function provideDirectory(path: string, empty: EmptyVolume): Promise<void> {
  if (await exists(path)) return;
  await mkdir(path, { recursive: true });
  await chmod(path, empty.worldWritable ? 0o777 : 0o755);
  if (empty.lostAndFound) await mkdir(`${path}/lost+found`, { recursive: true, mode: 0o700 });
}
