// Refuses a move that would lose a database, because only the data of PVCs is copied.
import { isControlledBy } from '../../core/api/meta/object.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { memberOf } from '../../core/volume-copy/plan/member.ts';
import { ordinalOf } from '../../statefulset/controller/plan/identity.ts';
import { stopLossesOf, type PodWithDataOutside } from '../stops/plan/stop-losses.ts';
import { reasonsAgainstStop } from '../stops/plan/stop-reasons.ts';
import { readDataOutside } from '../stops/read-databases.ts';
import type { SideView } from './plan/view.ts';
import type { PodOperations } from './pod-operations.ts';
import type { MoveCluster } from './site.ts';

/**
 * Returns the warnings, and throws OrdinalError `ORD_MOVE_REFUSED`. A dry run has no `operations`,
 * because it starts no helper pod.
 */
export async function refuseLostDatabases(
  site: MoveCluster,
  { set, pods, claims }: SideView,
  operations?: Pick<PodOperations, 'hasOwnFiles'>,
): Promise<readonly string[]> {
  const guessed: PodWithDataOutside[] = [];
  const members = pods.filter((pod) => isControlledBy(pod, set));
  for (const found of await readDataOutside(site.client, members)) {
    const [reason] = reasonsAgainstStop(found, ['data-not-on-pvc']);
    const member = memberOf(set, ordinalOf(found.pod), found.pod);
    if (!reason || (await operations?.hasOwnFiles(site, { ...found, member, claims }))) continue;
    if (reason.isGuess) {
      guessed.push(found);
      continue;
    }
    const unseen = operations ? '' : '; a dry run does not look for its files on the PVC';
    throw new OrdinalError('ORD_MOVE_REFUSED', reason.message, { action: reason.action + unseen });
  }
  return stopLossesOf(guessed).warnings;
}
