// An older cluster drops the pod fields that it does not know, such as the owner of a key's file.
import { podTemplateOf } from '../../../../core/api/core/pod/pod-specs.ts';
import { titleOf } from '../../../../core/api/meta/object.ts';
import { asLoss, type Concern } from '../../../../core/base/pure/concern.ts';
import { KindFinder } from '../../../../core/client/kind-finder.ts';
import { unknownFieldsOf } from '../../../../core/client/unknown-fields.ts';
import { collectionOf } from '../objects/create-objects.ts';
import type { CheckedRestore } from './precaution.ts';

export async function droppedFields({ cluster, created, exists }: CheckedRestore) {
  const { client } = cluster;
  const kinds = new KindFinder(client);
  const concerns: Concern[] = [];
  for (const { object } of created.flatMap(({ wanted }) => wanted)) {
    const kind = podTemplateOf(object) && (await kinds.find(object));
    const fields = kind ? await unknownFieldsOf(client, object, collectionOf(object, kind)) : [];
    if (fields.length === 0 || (await exists(object))) continue;
    const message = `${titleOf(object)} would lose ${fields.join(', ')}, which this cluster does not know`;
    const remedy = 'restore into a cluster of a later version, or upgrade this one';
    concerns.push(asLoss('unknown-field', message, { object: titleOf(object), remedy }));
  }
  return concerns;
}
