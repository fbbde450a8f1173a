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
  const accepted = new Set<string>();
  for (const { object } of created.flatMap(({ wanted }) => wanted)) {
    const paths = podTemplateOf(object) ? fieldPaths(object, object.kind) : [];
    // Most workloads have the same fields, so the server is asked only about new ones.
    if (paths.every((path) => accepted.has(path))) continue;
    const kind = await kinds.find(object);
    const fields = kind ? await unknownFieldsOf(client, object, collectionOf(object, kind)) : [];
    if (fields.length === 0) for (const path of paths) accepted.add(path);
    if (fields.length === 0 || (await exists(object))) continue;
    const message = `${titleOf(object)} would lose ${fields.join(', ')}, which this cluster does not know`;
    const remedy = 'restore into a cluster of a later version, or upgrade this one';
    concerns.push(asLoss('unknown-field', message, { object: titleOf(object), remedy }));
  }
  return concerns;
}

/** The paths of all fields, without the positions in lists and what is below `metadata`. */
function fieldPaths(value: unknown, path: string): string[] {
  if (typeof value !== 'object' || value === null || path.endsWith('.metadata')) return [path];
  const below = Object.entries(value).flatMap(([key, member]) =>
    fieldPaths(member, Array.isArray(value) ? path : `${path}.${key}`),
  );
  return [path, ...below];
}
