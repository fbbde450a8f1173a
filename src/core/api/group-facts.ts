// What is to be said of the types of an API group beyond the client package: how upstream's Go
// structs and their markers have them. `npm run generate` makes the tables of
// src/core/api/generated of it, which decoding, patches, server-side apply and OpenAPI read;
// nothing else reads it.
import type { Json } from './meta/object.ts';

export interface GroupFacts {
  /** Of the client package, each kind one: all types that they reach are generated. */
  readonly models: readonly string[];
  /** By their names in types.ts. */
  readonly types: Readonly<Record<string, TypeFacts>>;
}

export interface TypeFacts {
  /**
   * The fields in the order of their protobuf numbers. A number is said (`=7`) where it does not
   * follow the one before; see meta/protobuf/field-numbers.ts.
   */
  readonly numbers: string;
  /** What Go calls it, where that is not the name here. */
  readonly goName?: string;
  /** A struct inside, without a name of its own, with these fields or all `except` these. */
  readonly embeds?: Embedding;
  /** Server-side apply owns it as a whole. */
  readonly structType?: 'atomic';
  /**
   * Those of which there is something to say, as in the struct. Where several are `always` there,
   * objects get them in this order.
   */
  readonly fields?: Readonly<Record<string, FieldFacts>>;
}

export interface Embedding {
  readonly struct: string;
  readonly only?: readonly string[];
  readonly except?: readonly string[];
}

export interface FieldFacts {
  /** The named string type of its value, or of its items; of `v1` without a package. */
  readonly goType?: string;
  /** The same for a list or map that has a name as a whole. */
  readonly goWhole?: string;
  /** A quantity, or a list or map of them. */
  readonly quantity?: true;
  /** In Go: so its zero value is a value, and not the same as none. */
  readonly pointer?: true;
  /** Written although nobody has set it, as this. */
  readonly always?: Json;
  /** Required, and left out all the same when it is empty. */
  readonly omitEmpty?: true;
  /** The words that it takes, sorted. Schemas tell them; the rules of the kind decide. */
  readonly enum?: readonly string[];
  /** Declared beside the field, for schemas. */
  readonly default?: Json;
  /** Schemas tell none, though one would follow from the rest. */
  readonly noDefault?: true;
  /** `replace` is for maps; lists without a strategy are replaced whole. */
  readonly patchStrategy?: 'merge' | 'replace' | 'retainKeys' | 'merge,retainKeys';
  /** What identifies an item; a list of scalars that merges has none. */
  readonly patchMergeKey?: string;
  /** For server-side apply, as the rest: items are a set. With `listMapKeys` they are a map. */
  readonly listType?: 'set';
  readonly listMapKeys?: readonly string[];
  /** Values of keys that may be left out. */
  readonly keyDefaults?: Readonly<Record<string, string>>;
  readonly mapType?: 'atomic';
  /** Though its type is atomic elsewhere. */
  readonly structType?: 'granular';
}
