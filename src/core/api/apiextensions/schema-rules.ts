// The interface through which a kind evaluates its `x-kubernetes-validations`.
import type { StatusCause } from '../generated/types.ts';
import type { Json } from '../meta/object.ts';

export interface SchemaRules {
  /** Validates a value. On an update, `old` is the previous value. */
  validate(value: Json, old: Json | undefined): StatusCause[];
}
