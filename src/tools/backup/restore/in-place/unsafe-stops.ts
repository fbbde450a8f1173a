// Refuses a restore that would take a healthy member down for good.
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import type { ReadBackup } from '../../format/read-backup.ts';
import { restartObstacle } from '../../objects/restart-obstacle.ts';
import type { RestoredMember } from './restored-members.ts';
import { refuseStuckRollouts } from './stuck-rollout.ts';

/** Changes nothing. Throws OrdinalError `ORD_RESTORE_IN_PLACE`. */
export async function refuseUnsafeStops(
  client: Client,
  { members, backup }: { members: readonly RestoredMember[]; backup: ReadBackup },
  work: OperationContext,
): Promise<void> {
  // A restore that has begun to write must be able to finish.
  if (members.some(({ unfinished }) => unfinished)) return;
  await refuseStuckRollouts(client, members, backup);
  for (const { set, member, volumes, surplus } of members) {
    const { pod } = member;
    if (!pod || !isUp(pod) || surplus) continue;
    const claims = volumes.flatMap(({ live, loss }) => (!loss && live) || []);
    const restart = { set, member: { ...member, pod }, claims };
    const obstacle = await restartObstacle(client, restart, work);
    if (!obstacle) continue;
    throw new OrdinalError(
      'ORD_RESTORE_IN_PLACE',
      `nothing was changed, because ${obstacle.reason}`,
      {
        action: `${obstacle.action}, and restore again`,
      },
    );
  }
}
