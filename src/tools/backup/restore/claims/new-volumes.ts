// A PVC that a restore has just created may be bound to any volume. This module checks that volume
// before the first write, and removes the PVC if nothing is going to be written.
import type {
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import { keyOf, isTerminating, uidOf, nameOf } from '../../../../core/api/meta/object.ts';
import {
  ignoring,
  isForbidden,
  isConflict,
  isAlreadyExists,
} from '../../../../core/api/meta/status-error.ts';
import {
  KEPT_DATA_UID_ANNOTATION,
  RESTORED_FROM,
} from '../../../../core/api/ordinal/restore-marks.ts';
import { persistentVolumes, persistentVolumeClaims } from '../../../../core/api/resources.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import { type Warning } from '../../../../core/base/pure/warning.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import { retryOnConflict } from '../../../../core/client/retry-on-conflict.ts';
import { emptyVolumeScript } from '../../../../core/volume-copy/archive-scripts.ts';
import {
  examineClaim,
  type EmptinessCheckPodSettings,
  VolumeNotEmptyError,
  examineVolumeAt,
} from '../../../../core/volume-copy/examine-volume.ts';
import { outputOf, type Shell } from '../../../../core/volume-copy/helper-job.ts';
import {
  operationContextOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import {
  volumeOfClaim,
  deleteClaim,
  isRetained,
  patchVolume,
  readVolume,
} from '../../../../core/volume-guard/guard.ts';
import {
  isProvisioned,
  type LossReason,
  isUnexamined,
  UNEXAMINED,
  writable,
  BOUND_BY_CONTROLLER,
} from '../../../../core/volume-guard/plan/reason.ts';
import { returnVolume, claimLeftBoundText } from '../../../../core/volume-guard/return-volume.ts';
import { archiveFormatOf } from '../../format/volume-data.ts';
import {
  hasUnfinishedCopy,
  UNFINISHED_COPY_ANNOTATION,
  NAMED_VOLUME_ANNOTATION,
} from '../../objects/plan/own-volume.ts';
import { REPLACED_DATA } from '../../plan/restore-record.ts';
import { awaitBinding } from './await-binding.ts';
import { rereadClaim, patchClaim } from './claim-identity.ts';
import type { ClaimBinding } from './restore-class.ts';

/**
 * After a failure or Ctrl-C, the command waits this long for a helper pod that is checking whether
 * a volume is empty.
 */
const LAST_LOOK_MS_MAX = 30_000;
/** Kubernetes writes to a PersistentVolume a few times while it binds or releases it. */
const VOLUME_TRIES_MAX = 5;

/**
 * Creates a PVC from the backup with the given spec and additional annotations. Returns undefined
 * if its name is taken.
 */
export async function createClaimFromBackup(
  client: Client,
  claim: PersistentVolumeClaim,
  { spec, own, marks }: ClaimBinding & { readonly marks: Record<string, string> },
) {
  const { namespace, name, labels, annotations: stored } = claim.metadata;
  const { [NAMED_VOLUME_ANNOTATION]: _named, [REPLACED_DATA]: _replaced, ...others } = stored ?? {};
  const metadata = { namespace, name, labels, annotations: { ...others, ...marks } };
  const api = client.resource(persistentVolumeClaims);
  const created = await api.create({ ...claim, metadata, spec }).catch(ignoring(isAlreadyExists));
  if (created && own) await pointVolumeAt(client, own, { claim: created, keepsMark: true });
  return created;
}

/**
 * Kubernetes binds no PVC to a Released volume, so the volume is pointed at the new PVC. It stays
 * reserved if the restore later gives it back. With `keepsMark`, a partial copy in the volume still
 * counts as one.
 */
export async function pointVolumeAt(
  client: Client,
  own: PersistentVolume,
  { claim, keepsMark }: { readonly claim: PersistentVolumeClaim; readonly keepsMark: boolean },
): Promise<void> {
  const formerUid = own.spec?.claimRef?.uid;
  const uid = uidOf(claim);
  if (!formerUid) return;
  await retryOnConflict(VOLUME_TRIES_MAX, async () => {
    const volume = await client.resource(persistentVolumes).get({ name: nameOf(own) });
    if (volume.spec?.claimRef?.uid !== formerUid) return;
    await patchVolume(client, volume, {
      annotations: {
        [BOUND_BY_CONTROLLER]: null,
        ...(keepsMark && hasUnfinishedCopy(volume) && { [UNFINISHED_COPY_ANNOTATION]: uid }),
      },
      spec: { claimRef: { uid, resourceVersion: null } },
    });
  });
}

/**
 * Returns the PVC's statically provisioned volume. Undefined if the volume was provisioned
 * dynamically, or if the user may not read it.
 */
async function handWrittenVolume(client: Client, claim: PersistentVolumeClaim) {
  return isProvisioned(claim)
    ? undefined
    : await volumeOfClaim(client, claim).catch(ignoring(isForbidden));
}

/**
 * Marks a hand-written PersistentVolume while it is being filled, and removes the mark afterwards.
 * The volume outlives a half-filled PVC, and its files must not be mistaken for the application's
 * data.
 */
export async function setUnfinishedCopyAnnotation(
  client: Client,
  claim: PersistentVolumeClaim,
  copy: 'unfinished' | 'complete',
) {
  const annotations = { [UNFINISHED_COPY_ANNOTATION]: copy === 'unfinished' ? uidOf(claim) : null };
  await retryOnConflict(VOLUME_TRIES_MAX, async () => {
    const volume = await handWrittenVolume(client, claim);
    if (volume) await patchVolume(client, volume, { annotations }).catch(ignoring(isForbidden));
  });
}

const OWN_COPY = { is: 'own-copy', of: 'an interrupted restore' } as const;

export interface MountedTargetClaim {
  readonly claim: PersistentVolumeClaim;
  readonly shell: Shell;
  readonly path: string;
  /**
   * True if existing files are kept. The PVC then has its original name and its own volume, so the
   * files are the application's data.
   */
  readonly mayKeep: boolean;
}

/**
 * Examines the mounted volume. Returns the reason why it is safe to write, or undefined if its
 * existing data is to be kept. Throws VolumeNotEmptyError if neither applies.
 */
export async function checkVolumeWritable(
  client: Client,
  { claim, shell, path, mayKeep }: MountedTargetClaim,
): Promise<LossReason | undefined> {
  const look = await examineVolumeAt(shell, claim, path);
  if (look.is === 'empty') return look;
  const volume = await handWrittenVolume(client, claim);
  if (volume && hasUnfinishedCopy(volume)) {
    await outputOf(shell, emptyVolumeScript(writable(path, OWN_COPY), archiveFormatOf(claim)));
    return OWN_COPY;
  }
  // The volume has the mark of an interrupted restore, but another PVC has used it since. Its files
  // may be a partial copy or newer data.
  if (volume?.metadata.annotations?.[UNFINISHED_COPY_ANNOTATION])
    throw new VolumeNotEmptyError(
      claim,
      look,
      '. An interrupted restore has written to that volume',
    );
  if (!mayKeep || !look.isReadable) throw new VolumeNotEmptyError(claim, look, adviceFor(claim));
  await markDataKept(client, claim);
  return undefined;
}

const adviceFor = (claim: PersistentVolumeClaim) =>
  isProvisioned(claim)
    ? ". If the files are this application's, apply its manifests, and replace them with --in-place"
    : ". If the files are this application's, reserve their volume in that way, and a restore keeps them";

export function handWrittenVolumeError(
  claim: PersistentVolumeClaim,
  volume: string | undefined,
): OrdinalError {
  const taken = volume
    ? `the existing PersistentVolume ${volume}`
    : 'a hand-written PersistentVolume';
  const action =
    'name a class with --storage-class; the copy may then use up empty volumes of that class';
  return new OrdinalError(
    'ORD_VERIFY_INCONCLUSIVE',
    `the copy of PVC ${nameOf(claim)} would take ${taken}`,
    { action },
  );
}

export async function markDataKept(client: Client, claim: PersistentVolumeClaim): Promise<void> {
  const annotations = {
    [KEPT_DATA_UID_ANNOTATION]: uidOf(claim),
    [UNEXAMINED]: null,
    [RESTORED_FROM]: null,
  };
  await patchClaim(client, claim, { annotations });
}

export const keptDataWarning = (claim: PersistentVolumeClaim): Warning => [
  `PVC ${keyOf(claim)} is bound to its own PersistentVolume ${claim.spec?.volumeName}, which still has data. That data was kept, and the backup's was not written`,
  'to replace it, use --in-place',
];

interface Disposal {
  readonly claim: PersistentVolumeClaim;
  readonly examiner: EmptinessCheckPodSettings;
  /** The PVC's volume is known not to be ours. */
  readonly isRefused?: boolean;
}

/** Deletes a PVC that is still unexamined. Returns false, after a warning, if it has to stay. */
export async function deleteUnexaminedClaim(
  cluster: OpenCluster,
  disposal: Disposal,
  work: OperationContext,
): Promise<boolean> {
  const { client } = cluster;
  const claim = await rereadClaim(client, disposal.claim);
  if (!claim || isTerminating(claim) || !isUnexamined(claim)) return true;
  try {
    if (await awaitBinding(client, claim, work))
      return await deleteUnexaminedClaim(cluster, disposal, work);
    const reason = disposal.isRefused
      ? undefined
      : await reasonToDelete(cluster, { ...disposal, claim }, work);
    if (reason) await deleteClaim(client, claim, { reason });
    else work.warn(await returnVolume(client, (await rereadClaim(client, claim)) ?? claim));
  } catch (error) {
    // The PVC was bound meanwhile.
    if (isConflict(error)) return await deleteUnexaminedClaim(cluster, disposal, work);
    work.signal.throwIfAborted();
    work.warn(claimLeftBoundText(claim, errorMessage(error)));
  }
  const left = await rereadClaim(client, claim);
  return !left || isTerminating(left);
}

async function reasonToDelete(
  cluster: OpenCluster,
  disposal: Disposal,
  work: OperationContext,
): Promise<LossReason | undefined> {
  // A statically provisioned volume is made available again rather than deleted, even if it is
  // empty.
  const volume = await handWrittenVolume(cluster.client, disposal.claim);
  if (volume) return hasUnfinishedCopy(volume) ? OWN_COPY : undefined;
  if (await namesVolumeOfOther(cluster.client, disposal.claim))
    return { is: 'stored', at: 'a retained volume that the PVC has never got' };
  const look = await examineClaim(cluster, disposal, work);
  return look.is === 'empty' ? look : undefined;
}

/** True if a restore was killed before it pointed the Released volume at this PVC. */
async function namesVolumeOfOther(client: Client, claim: PersistentVolumeClaim) {
  const name = claim.spec?.volumeName;
  const volume = name && (await readVolume(client, name).catch(ignoring(isForbidden)));
  if (!volume || !isRetained(volume)) return false;
  const uid = volume.spec?.claimRef?.uid;
  return !!uid && uid !== uidOf(claim);
}

/**
 * The context for examining a volume during cleanup. It has a short timeout and no abort signal,
 * because cleanup also runs after an interruption.
 */
export const cleanupContextOf = ({ warn, image, timeoutMs = Infinity }: OperationContext) =>
  operationContextOf({ warn, image, timeoutMs: Math.min(timeoutMs, LAST_LOOK_MS_MAX) });
