// The annotations with which a restore records what it has written. Manifests and other tools copy
// annotations to new objects, so a PVC counts as restored only if the recorded UID is that PVC's
// UID.
import type { KubernetesObject } from '../meta/object.ts';

/**
 * A namespace label. By setting it to `true`, a user allows a backup verification to delete
 * everything in that namespace.
 */
export const SCRATCH_LABEL = 'ordinal.dev/scratch';

/** On an object that a restore has created and not yet completed: the name of the backup. */
export const RESTORING_ANNOTATION = 'ordinal.dev/restoring';

/** On a PVC whose data a restore is replacing: the name of the backup. */
export const INCOMPLETE_RESTORE_ANNOTATION = 'ordinal.dev/incomplete';

/** On a PVC: the name of the backup that its data is from. */
export const RESTORED_FROM = 'ordinal.dev/restored-from';

/** On a PVC: its own UID, written when all data of that backup is in its volume. */
export const RESTORED_UID = 'ordinal.dev/restored-uid';

/** On a PVC: its own UID, if a restore has found data in its volume and left that as it is. */
export const KEPT_DATA_UID_ANNOTATION = 'ordinal.dev/kept-uid';

export const hasKeptData = ({ metadata: { uid, annotations = {} } }: KubernetesObject) =>
  KEPT_DATA_UID_ANNOTATION in annotations && annotations[KEPT_DATA_UID_ANNOTATION] === uid;

/** The backup that a restore has completely written to this very PVC. */
export function restoredFromOf({ metadata }: KubernetesObject): string | undefined {
  const { uid, annotations = {} } = metadata;
  const isComplete =
    annotations[RESTORED_UID] === uid && !(INCOMPLETE_RESTORE_ANNOTATION in annotations);
  return isComplete ? annotations[RESTORED_FROM] : undefined;
}

/** The annotations that record that the PVC with this UID has all data of the backup. */
export const restoredMarks = (backup: string, uid: string) => ({
  [RESTORED_FROM]: backup,
  [RESTORED_UID]: uid,
  [INCOMPLETE_RESTORE_ANNOTATION]: null,
  [KEPT_DATA_UID_ANNOTATION]: null,
});

/** True for a PVC that a restore has only partly written, so no pod may start on it. */
export function isPartlyRestored(claim: KubernetesObject): boolean {
  const { annotations = {} } = claim.metadata;
  const isSettled = !!restoredFromOf(claim) || hasKeptData(claim);
  return (
    INCOMPLETE_RESTORE_ANNOTATION in annotations ||
    (RESTORING_ANNOTATION in annotations && !isSettled)
  );
}

/** The readiness gate of a helper pod. Nothing sets it, so no Service sends the pod traffic. */
export const NEVER_READY_GATE = { conditionType: 'ordinal.dev/never-ready' };
