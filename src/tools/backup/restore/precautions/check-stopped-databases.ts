// A restore in place stops the pods on its PVCs. A database that is outside its PVC is then lost,
// and neither the backup nor the undo brings it back.
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import { namespaceOf } from '../../../../core/api/meta/object.ts';
import { ordinalOf } from '../../../../statefulset/controller/plan/identity.ts';
import { actionsOn } from '../../../stops/plan/finding-states.ts';
import { lossOnStop } from '../../../stops/plan/lost-data.ts';
import { basisText, stopLossesOf } from '../../../stops/plan/stop-losses.ts';
import { readDataOutside } from '../../../stops/read-databases.ts';
import { examineStops } from '../../../stops/review-stops.ts';
import { byNamespace, podsUsing } from '../../objects/claim-users.ts';
import { listPods } from '../../objects/list-pods.ts';
import { warning, type CheckedRestore, type Concern } from './precaution.ts';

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
    concerns.push(...stopLossesOf(found).warnings.map(warning));
    const lost = found.find((finding) => actionsOn(finding).stop === 'ask');
    if (!lost) continue;
    const { message, action } = lossOnStop(lost.pod, lost.outside);
    concerns.push({ loss: { reason: message + basisText(lost), advice: action } });
  }
  return concerns;
}
