// The managed fields of an object. Without them, a later server-side apply by the same manager has
// conflicts, or never removes what its manifest no longer has. They are stored beside the objects,
// so that `kubectl apply` still accepts those.
import type { ManagedFieldsEntry } from '../../../core/api/generated/types.ts';
import { uidOf, type KubernetesObject } from '../../../core/api/meta/object.ts';

/** By the uid that the object had. */
export type FieldOwners = Readonly<Record<string, readonly ManagedFieldsEntry[]>>;

export function fieldOwners(objects: readonly KubernetesObject[]): FieldOwners {
  return Object.fromEntries(
    objects.map((object) => {
      const entries = object.metadata.managedFields ?? [];
      // A status is not restored.
      return [uidOf(object), entries.filter(({ subresource }) => subresource !== 'status')];
    }),
  );
}

export function withFieldOwners(
  objects: readonly KubernetesObject[],
  owners: FieldOwners,
): KubernetesObject[] {
  return objects.map((object) => {
    const entries = owners[uidOf(object)] ?? [];
    if (entries.length === 0) return object;
    return { ...object, metadata: { ...object.metadata, managedFields: [...entries] } };
  });
}
