// The object that a user edits in order to change a set.
import { controllerOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';

/** An operator would revert an edit of its set, after that has restarted a member. */
export function editedObjectOf(set: AnySet) {
  const { apiVersion = '', kind, name } = controllerOf(set) ?? {};
  return kind ? { apiVersion, kind, metadata: { namespace: namespaceOf(set), name } } : set;
}
