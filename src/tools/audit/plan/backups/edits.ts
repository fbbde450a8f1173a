// Checks whether an object's spec has been edited since a given time. The status survives such an
// edit, so it may describe an earlier spec.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { fieldOf } from '../../../lint/plan/effect/fields.ts';
import { timeOf } from '../inventory.ts';

/**
 * True if the field at `path` has provably not changed since `sinceMs`. The API server records only
 * when a field manager last changed any of its fields, so false does not prove that this field was
 * edited.
 */
export function isUnchangedSince(
  { metadata }: KubernetesObject,
  path: string,
  sinceMs: number,
): boolean {
  if ((metadata.generation ?? 1) === 1) return true;
  const managed = path.replaceAll(/[^.]+/g, 'f:$&');
  const times = (metadata.managedFields ?? [])
    .filter(({ fieldsV1 }) => fieldOf(fieldsV1, managed) !== undefined)
    .map(({ time }) => timeOf(time) ?? Infinity);
  return times.length > 0 && Math.max(...times) <= sinceMs;
}
