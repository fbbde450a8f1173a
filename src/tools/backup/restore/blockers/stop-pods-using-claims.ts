// Stops the pods that run on some PVCs, once a blocker keeps their successors pending.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { controllerOf, isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { ignoring, isConflict } from '../../../../core/api/meta/status-error.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import { pollUntilDefined } from '../../../../core/client/poll.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { workloadNameOf } from '../../../stops/read-workload.ts';
import type { StopGate } from '../../../stops/stop-gate.ts';
import { activePodsUsing } from '../live/claim-facts.ts';
import { assertNodeResponds } from '../live/lost-claims.ts';

/**
 * Whether the restore may stop the pod. A pod without a controller would never come back, and a Job
 * would count its pod as failed.
 */
export const canBeStopped = (pod: Pod) =>
  isTerminating(pod) || (controllerOf(pod)?.kind ?? 'Job') !== 'Job';

export function stopAdvice(pod: Pod): string {
  const owner = workloadNameOf(pod);
  if (owner?.kind === 'Deployment') return `scale Deployment ${owner.name} to zero first`;
  return `stop ${owner ? `${owner.kind} ${owner.name}` : 'that pod'} first`;
}

/** Returns the pods of the namespace when none runs on the PVCs any more. */
export async function stopPodsUsingClaims(
  client: Client,
  { namespace, claims, gate }: { namespace: string; claims: readonly string[]; gate: StopGate },
  work: OperationContext,
): Promise<readonly Pod[]> {
  let users: Pod[] = [];
  const look = async () => {
    const all = await listPods(client, namespace);
    users = activePodsUsing(claims, all);
    for (const pod of users.filter((user) => !isTerminating(user))) {
      if (!canBeStopped(pod)) {
        const message = `pod ${nameOf(pod)} uses one of the PVCs, and would not come back if it were stopped`;
        throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action: stopAdvice(pod) });
      }
      await assertNodeResponds(client, pod, work);
      await gate.delete(pod).catch(ignoring(isConflict));
    }
    return users.length === 0 ? all : undefined;
  };
  return await pollUntilDefined(look, {
    what: 'the pods that use the PVCs have stopped',
    reason: () => `pod ${users.map(nameOf).join(', ')} is still running`,
    timeoutMs: timeoutOf(work),
    signal: work.signal,
  });
}
