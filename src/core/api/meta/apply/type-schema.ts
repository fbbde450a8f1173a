// What server-side apply must know of a type: which lists and maps merge, by which keys, and what
// is owned as a whole. The built-in type model implements it, and so can the schema of a custom
// resource.
import { isJsonObject, type Json } from '../object.ts';

export type ScalarSchema = 'string' | 'numeric' | 'boolean' | 'untyped';

/**
 * The forms that a value may have. A typed value has exactly one form, and an untyped value may
 * have several.
 */
export interface TypeSchema {
  readonly map?: MapSchema;
  readonly scalar?: ScalarSchema;
  readonly list?: ListSchema;
}

export interface MapSchema {
  /** Owned as a whole. */
  readonly atomic: boolean;
  /** A declared member. */
  field(name: string): FieldSchema | undefined;
  /** The type of undeclared members. Undefined if they are not allowed. */
  readonly element: TypeSchema | undefined;
}

export interface FieldSchema {
  readonly type: TypeSchema;
  /** The member's path element, `f:name`. */
  readonly element: string;
  /** The value to assume if this field is part of a list item's key and the item omits it. */
  readonly default?: Json;
}

export interface ListSchema {
  /** Atomic lists are owned as a whole; the others by item. */
  readonly atomic: boolean;
  /** Members that identify an item; without any, the list is a set of scalars. */
  readonly keys: readonly string[];
  readonly element: TypeSchema;
}

export type ValueShape = 'map' | 'scalar' | 'list';

/**
 * Classifies a value as a list, map or scalar. If the schema does not allow the value's form,
 * returns a form that the schema allows.
 */
export function valueShapeOf(
  { map, scalar, list }: TypeSchema,
  value: Json | undefined,
): ValueShape {
  if (Array.isArray(value) && list) return 'list';
  if (isJsonObject(value) && map) return 'map';
  if (typeof value !== 'object' && value !== undefined && scalar) return 'scalar';
  return map ? 'map' : scalar ? 'scalar' : 'list';
}

const untypedAtomic: TypeSchema = {
  scalar: 'untyped',
  list: {
    atomic: true,
    keys: [],
    get element() {
      return untypedAtomic;
    },
  },
  map: {
    atomic: true,
    field: () => undefined,
    get element() {
      return untypedAtomic;
    },
  },
};

/** Any value, owned as a whole: what the type model calls `any`. */
export const anyValue: TypeSchema = untypedAtomic;
