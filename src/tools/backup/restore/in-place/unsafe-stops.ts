// Refuses a restore that would take a healthy member down for good.
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { reasonsAgainstStop, type StopConcern } from '../../../stops/plan/stop-reasons.ts';
import { readNextPodFacts } from '../../../stops/read-next-pod.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import type { RestoredMember } from './restored-members.ts';
import { undoesFailedUpgrade } from './stuck-rollout.ts';

/** Changes nothing. Throws OrdinalError `ORD_RESTORE_IN_PLACE`. */
export async function refuseUnsafeStops(
  client: Client,
  { members, backup }: { members: readonly RestoredMember[]; backup: ReadBackup },
  work: OperationContext,
): Promise<void> {
  // A restore that has begun to write must be able to finish.
  if (members.some(({ unfinished }) => unfinished)) return;
  for (const { set, member, volumes, surplus } of members) {
    const { pod } = member;
    if (!pod || !isUp(pod)) continue;
    const claims = volumes.flatMap(({ live, loss }) => (!loss && live) || []);
    const facts = await readNextPodFacts(client, { set, member: { ...member, pod }, claims }, work);
    const concerns: StopConcern[] = [];
    // After a failed upgrade the template may work only with the backup's data.
    if (!undoesFailedUpgrade(facts, backup)) concerns.push('unproven-template');
    // A member that the backup lacks gets no data, and the restore does not need it to start.
    if (!surplus) concerns.push('no-node', 'missing-config');
    const [reason] = reasonsAgainstStop(facts, concerns);
    if (!reason) continue;
    const message = `nothing was changed, because ${reason.message}`;
    const orWait = reason.isTransient ? '; if the rollout is only slow, wait for it' : '';
    const action = `${reason.action}, and restore again${orWait}`;
    throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
  }
}
