// Changes the size in a PVC or an OrdinalSet, and leaves that field with its managers.
import type { ManagedFieldsEntry } from '../../core/api/generated/types.ts';
import { namespacedName, uidOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { annotationOf } from '../../core/api/ordinal/move-record.ts';
import type { ResourceClient } from '../../core/client/client.ts';
import { retryOnConflict } from '../../core/client/retry-on-conflict.ts';
import {
  EXPAND_MANAGER,
  hasOurFields,
  MANAGERS_ANNOTATION,
  managersOfPaths,
  restoredManagers,
} from './plan/field-managers.ts';

/** Controllers write the status of a PVC or a set several times while a volume grows. */
export const CONFLICTS_MAX = 20;

interface SizePatch<T> {
  /** The fields of the spec to merge into this version of the object. */
  readonly specOf: (object: T) => object;
  readonly isDryRun?: boolean;
}

export async function patchSize<T extends KubernetesObject>(
  api: ResourceClient<T>,
  read: T,
  { specOf, isDryRun = false }: SizePatch<T>,
): Promise<void> {
  const name = namespacedName(read);
  const patched = await retryOnConflict(CONFLICTS_MAX, async (isRetry) => {
    const object = isRetry ? await api.get(name) : read;
    const spec = specOf(object);
    const managers = managersOfPaths(object, leafPaths({ spec }));
    const [{ manager, operation, subresource } = {}] = managers;
    // A patch in the name of the only manager changes no ownership, unless that manager applies.
    const isInName = managers.length === 1 && operation === 'Update' && !subresource && manager;
    const needsNote = !isInName && annotationOf(object, MANAGERS_ANNOTATION) === undefined;
    const metadata = {
      uid: uidOf(read),
      resourceVersion: object.metadata.resourceVersion,
      ...(needsNote && { annotations: { [MANAGERS_ANNOTATION]: JSON.stringify(managers) } }),
    };
    const options = { fieldManager: isInName ? manager : EXPAND_MANAGER, dryRun: isDryRun };
    return await api.patch(name, { type: 'merge', body: { metadata, spec } }, options);
  });
  if (!isDryRun) await returnSizeField(api, patched);
}

/** A merge patch replaces a list as a whole. */
function leafPaths(value: unknown): string[][] {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return [[]];
  return Object.entries(value).flatMap(([key, member]) =>
    leafPaths(member).map((path) => [key, ...path]),
  );
}

/** Finishes `patchSize`, also that of a command that was killed. */
export async function returnSizeField<T extends KubernetesObject>(
  api: ResourceClient<T>,
  object: T,
): Promise<void> {
  const note = annotationOf(object, MANAGERS_ANNOTATION);
  if (note !== undefined) await returnFields(api, object, JSON.parse(note) as ManagedFieldsEntry[]);
}

/** Gives all fields that we own to the `earlier` managers. */
export async function returnFields<T extends KubernetesObject>(
  api: ResourceClient<T>,
  read: T,
  earlier: readonly ManagedFieldsEntry[] | undefined,
): Promise<void> {
  const name = namespacedName(read);
  await retryOnConflict(CONFLICTS_MAX, async (isRetry) => {
    const object = isRetry ? await api.get(name) : read;
    if (!hasOurFields(object) && annotationOf(object, MANAGERS_ANNOTATION) === undefined) return;
    const metadata = {
      uid: uidOf(read),
      resourceVersion: object.metadata.resourceVersion,
      annotations: { [MANAGERS_ANNOTATION]: null },
      ...(hasOurFields(object) && { managedFields: restoredManagers(object, earlier) }),
    };
    await api.patch(name, { type: 'merge', body: { metadata } }, { fieldManager: EXPAND_MANAGER });
  });
}
