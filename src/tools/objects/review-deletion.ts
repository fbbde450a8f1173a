// Says what a deletion would do to the data in volumes, and to the databases outside them.
import type { Pod } from '../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { groupKindOf } from '../lint/plan/object-names.ts';
import { stopLossesOf } from '../stops/plan/stop-losses.ts';
import { readDataOutside } from '../stops/read-databases.ts';
import { outagesAfterDeletion } from '../stops/review-requested.ts';
import { examineStops, readDatabasePods } from '../stops/review-stops.ts';
import { fatesAfterDeletion } from './plan/claim-fates.ts';
import { reviewData, distinct, unfinishedCheck, type DataReview } from './review-data.ts';

/**
 * A pod is meant to return with its data, so its loss needs a confirmation. Whoever deletes a whole
 * workload is only warned that its PVCs do not keep the database.
 */
export async function reviewDeletion(
  cluster: OpenCluster,
  targets: readonly KubernetesObject[],
  { orphans }: { orphans: boolean },
): Promise<DataReview> {
  const { client } = cluster;
  const review = await reviewData(client, targets, (known) =>
    fatesAfterDeletion(targets, known, { orphans }),
  );
  const pods = targets.filter((object): object is Pod => groupKindOf(object) === '/Pod');
  try {
    const [examined, outages] = await Promise.all([
      examineStops(cluster, pods),
      outagesAfterDeletion(client, pods),
    ]);
    const concerns = [...review.concerns, ...stopLossesOf(examined), ...outages];
    for (const workload of orphans ? [] : targets) {
      const found = await readDataOutside(client, await readDatabasePods(client, workload));
      concerns.push(...stopLossesOf(found, 'delete'));
    }
    return { ...review, concerns };
  } catch (error) {
    return { ...review, concerns: distinct([...review.concerns, unfinishedCheck(error)]) };
  }
}
