// Decides who sets the user and group IDs of a database's pods. It is a part of the template's
// variant, so that an upgrade or another option of the operator restarts no pod.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { variantOf } from './template-variant.ts';

/** `assigned` leaves the IDs to the cluster, as OpenShift requires. */
type Ids = 'fixed' | 'assigned';

const ASSIGNED = '-assigned-ids';

export const userIdsOf = (variant: string): Ids =>
  variant.endsWith(ASSIGNED) ? 'assigned' : 'fixed';

/** Adds the choice to the name of a variant that has fixed IDs. */
export const withUserIds = (variant: string, ids: Ids) =>
  ids === 'assigned' ? variant + ASSIGNED : variant;

/** A set whose members have run keeps its user, who owns their files. */
export function chooseUserIds(
  set: KubernetesObject | undefined,
  { hasRun, openshift }: { readonly hasRun: boolean; readonly openshift: boolean },
): Ids {
  if (set && hasRun) return userIdsOf(variantOf(set));
  return openshift ? 'assigned' : 'fixed';
}

/** For a restricted namespace. `userId` is the user and the group of the image. */
export function podSecurityContext(variant: string, userId: number) {
  const ids = { runAsUser: userId, runAsGroup: userId, fsGroup: userId };
  return {
    runAsNonRoot: true,
    ...(userIdsOf(variant) === 'fixed' && ids),
    fsGroupChangePolicy: 'OnRootMismatch',
    seccompProfile: { type: 'RuntimeDefault' },
  };
}
