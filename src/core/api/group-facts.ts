// The metadata of upstream's Go structs and markers that the client package lacks. Only `npm run
// generate` reads it, to build the tables in src/core/api/generated that decoding, patches,
// server-side apply and OpenAPI use.
import type { Json } from './meta/object.ts';

export interface GroupFacts {
  /** The client package's model of each kind. All types that they refer to are generated. */
  readonly models: readonly string[];
  /** The metadata of each type, keyed by the type's name in types.ts. */
  readonly types: Readonly<Record<string, TypeFacts>>;
}

export interface TypeFacts {
  /**
   * The field names in the order of their protobuf numbers. A field has an explicit number (`=7`)
   * only if that is not the previous field's number plus one. See meta/protobuf/field-numbers.ts.
   */
  readonly numbers: string;
  /** The Go name, if it differs. */
  readonly goName?: string;
  /** An embedded Go struct, which has the listed fields or all `except` the listed ones. */
  readonly embeds?: EmbeddedGoStruct;
  /** Server-side apply treats the struct as one unit with a single ownership entry. */
  readonly structType?: 'atomic';
  /** The fields that have metadata, in struct order. `always` fields are added in this order. */
  readonly fields?: Readonly<Record<string, FieldFacts>>;
}

export interface EmbeddedGoStruct {
  readonly struct: string;
  readonly only?: readonly string[];
  readonly except?: readonly string[];
}

export interface FieldFacts {
  /** The named Go string type of the value or its items. The default package is `v1`. */
  readonly goType?: string;
  /** The named Go type of the whole list or map. */
  readonly goWhole?: string;
  /** A quantity, or a list or map of them. */
  readonly quantity?: true;
  /** A pointer in Go, so that its zero value differs from unset. */
  readonly pointer?: true;
  /** The value that is serialized when the field is unset. */
  readonly always?: Json;
  /** Marks a required field that is still omitted from JSON when it is empty. */
  readonly omitEmpty?: true;
  /** The allowed values, sorted. They appear in OpenAPI; the kind's rules enforce them. */
  readonly enum?: readonly string[];
  /** The default that OpenAPI declares. */
  readonly default?: Json;
  /** Suppresses the default that OpenAPI would otherwise derive. */
  readonly noDefault?: true;
  /** `replace` is for maps; lists without a strategy are replaced whole. */
  readonly patchStrategy?: 'merge' | 'replace' | 'retainKeys' | 'merge,retainKeys';
  /** The field that identifies an item. A merging list of scalars has none. */
  readonly patchMergeKey?: string;
  /**
   * The list type for server-side apply, which the fields below also configure. A list with
   * `listMapKeys` has the type `map` instead.
   */
  readonly listType?: 'set';
  readonly listMapKeys?: readonly string[];
  /** The default values of those `listMapKeys` that an item may omit. */
  readonly keyDefaults?: Readonly<Record<string, string>>;
  readonly mapType?: 'atomic';
  /** Makes this field granular, although its type is atomic elsewhere. */
  readonly structType?: 'granular';
}

/** A field that the client package lacks, because a later version of Kubernetes has added it. */
export interface LaterField {
  readonly since: string;
  /** As in the type model, such as `[]string`. A final `!` marks a required field. */
  readonly type: string;
  /** Its protobuf number. */
  readonly number: number | string;
  readonly text: string;
  readonly facts?: FieldFacts;
}
