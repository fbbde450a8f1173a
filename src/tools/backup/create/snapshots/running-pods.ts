// The running pods on some PVCs. Several may share a PVC, and some have no workload. Pure.
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { PodVolumes } from '../../../stops/reader-beside.ts';
import { claimUsers, podsUsing } from '../../objects/claim-users.ts';
import { isTemporaryObject } from '../../objects/stored-objects.ts';

/** `claims` and `pods` are those of one namespace. */
export function runningPodsOn(
  claims: readonly PersistentVolumeClaim[],
  known: { objects: readonly KubernetesObject[]; pods: readonly Pod[] },
): PodVolumes[] {
  const users = claimUsers(claims, known);
  const running = known.pods.filter(
    (pod) => pod.status?.phase === 'Running' && !isTemporaryObject(pod),
  );
  return podsUsing(claims, running).map((pod) => {
    const names = claimNames(pod);
    const own = claims.filter((claim) => names.includes(nameOf(claim)));
    const { member } = users.find((user) => user.claims.includes(own[0]!))!;
    return { pod, member: { ...member, pod }, claims: own };
  });
}
