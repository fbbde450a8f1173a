// Expands the volume of a bound PVC, or records in its status why that is not possible.
import type { PersistentVolume, PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import {
  hasOwnDisk,
  isBlock,
  isLocallyProvisioned,
} from '../../../core/api/storage/volume-disk.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import {
  withResizeCompleted,
  withResizeError,
  withFileSystemResizePending,
  withoutResizeError,
  withResizing,
} from './plan/growth-status.ts';
import { requestedExpansionSize, isQuantityLess } from './plan/local-volume.ts';
import type { ProvisionContext } from './provision.ts';
import { ExpansionRefusedError } from './volume-backend.ts';

/** The recheck interval of an expansion that waits for a pod to stop. */
const GROWTH_CHECK_MS = 2000;
/** The recheck interval of an expansion for which the machine has no space. */
const REFUSED_CHECK_MS = 60_000;

/**
 * SS-874: expands our own volumes immediately, if the kernel allows it. Third-party volumes are
 * left to their provisioners. Returns the requeue delay, or undefined when done.
 */
export async function expandClaim(
  claim: PersistentVolumeClaim,
  volume: PersistentVolume,
  { store, events, backend, clock }: ProvisionContext,
): Promise<number | undefined> {
  const storage = requestedExpansionSize(claim);
  if (!isLocallyProvisioned(volume)) {
    const message = 'waiting for an external controller to expand this PVC';
    if (storage) events.tell(claim, { type: 'Normal', reason: 'ExternalExpanding', message });
    return undefined;
  }
  if (storage === undefined) {
    const settled = withoutResizeError(claim);
    if (settled) await store.updateClaimStatus(settled);
    return undefined;
  }
  const started = withResizing(claim, formatTime(clock.now()));
  const current = started ? await store.updateClaimStatus(started) : claim;
  let isGrown: boolean;
  try {
    isGrown = await backend.grow(volume, storage);
  } catch (error) {
    return await noteFailure(current, error, { store, events, clock });
  }
  return await noteGrowth(current, { volume, storage, isGrown }, { store, events, clock });
}

type NoteContext = Pick<ProvisionContext, 'store' | 'events' | 'clock'>;

/** Records the failure, and rethrows errors that are worth retrying. */
async function noteFailure(
  claim: PersistentVolumeClaim,
  error: unknown,
  { store, events, clock }: NoteContext,
): Promise<number> {
  const isFeasible = !(error instanceof ExpansionRefusedError);
  const message = errorMessage(error);
  const failed = withResizeError(claim, { message, isFeasible, now: formatTime(clock.now()) });
  if (failed) {
    await store.updateClaimStatus(failed);
    events.tell(claim, { type: 'Warning', reason: 'VolumeResizeFailed', message });
  }
  if (isFeasible) throw error;
  return REFUSED_CHECK_MS;
}

async function noteGrowth(
  claim: PersistentVolumeClaim,
  growth: { volume: PersistentVolume; storage: string; isGrown: boolean },
  { store, events, clock }: NoteContext,
): Promise<number | undefined> {
  const { volume, storage, isGrown } = growth;
  const tell = (reason: string, message: string) =>
    events.tell(claim, { type: 'Normal', reason, message });
  // An earlier, larger request may already have expanded the volume.
  const present = volume.spec?.capacity?.['storage'] ?? '0';
  if (isQuantityLess(present, storage)) {
    const capacity = { ...volume.spec?.capacity, storage };
    await store.updateVolume({ ...volume, spec: { ...volume.spec, capacity } });
  }
  if (!isGrown) {
    const pending = withFileSystemResizePending(claim, formatTime(clock.now()));
    if (!pending) return GROWTH_CHECK_MS;
    await store.updateClaimStatus(pending);
    tell('FileSystemResizeRequired', 'Require file system resize of volume on node');
    return GROWTH_CHECK_MS;
  }
  await store.updateClaimStatus(
    withResizeCompleted(claim, isQuantityLess(storage, present) ? present : storage),
  );
  if (hasOwnDisk(volume)) {
    const operation = isBlock(volume) ? 'MapVolume' : 'MountVolume';
    const what = `${operation}.NodeExpandVolume succeeded for volume "${nameOf(volume)}"`;
    tell('FileSystemResizeSuccessful', what);
  } else tell('VolumeResizeSuccessful', 'Resize volume succeeded');
  return undefined;
}
