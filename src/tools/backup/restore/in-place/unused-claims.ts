// Checks that no container has run on a PVC before a restore deletes it. The PVC was missing or
// empty when the restore began, or the set has created it since, but the member may have started in
// between.
import type {
  ContainerStatus,
  PersistentVolumeClaim,
  Pod,
} from '../../../../core/api/generated/types.ts';
import {
  isTerminating,
  keyOf,
  nameOf,
  namespaceOf,
  uidOf,
} from '../../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import { podsUsing } from '../../objects/claim-users.ts';
import { isTemporaryObject } from '../../objects/stored-objects.ts';

/** The pods that a member has had during a restore. */
export interface PodHistory {
  /** The member's pod at the time when the restore found that the PVC had no usable volume. */
  readonly first: Pod | undefined;
  /** Each pod that the restore has stopped since, with its final status. */
  readonly stopped: readonly Pod[];
}

/** Throws OrdinalError `ORD_RESTORE_MEMBER` unless no container can have written to the PVC. */
export async function refuseUsedClaim(
  client: Client,
  claim: PersistentVolumeClaim,
  history: PodHistory | undefined,
): Promise<void> {
  if (!claim.spec?.volumeName || isTerminating(claim) || isTemporaryObject(claim)) return;
  const users = podsUsing([claim], await listPods(client, namespaceOf(claim)));
  const [user] = users.filter((pod) => !isTemporaryObject(pod));
  const doubt = user ? `pod ${nameOf(user)} uses it` : doubtFrom(history);
  if (doubt === undefined) return;
  const message = `PVC ${keyOf(claim)} has got a new volume during the restore, and may hold data: ${doubt}`;
  const action = 'save what you need of it, and then overwrite it with --ordinal or --in-place';
  throw new OrdinalError('ORD_RESTORE_MEMBER', message, { action });
}

function doubtFrom(history: PodHistory | undefined): string | undefined {
  if (!history) return 'a pod may have run on it';
  const { first, stopped } = history;
  const isFirst = (pod: Pod) => !!first && uidOf(pod) === uidOf(first);
  // A pod that had already started before the restore still uses its old volumes, so it cannot have
  // written to this PVC.
  const hadStarted = !!first && hasStarted(first);
  const started = stopped.find((pod) => hasStarted(pod) && !(hadStarted && isFirst(pod)));
  if (started) return `pod ${nameOf(started)} has run on it`;
  const couldStart = first && !isTerminating(first) && !hadStarted;
  return couldStart && !stopped.some(isFirst)
    ? `pod ${nameOf(first)} was replaced, and may have run on it`
    : undefined;
}

/**
 * Whether any container of the pod was ever created. A terminated state is no proof: the kubelet
 * also reports it, without a container ID, for containers that it never created.
 */
function hasStarted({ status }: Pod): boolean {
  const { initContainerStatuses = [], containerStatuses = [] } = status ?? {};
  const wasCreated = ({ containerID, restartCount, lastState }: ContainerStatus) =>
    !!containerID || restartCount > 0 || lastState?.terminated !== undefined;
  return [...initContainerStatuses, ...containerStatuses].some(wasCreated);
}
