// Gives PVCs their own hand-written volumes back, without writing to them, so that a restore in
// place stores and replaces the data that is there.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf, uidOf } from '../../../../core/api/meta/object.ts';
import { isForbidden } from '../../../../core/api/meta/status-error.ts';
import { volumeMismatchOf } from '../../../../core/api/storage/match-volume.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import type { Client } from '../../../../core/client/client.ts';
import { poll } from '../../../../core/client/poll.ts';
import {
  operationContextOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { readVolume } from '../../../../core/volume-guard/guard.ts';
import {
  hasUnfinishedCopy,
  namedVolumeOf,
  ownVolumeOf,
  withNamedVolume,
} from '../../objects/plan/own-volume.ts';
import { rereadClaim } from '../claims/claim-identity.ts';
import { createClaimFromBackup, pointVolumeAt } from '../claims/new-volumes.ts';
import { bindingOf } from '../claims/restore-class.ts';
import type { RestoredMember } from './restored-members.ts';

/** Kubernetes binds a new PVC to an available volume within this time. */
const BINDING_MS_MAX = 5000;

/** Returns true if it has bound a volume. Throws OrdinalError `ORD_RESTORE_MEMBER`. */
export async function bindOwnVolumes(
  client: Client,
  members: readonly RestoredMember[],
  work: OperationContext,
): Promise<boolean> {
  let hasBound = false;
  for (const { stored, live, loss } of members.flatMap(({ volumes }) => volumes)) {
    const isWaiting = !loss && live?.status?.phase === 'Pending';
    const volume = live
      ? isWaiting && (await bindPending(client, live, work))
      : await bindAbsent(client, stored);
    if (!volume) continue;
    work.warn(`PVC ${keyOf(stored)} is bound to its own PersistentVolume ${volume} again`);
    hasBound = true;
  }
  return hasBound;
}

async function bindAbsent(client: Client, claim: PersistentVolumeClaim) {
  if (!namedVolumeOf(claim)) return undefined;
  const binding = await bindingOf(client, claim, operationContextOf({}));
  if (!binding.spec.volumeName || (binding.own && hasUnfinishedCopy(binding.own))) return undefined;
  const created = await createClaimFromBackup(client, claim, { ...binding, marks: {} });
  return created?.spec?.volumeName;
}

/** A set has recreated the PVC, or a restore was killed before it could point the volume at it. */
async function bindPending(client: Client, claim: PersistentVolumeClaim, work: OperationContext) {
  const name = claim.spec?.volumeName;
  if (!name) return undefined;
  const refuse = (reason: string, action: string) =>
    new OrdinalError(
      'ORD_RESTORE_MEMBER',
      `PVC ${keyOf(claim)} is waiting for PersistentVolume ${name}, ${reason}`,
      { action },
    );
  try {
    const volume = await readVolume(client, name);
    const holder = volume?.spec?.claimRef?.uid;
    if (!volume || holder === uidOf(claim)) return undefined;
    if (!ownVolumeOf(withNamedVolume(claim), [volume])) {
      const reason = volumeMismatchOf(volume, claim) ? 'does not match it' : 'is not free for it';
      const action = `correct that volume, which ${quotedCommand('kubectl', 'describe', 'pv', name)} shows, and restore again`;
      throw refuse(`which ${reason}`, action);
    }
    await pointVolumeAt(client, volume, { claim, keepsMark: false });
    return holder && name;
  } catch (error) {
    if (!isForbidden(error)) throw error;
    const isBound = (now?: PersistentVolumeClaim) => now?.status?.phase === 'Bound';
    const waiting = { timeoutMs: BINDING_MS_MAX, signal: work.signal };
    if (isBound((await poll(() => rereadClaim(client, claim), isBound, waiting)).last))
      return undefined;
    const reassign = ['reassign', `pv/${name}`, '--to', nameOf(claim), '-n', namespaceOf(claim)];
    const action = `if that volume is Released, let an administrator run ${quotedCommand('ordinal', ...reassign)}, and restore again`;
    throw refuse('which you may not bind', action);
  }
}
