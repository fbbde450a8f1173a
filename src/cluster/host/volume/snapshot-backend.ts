// Snapshots are copies of volumes in a directory beside them.
import { mkdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { hasOwnDisk } from '../../../core/api/storage/volume-disk.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { exists } from '../../../core/base/path-exists.ts';
import type { SnapshotBackend } from '../../controllers/volumesnapshot/snapshot-backend.ts';
import { removeCopy, type CopyVolumes } from '../../node/volume/volume-copies.ts';
import { provideDirectory, emptyVolumeSettings } from '../../node/volume/volume-directory.ts';
import { diskFile } from '../../node/volume/volume-disks.ts';

/** `copy` is undefined where a volume's writers cannot be frozen. */
export interface SnapshotBackendOptions {
  /** Where the volumes of the local class are. */
  readonly directory: string;
  readonly copy: CopyVolumes | undefined;
}

/** Throws OrdinalError for a handle that is no plain name. */
export function snapshotPath(directory: string, handle: string): string {
  if (/^[a-z0-9][a-z0-9.-]*$/.test(handle)) return join(directory, 'snapshots', handle);
  throw new OrdinalError('ORD_SNAPSHOT', `"${handle}" is not a valid snapshot handle`);
}

export function createSnapshotBackend({
  directory,
  copy,
}: SnapshotBackendOptions): SnapshotBackend {
  return {
    async take(sources, options) {
      if (!copy) throw new OrdinalError('ORD_SNAPSHOT', NO_SNAPSHOTS);
      await mkdir(join(directory, 'snapshots'), { recursive: true, mode: 0o700 });
      const copies = sources.map(({ volume, handle }) => ({
        from: volume.spec?.local?.path ?? '',
        to: snapshotPath(directory, handle),
      }));
      const made = await Promise.all(copies.map(({ to }) => madeAtMs(to)));
      const [first] = made;
      // If all copies exist, a server took these snapshots and was killed before it could report
      // them.
      if (first !== undefined && !made.includes(undefined))
        return { takenAtMs: first, frozenMs: 0 };
      for (const { volume } of sources) await ensureVolumeDirectory(volume);
      const takenAtMs = systemClock.now();
      return { takenAtMs, ...(await copy(copies, options?.omitUnchangedSince)) };
    },
    delete: (handle) => removeCopy(snapshotPath(directory, handle)),
  };
}

/** Creates a volume's directory, which may not exist if no pod has used the volume yet. */
export async function ensureVolumeDirectory(volume: PersistentVolume): Promise<void> {
  const path = volume.spec?.local?.path;
  if (path === undefined || hasOwnDisk(volume)) return;
  await provideDirectory(path, emptyVolumeSettings(volume));
}

const NO_SNAPSHOTS =
  'snapshots require sandboxed pods, because plain processes keep writing while their volume is copied';

async function madeAtMs(path: string): Promise<number | undefined> {
  for (const location of [diskFile(path), path]) {
    if (await exists(location)) return (await stat(location)).birthtimeMs;
  }
  return undefined;
}
