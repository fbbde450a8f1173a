// The API server accepts a set whose name is too long for the revision label of its pods (SS-122).
import { nameOf, type KubernetesObject } from '../meta/object.ts';

/**
 * The maximum length of a set's name. A label value can have 63 characters, and the revision label
 * adds a dash and a ten-character hash to the name.
 */
export const SET_NAME_LENGTH_MAX = 52;

/**
 * Explains why the pods of a StatefulSet or an OrdinalSet are rejected if its name is too long. The
 * text is a clause to embed in a message.
 */
export function nameLengthFault(set: KubernetesObject): string | undefined {
  const { length } = nameOf(set);
  if (length <= SET_NAME_LENGTH_MAX || !/^(Stateful|Ordinal)Set$/.test(set.kind)) return undefined;
  return (
    `the name of the set is too long: with ${length} characters, ` +
    'the label controller-revision-hash of its pods exceeds the limit of 63'
  );
}
