// `ordinal scale`: sets the number of replicas, and says what happens to the data.
import type { Scale } from '../../core/api/generated/types.ts';
import { nameOf, namespacedName } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { systemClock } from '../../core/base/clock.ts';
import type { Client } from '../../core/client/client.ts';
import { scaleObject } from '../../core/client/scale-object.ts';
import { reviewScaling } from '../../tools/apply/review-change.ts';
import { stepWriter } from '../../tools/explain/write-step.ts';
import { kindAndNameOf } from '../../tools/lint/plan/object-names.ts';
import type { ScaleChange } from '../../tools/objects/plan/claim-fates.ts';
import {
  argumentError,
  qualifiedKind,
  readSelected,
  selectByArguments,
  type SelectedObject,
} from '../../tools/objects/select-objects.ts';
import { announceChange } from '../chosen-cluster.ts';
import { reachCluster } from '../reach-cluster.ts';
import { confirmRisks, type DataLossOptions, printOutlookOfScaling } from './about-data.ts';
import { printLine, reportRefusal } from './output.ts';

export interface ScaleOptions extends DataLossOptions {
  readonly replicas: number;
}

export async function scale(words: readonly string[], options: ScaleOptions): Promise<void> {
  const cluster = await reachCluster(options);
  const { client } = cluster;
  announceChange('scaling', cluster);
  const selections = await selectByArguments(cluster, words, { isChange: true });
  if (selections.some(({ name }) => !name)) throw argumentError('no name was given');
  const found = await readSelected(client, selections, reportRefusal);
  const changes = await Promise.all(
    found.map((object) => changeOf(client, object, options.replicas)),
  );
  const review = await reviewScaling(cluster, changes, {
    clock: systemClock,
    writeStep: stepWriter(options),
  });
  await confirmRisks(review, options);
  for (const { resource, object } of found) {
    await scaleObject(client.resource(resource), namespacedName(object), options.replicas);
    await printLine(`${qualifiedKind(resource)}/${nameOf(object)} scaled`);
  }
  printOutlookOfScaling(review, options);
}

async function changeOf(
  client: Client,
  { resource, object }: SelectedObject,
  to: number,
): Promise<ScaleChange> {
  const name = { ...namespacedName(object), subresource: 'scale' };
  const live: Scale | undefined = await client
    .resource(resource)
    .get(name)
    .catch(ignoring(isNotFound));
  if (!live)
    throw argumentError(
      `${kindAndNameOf(object)} cannot be scaled`,
      'name a set, a Deployment or another kind that has replicas',
    );
  return { object, from: live.spec?.replicas ?? 0, to };
}
