// Some drivers, such as OpenEBS LVM and ZFS, mount a ReadWriteOnce volume for only one pod. The
// only way to detect this is to try a second mount. Such a volume is then treated as
// ReadWriteOncePod.
import type { PersistentVolumeClaim, Pod } from '../api/generated/types.ts';
import { keyOf } from '../api/meta/object.ts';
import { OrdinalError } from '../base/errors.ts';
import { isReadWriteOncePod } from './plan/helper-pod.ts';

export class SecondMountRefused extends OrdinalError {
  constructor(user: Pod, cause: string) {
    const message = `the storage driver does not mount a volume for a helper pod while pod ${keyOf(user)} uses it: ${cause}`;
    super('ORD_HELPER_POD', message, {
      action: 'stop that pod first; a backup with --allow-downtime stops sets and Deployments',
    });
  }
}

const refused = new WeakSet<PersistentVolumeClaim>();

/** True if the PVC is known to allow no helper beside its member. */
export const forbidsSecondMount = (claim: PersistentVolumeClaim) =>
  isReadWriteOncePod(claim) || refused.has(claim);

/**
 * Runs `use`, whose first step must be to mount the PVCs while their member also has them mounted.
 * Returns false if the volumes allow no second mount.
 */
export async function trySecondMount(
  claims: readonly PersistentVolumeClaim[],
  use: () => Promise<unknown>,
): Promise<boolean> {
  if (claims.some(forbidsSecondMount)) return false;
  try {
    await use();
    return true;
  } catch (error) {
    if (!(error instanceof SecondMountRefused)) throw error;
    for (const claim of claims) refused.add(claim);
    return false;
  }
}
