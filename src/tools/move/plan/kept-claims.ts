// A StatefulSet stops a member by scaling it away. If somebody applies a manifest with
// `whenScaled: Delete` at that moment, the garbage collector deletes the member's PVCs. It spares
// those that have another owner, so they are also owned by their namespace until the move ends.
import type { OwnerReference, PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import {
  claimNamesOf,
  membersOf,
  membersOnSide,
  type MoveRecord,
  type MoveSide,
} from '../../../core/api/ordinal/move-record.ts';
import type { SideView, MoveView } from './view.ts';

export const isNamespace = ({ apiVersion, kind }: OwnerReference) =>
  apiVersion === 'v1' && kind === 'Namespace';

const isKept = ({ metadata }: PersistentVolumeClaim) =>
  metadata.ownerReferences?.some(isNamespace) === true;

function claimsAtRisk({ set, claims }: SideView, record: MoveRecord, ordinals: readonly number[]) {
  const { whenScaled } = record.own.persistentVolumeClaimRetentionPolicy ?? {};
  if (set.kind !== 'StatefulSet' || whenScaled !== 'Delete') return [];
  const names = new Set(ordinals.flatMap((ordinal) => claimNamesOf(set, ordinal, { shared: [] })));
  return claims.filter((claim) => names.has(nameOf(claim)));
}

/** The PVCs that have the data of members on this side, and are not protected yet. */
export const claimsToKeep = (view: MoveView, side: MoveSide) =>
  claimsAtRisk(view[side], view.record, membersOnSide(view.record, side)).filter(
    (claim) => !isKept(claim),
  );

export const keptClaims = (side: SideView, record: MoveRecord) =>
  claimsAtRisk(side, record, membersOf(record)).filter(isKept);
