// Chooses how volumes are stored and copied on this host, for the nodes and the controllers.
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import type { EmbeddedOptions } from '../../embedded/embedded-options.ts';
import { commandRunner, missingTools } from '../../node/runtime/command-runner.ts';
import { ownCapabilities } from '../../node/runtime/sandbox/capabilities.ts';
import { VOLUME_SIZES_NOT_ENFORCED_NOTE } from '../../node/runtime/sandbox/probe-sandbox.ts';
import { unpackDisk } from '../../node/volume/unpack-disk.ts';
import { volumeCopier } from '../../node/volume/volume-copies.ts';
import { createVolumeDisks, type VolumeDisks } from '../../node/volume/volume-disks.ts';
import type { ServeOptions } from '../lifecycle/serve-options.ts';
import { createSnapshotBackend } from './snapshot-backend.ts';
import { createVolumeBackend } from './volume-backend.ts';

/**
 * The directory for the helper program of volume disks. It is on a tmpfs in the cluster's own mount
 * namespace.
 */
const PROGRAM_DIRECTORY = '/run/ordinal/disks';

/** `directory` is where the volumes of the local class are. */
export function volumeStorage(
  { runtime, nodes }: ServeOptions,
  {
    directory,
    controllers,
    logger,
  }: { directory: string; controllers: ReadonlySet<string>; logger: Logger },
) {
  const disks = nodes > 0 ? volumeDisks(runtime) : undefined;
  const copy = runtime.name === 'sandbox' ? volumeCopier(commandRunner()) : undefined;
  const sizeNote = nodes > 0 ? VOLUME_SIZES_NOT_ENFORCED_NOTE : undefined;
  const hasSnapshots = nodes > 0 && controllers.has('volumesnapshot');
  return {
    volumeDisks: disks,
    volumesDirectory: directory,
    unpackVolume: nodes > 0 && !disks && !isRoot(runtime) ? unpacker(logger) : undefined,
    volumeBackend: createVolumeBackend({ directory, disks, copy, sizeNote }),
    snapshotBackend: hasSnapshots ? createSnapshotBackend({ directory, copy }) : undefined,
  } satisfies Partial<EmbeddedOptions>;
}

/** Whether this is the host's root, rather than root of a user namespace only. */
function isRoot(runtime: ServeOptions['runtime']): boolean {
  return runtime.name === 'sandbox' ? !runtime.abilities.rootless : process.geteuid?.() === 0;
}

/**
 * Returns a function that converts a volume's disk image to a directory. That function never
 * rejects, because the pods that need the volume report the problem.
 */
function unpacker(logger: Logger): (path: string) => Promise<boolean> {
  return async (path) => {
    try {
      const isUnpacked = await unpackDisk(commandRunner(), path);
      if (isUnpacked)
        logger.warn('a volume that root created was converted to a directory', { path });
      return isUnpacked;
    } catch (error) {
      logger.error('a volume that root created cannot be used', {
        path,
        error: errorMessage(error),
      });
      return false;
    }
  };
}

/** Creates the disks that enforce volume sizes. Undefined if the runtime cannot enforce them. */
function volumeDisks(runtime: ServeOptions['runtime']): VolumeDisks | undefined {
  if (runtime.name !== 'sandbox' || !runtime.abilities.runtime.volumeSizes) return undefined;
  return createVolumeDisks({
    runner: commandRunner(),
    clock: systemClock,
    programDirectory: PROGRAM_DIRECTORY,
    growsMountedExt4: ownCapabilities().has('SYS_RESOURCE'),
    hasXfs: missingTools(['mkfs.xfs', 'xfs_growfs']).length === 0,
  });
}
