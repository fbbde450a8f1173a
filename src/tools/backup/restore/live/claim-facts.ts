// Reads what the cluster shows about the PVCs of a restore.
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { keyOf, nameOf, controllerOf } from '../../../../core/api/meta/object.ts';
import { restoredFromOf } from '../../../../core/api/ordinal/restore-marks.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { BACKUP_MANAGER } from '../../../../core/volume-copy/leased-job.ts';
import { UNEXAMINED } from '../../../../core/volume-guard/plan/reason.ts';
import type { NamespaceView } from '../../objects/namespace-view.ts';
import { isTemporaryObject } from '../../objects/stored-objects.ts';
import { occupiesNode, unusedClaimsIn } from '../../plan/blocker-pod.ts';
import type { ClaimFacts } from '../plan/claim-state.ts';

/** The application's pods that are scheduled, have not ended, and use one of the PVCs. */
export const activePodsUsing = (claims: readonly string[], pods: readonly Pod[]) =>
  pods.filter(
    (pod) =>
      occupiesNode(pod) &&
      !isTemporaryObject(pod) &&
      claimNames(pod).some((name) => claims.includes(name)),
  );

export function claimFacts(name: string, { claims, pods }: NamespaceView): ClaimFacts {
  const live = claims.find((claim) => nameOf(claim) === name);
  // A terminated pod also counts as a user of the PVC, unless it ended before the PVC was created.
  const since = live?.metadata.creationTimestamp ?? '';
  const hasRun = (pod: Pod) =>
    !!pod.spec?.nodeName && (occupiesNode(pod) || endOf(pod) > since) && !isTemporaryObject(pod);
  const user = pods.find((pod) => claimNames(pod).includes(name) && hasRun(pod));
  return {
    live,
    isBeingFilled: !!live && isBeingFilled(live, pods),
    user: user && nameOf(user),
    isKnownUnused: unusedClaimsIn(pods).has(name),
  };
}

function isBeingFilled({ metadata }: PersistentVolumeClaim, pods: readonly Pod[]): boolean {
  const job = metadata.annotations?.[UNEXAMINED];
  if (job !== undefined) return pods.some((pod) => controllerOf(pod)?.name === job);
  return !!metadata.ownerReferences?.some(
    ({ kind, name }) => kind === 'Job' && name.startsWith(BACKUP_MANAGER),
  );
}

function endOf({ status }: Pod): string {
  const containers = [
    ...(status?.initContainerStatuses ?? []),
    ...(status?.containerStatuses ?? []),
  ];
  const ends = containers.map(({ state }) => state?.terminated?.finishedAt ?? '');
  return ends.toSorted().at(-1) ?? '';
}

/** The refusal for PVCs that may hold data. */
export function existingClaimsError(claims: readonly PersistentVolumeClaim[]): OrdinalError {
  const names = claims.map((claim) => {
    const from = restoredFromOf(claim);
    return keyOf(claim) + (from === undefined ? '' : ` (restored from ${from})`);
  });
  const action =
    'replace the data of the set or Deployment with --in-place, that of a lost member with --ordinal, or restore a copy with --new-name or --new-namespace';
  const message = `these PVCs already exist: ${names.join(', ')}`;
  return new OrdinalError('ORD_RESTORE_EXISTS', message, { action });
}
