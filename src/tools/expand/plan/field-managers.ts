// Gives the fields that an expansion has written back to their managers. The next server-side apply
// of another size would otherwise conflict with ours.
import type { ManagedFieldsEntry } from '../../../core/api/generated/types.ts';
import {
  difference,
  differenceBelow,
  EMPTY_SET,
  fieldSetOf,
  isEmptySet,
  union,
} from '../../../core/api/meta/apply/field-set.ts';
import {
  encodeManagers,
  storedManagers,
  withOwnedFields,
  type Manager,
} from '../../../core/api/meta/apply/managers.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';

/** It owns fields only until they are given back, so it marks that work as unfinished. */
export const EXPAND_MANAGER = 'ordinal-expand';
/** On an object whose size was patched: the managers of that field, until they have it back. */
export const MANAGERS_ANNOTATION = 'ordinal.dev/size-managers';

const managersOf = (entries: readonly ManagedFieldsEntry[] | undefined) => [
  ...storedManagers(entries).values(),
];
const isOurs = ({ manager }: Pick<ManagedFieldsEntry, 'manager'>) => manager === EXPAND_MANAGER;
const fieldsOf = (managers: readonly Manager[]) =>
  managers.map(({ fields }) => fields).reduce(union, EMPTY_SET);
const byId = (managers: readonly Manager[]) =>
  new Map(managers.filter(({ fields }) => !isEmptySet(fields)).map((one) => [one.id, one]));

export const hasOurFields = ({ metadata }: KubernetesObject) =>
  metadata.managedFields?.some(isOurs) === true;

/** The managers of the fields at and below these paths, each with only those fields. */
export function managersOfPaths(
  { metadata }: KubernetesObject,
  paths: readonly (readonly string[])[],
): ManagedFieldsEntry[] {
  const roots = fieldSetOf(...paths.map((path) => path.map((field) => `f:${field}`)));
  const parts = managersOf(metadata.managedFields).map((one) =>
    withOwnedFields(one, difference(one.fields, differenceBelow(one.fields, roots))),
  );
  return encodeManagers(byId(parts)) ?? [];
}

/**
 * The object's managers without ours, and with the `earlier` ones. A field that somebody else has
 * changed since our write stays theirs.
 */
export function restoredManagers(
  { metadata }: KubernetesObject,
  earlier: readonly ManagedFieldsEntry[] | undefined,
): ManagedFieldsEntry[] {
  const present = managersOf(metadata.managedFields);
  const others = present.filter((one) => !isOurs(one));
  const updaters = others.filter(({ operation }) => operation === 'Update');
  const taken = difference(fieldsOf(updaters), fieldsOf(present.filter(isOurs)));
  const managers = byId(others);
  for (const one of managersOf(earlier)) {
    if (one.subresource === 'status' || isOurs(one)) continue;
    const now = managers.get(one.id);
    const fields = union(now?.fields ?? EMPTY_SET, difference(one.fields, taken));
    if (!isEmptySet(fields)) managers.set(one.id, withOwnedFields(now ?? one, fields));
  }
  // The API server ignores an empty list, and takes one empty entry to mean no managers.
  return encodeManagers(managers) ?? [{}];
}
