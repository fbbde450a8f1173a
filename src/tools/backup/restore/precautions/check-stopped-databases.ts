// A restore in place stops the pods on its PVCs. A database that is outside its PVC is then lost,
// and neither the backup nor the undo brings it back.
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import { nameOf, titleOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { asLoss, type Concern, isLoss } from '../../../../core/base/pure/concern.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import { actionsOn } from '../../../stops/plan/finding-states.ts';
import { lossOnStop } from '../../../stops/plan/lost-data.ts';
import { basisText, stopLossesOf } from '../../../stops/plan/stop-losses.ts';
import { readDataOutside } from '../../../stops/read-databases.ts';
import { examineStops } from '../../../stops/review-stops.ts';
import { StopGate } from '../../../stops/stop-gate.ts';
import { byNamespace, podsUsing } from '../../objects/claim-users.ts';
import { claimsOf, emptyInBackup, spareEmptyWorkloads } from '../in-place/empty-workloads.ts';
import { planInPlace } from '../in-place/in-place-plan.ts';
import { planMember } from '../in-place/restore-member.ts';
import type { RestoredMember } from '../in-place/restored-members.ts';
import { planAfterRollout } from '../in-place/unsafe-stops.ts';
import { setOfMember } from '../request/set-of-member.ts';
import type { CheckedRestore } from './precaution.ts';

export async function databasesOutsideClaims(restore: CheckedRestore): Promise<Concern[]> {
  const { extent } = restore.decision;
  const { client } = restore.cluster;
  if (extent.of === 'missing') return [];
  const claims = restore.selected
    .flatMap(({ wanted }) => wanted.map(({ object }) => object))
    .filter(isClaim);
  const concerns: Concern[] = [];
  for (const near of byNamespace(claims)) {
    const stopped = podsUsing(near, await listPods(client, namespaceOf(near[0]!))).filter(
      (pod) => extent.of !== 'member' || ordinalOf(pod) === extent.ordinal,
    );
    const found = restore.isDryRun
      ? await readDataOutside(client, stopped)
      : await examineStops(restore.cluster, stopped, restore.work);
    concerns.push(...stopLossesOf(found).filter((concern) => !isLoss(concern)));
    const lost = found.find((finding) => actionsOn(finding).stop === 'ask');
    if (lost) {
      const { message, remedy } = lossOnStop(lost.pod, lost.outside);
      const details = { object: titleOf(lost.pod), remedy };
      concerns.push(asLoss('data-not-on-pvc', message + basisText(lost), details));
    } else concerns.push(...(await strayDatabases(stopped, restore)));
  }
  return concerns;
}

/** The databases of any program whose PVCs are empty. */
async function strayDatabases(pods: readonly Pod[], restore: CheckedRestore): Promise<Concern[]> {
  const found = await new StopGate(restore.cluster, 'restore', restore.work).search(pods);
  if (found.length === 0) return [];
  const claims = await claimsToReplace(restore);
  const replaced = pods.filter((pod) => claimNames(pod).some((claim) => claims.includes(claim)));
  const lost = found.find(({ object }) => replaced.some((pod) => object === `pod/${nameOf(pod)}`));
  return lost ? [lost] : [];
}

/** Without those of the workloads that are left running, because the backup is empty too. */
async function claimsToReplace(restore: CheckedRestore): Promise<string[]> {
  const { cluster, backup, decision, isDryRun } = restore;
  const { extent } = decision;
  const subject = decision.to.subject!;
  // The restore itself reports what these steps find.
  const work = { ...restore.work, warn: () => {} };
  const plan = await planAfterRollout<{ readonly members: readonly RestoredMember[] }>((own) => {
    if (extent.of !== 'member') return planInPlace(cluster, { backup, subject, decision }, own);
    const { ordinal } = extent;
    return planMember(
      cluster,
      { backup, set: setOfMember(backup, subject, ordinal), ordinal },
      own,
    );
  }, work);
  if (!isDryRun)
    return claimsOf((await spareEmptyWorkloads(cluster, { ...plan, backup }, work)).members);
  const spared = await emptyInBackup(cluster.client, { ...plan, backup }, work);
  const kept = claimsOf(spared.flatMap(({ members }) => members));
  return claimsOf(plan.members).filter((claim) => !kept.includes(claim));
}
