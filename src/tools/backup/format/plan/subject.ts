// What a backup or a restore names: a set, or another subject such as a namespace.
import type { ResourceDefinition } from '../../../../core/api/resource-definition.ts';

export interface SetName {
  /** `StatefulSet`, `OrdinalSet`, the kind of `custom`, or another subject, such as `Namespace`. */
  readonly kind: string;
  /** Present for an object whose operator creates the sets. */
  readonly custom?: ResourceDefinition;
  readonly namespace: string;
  readonly name: string;
}
