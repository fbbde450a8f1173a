// Finds the restores that are running or were interrupted, by the pods with which they keep an
// application down. A backup must not record that state, and a repeated restore must continue it.
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import { ignoring, isForbidden } from '../../../core/api/meta/status-error.ts';
import { isBlocker } from '../../../core/api/ordinal/restore-blocker.ts';
import { RESTORE_FINALIZER } from '../../../core/api/ordinal/restore-finalizer.ts';
import { RESTORING } from '../../../core/api/ordinal/restore-marks.ts';
import type { Client } from '../../../core/client/client.ts';
import { listPods } from '../objects/list-pods.ts';
import { claimsOfBlocker } from './plan/blocker-pod.ts';

/** The name of the backup that is being restored, by the name of each PVC that waits for it. */
export async function unfinishedRestores(client: Client, namespace: string) {
  const pods = (await listPods(client, namespace).catch(ignoring(isForbidden))) ?? [];
  const backups = new Map<string, string>();
  for (const pod of pods) {
    const { annotations = {}, finalizers = [] } = pod.metadata;
    const backup = annotations[RESTORING];
    // The placeholder of a member mounts nothing, and names its PVCs as a blocker does.
    const isHeld = finalizers.includes(RESTORE_FINALIZER);
    const ofMember = isHeld ? [...claimNames(pod), ...claimsOfBlocker(pod)] : [];
    for (const claim of isBlocker(pod) ? claimsOfBlocker(pod) : ofMember) {
      if (backup !== undefined) backups.set(claim, backup);
    }
  }
  return backups;
}
