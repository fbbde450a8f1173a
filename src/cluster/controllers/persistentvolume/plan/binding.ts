// The four writes that bind a volume (SS-861): the PV, the PV's phase, the PVC and the PVC's phase.
// A write is skipped if it would change nothing.
import type {
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import { nameOf, namespaceOf, uidOf } from '../../../../core/api/meta/object.ts';
import { isReservedFor } from '../../../../core/api/storage/match-volume.ts';
import { annotated, BIND_COMPLETED, BOUND_BY_CONTROLLER, isBindCompleted } from './volume-facts.ts';

/** The PV with its claimRef set. Undefined if no change is needed. */
export function boundVolume(
  volume: PersistentVolume,
  claim: PersistentVolumeClaim,
): PersistentVolume | undefined {
  if (volume.spec?.claimRef?.uid === uidOf(claim)) return undefined;
  const claimRef = {
    kind: 'PersistentVolumeClaim',
    apiVersion: 'v1',
    namespace: namespaceOf(claim),
    name: nameOf(claim),
    uid: uidOf(claim),
    resourceVersion: claim.metadata.resourceVersion,
  };
  const bound = { ...volume, spec: { ...volume.spec, claimRef } };
  return isReservedFor(volume, claim) ? bound : annotated(bound, { [BOUND_BY_CONTROLLER]: 'yes' });
}

/** The PVC with its volumeName and binding annotations set. Undefined if no change is needed. */
export function boundClaim(
  claim: PersistentVolumeClaim,
  volume: PersistentVolume,
): PersistentVolumeClaim | undefined {
  const isNamed = claim.spec?.volumeName === nameOf(volume);
  if (isNamed && isBindCompleted(claim)) return undefined;
  const complete = annotated(claim, {
    ...(isNamed ? {} : { [BOUND_BY_CONTROLLER]: 'yes' }),
    [BIND_COMPLETED]: 'yes',
  });
  return isNamed ? complete : { ...complete, spec: { ...claim.spec, volumeName: nameOf(volume) } };
}

/**
 * The PVC with its bound status. Undefined if no change is needed. Once bound, capacity only grows.
 */
export function claimWithBoundStatus(
  claim: PersistentVolumeClaim,
  volume: PersistentVolume,
): PersistentVolumeClaim | undefined {
  const isNew = claim.status?.phase !== 'Bound';
  const status = {
    ...claim.status,
    phase: 'Bound',
    accessModes: volume.spec?.accessModes,
    capacity: isNew ? volume.spec?.capacity : claim.status?.capacity,
  };
  return jsonEqual(status, claim.status) ? undefined : { ...claim, status };
}
