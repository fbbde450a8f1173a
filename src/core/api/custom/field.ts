// Declares the fields of a custom kind. Each declaration yields both a schema for the API server
// and a TypeScript type.
import { withDefaults } from '../apiextensions/schema-defaults.ts';
import type { Condition, JSONSchemaProps, ValidationRule } from '../generated/types.ts';
import type { Json } from '../meta/object.ts';

/** Whether a field must be set, gets a default, or may be absent. */
type Presence = 'required' | 'defaulted' | 'optional';

/**
 * A field of a custom kind. `Read` is its type in objects from the server, and `Written` is the
 * type that clients may send.
 */
export interface Field<Read = unknown, Written = Read, P extends Presence = Presence> {
  readonly schema: JSONSchemaProps;
  readonly presence: P;
  /** Exists only to carry the types for the compiler, and is never set at run time. */
  readonly types?: { readonly read: Read; readonly written: Written };
}

export type ReadOf<F extends Field> = NonNullable<F['types']>['read'];
export type WrittenOf<F extends Field> = NonNullable<F['types']>['written'];

export interface FieldOptions<Written> {
  /** The description that `kubectl explain` prints. */
  readonly description?: string;
  readonly default?: Written;
  /** Without this or a default the field is required. */
  readonly optional?: true;
  /** CEL validation rules, such as `{ rule: 'self >= oldSelf', message: 'can only grow' }`. */
  readonly rules?: readonly ValidationRule[];
}

type Limits<Name extends keyof JSONSchemaProps> = Readonly<Pick<JSONSchemaProps, Name>>;
type TextOptions = FieldOptions<string> & Limits<'minLength' | 'maxLength' | 'pattern' | 'format'>;
type NumberOptions = FieldOptions<number> & Limits<'minimum' | 'maximum' | 'multipleOf'>;
type MapOptions<W> = FieldOptions<Readonly<Record<string, W>>> &
  Limits<'minProperties' | 'maxProperties'>;
interface ListOptions<W> extends FieldOptions<readonly W[]>, Limits<'minItems' | 'maxItems'> {
  /**
   * Forbids duplicate items. Use `true` for scalars, or list the fields that identify an object.
   */
  readonly unique?: true | readonly (keyof W & string)[];
}

type PresenceOf<O> = O extends { default: unknown }
  ? 'defaulted'
  : O extends { optional: true }
    ? 'optional'
    : 'required';

/** Lets the compiler refuse an option that is misspelt. */
type Exactly<O, Known> = O & Record<Exclude<keyof O, keyof Known>, never>;
type NoOptions = Record<never, never>;

type Fields = Readonly<Record<string, Field>>;
type Having<F extends Fields, P> = {
  [K in keyof F]: F[K]['presence'] extends P ? K : never;
}[keyof F];
type Flat<T> = { [K in keyof T]: T[K] } & {};
type ReadObject<F extends Fields> = Flat<
  { [K in Having<F, 'required' | 'defaulted'>]: ReadOf<F[K]> } & {
    [K in Having<F, 'optional'>]?: ReadOf<F[K]> | undefined;
  }
>;
type WrittenObject<F extends Fields> = Flat<
  { [K in Having<F, 'required'>]: WrittenOf<F[K]> } & {
    [K in Having<F, 'defaulted' | 'optional'>]?: WrittenOf<F[K]> | undefined;
  }
>;

function make<Read, Written, O>(
  base: JSONSchemaProps,
  options: FieldOptions<unknown> = {},
): Field<Read, Written, PresenceOf<O>> {
  const { optional, rules, ...rest } = options;
  const schema = { ...base, ...rest, ...(rules && { 'x-kubernetes-validations': [...rules] }) };
  // Apply nested defaults to the default value here, because the API server validates a default
  // without applying them.
  if (schema.default !== undefined) schema.default = withDefaults(schema.default as Json, schema);
  const presence = rest.default !== undefined ? 'defaulted' : optional ? 'optional' : 'required';
  return { schema, presence: presence as PresenceOf<O> };
}

const plain =
  <T, Known extends FieldOptions<T>>(base: JSONSchemaProps) =>
  <const O extends Known | NoOptions = NoOptions>(options?: Exactly<O, Known> & Known) =>
    make<T, T, O>(base, options);

function object<
  F extends Fields,
  const O extends FieldOptions<WrittenObject<F>> | NoOptions = NoOptions,
>(fields: F, options?: Exactly<O, FieldOptions<unknown>> & FieldOptions<WrittenObject<F>>) {
  const entries = Object.entries(fields);
  const properties = Object.fromEntries(entries.map(([name, { schema }]) => [name, schema]));
  const required = entries.filter(([, one]) => one.presence === 'required').map(([name]) => name);
  const base = { type: 'object', properties, ...(required.length > 0 && { required }) };
  return make<ReadObject<F>, WrittenObject<F>, O>(base, options);
}

function array<F extends Field, const O extends ListOptions<WrittenOf<F>> | NoOptions = NoOptions>(
  item: F,
  options?: Exactly<O, ListOptions<unknown>> & ListOptions<WrittenOf<F>>,
) {
  const { unique, ...rest }: ListOptions<WrittenOf<F>> = options ?? {};
  const base: JSONSchemaProps = { type: 'array', items: item.schema };
  if (unique) base['x-kubernetes-list-type'] = unique === true ? 'set' : 'map';
  if (unique && unique !== true) base['x-kubernetes-list-map-keys'] = [...unique];
  return make<readonly ReadOf<F>[], readonly WrittenOf<F>[], O>(base, rest);
}

function map<F extends Field, const O extends MapOptions<WrittenOf<F>> | NoOptions = NoOptions>(
  value: F,
  options?: Exactly<O, MapOptions<unknown>> & MapOptions<WrittenOf<F>>,
) {
  type Of<T> = Readonly<Record<string, T>>;
  const base = { type: 'object', additionalProperties: value.schema };
  return make<Of<ReadOf<F>>, Of<WrittenOf<F>>, O>(base, options);
}

function oneOf<const T extends string, const O extends FieldOptions<T> | NoOptions = NoOptions>(
  words: readonly T[],
  options?: Exactly<O, FieldOptions<T>> & FieldOptions<NoInfer<T>>,
) {
  // Setting `maxLength` keeps the estimated cost of CEL rules low.
  const maxLength = Math.max(...words.map((word) => word.length));
  return make<T, T, O>({ type: 'string', enum: [...words], maxLength }, options);
}

function unchecked<T extends object>(options: Omit<FieldOptions<T>, 'default'> = {}) {
  const base = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  return make<T, T, { optional: true }>(base, { ...options, optional: true });
}

const string = plain<string, TextOptions>({ type: 'string' });
const integer = plain<number, NumberOptions>({ type: 'integer' });

function conditions(): Field<readonly Condition[], readonly Condition[], 'optional'> {
  const condition = object({
    type: string({
      maxLength: 316,
      description: 'The aspect that the condition describes, such as Ready.',
    }),
    status: oneOf(['True', 'False', 'Unknown'], { description: 'Whether the condition holds.' }),
    reason: string({
      maxLength: 1024,
      description: 'A CamelCase identifier of the cause, for programs.',
    }),
    message: string({ maxLength: 32_768, description: 'The details, for people.' }),
    lastTransitionTime: string({
      format: 'date-time',
      description: 'When the status last changed.',
    }),
    observedGeneration: integer({
      minimum: 0,
      optional: true,
      description: 'The metadata.generation that the condition refers to.',
    }),
  });
  const description = 'The latest observations of the state of this object.';
  return array(condition, { unique: ['type'], optional: true, description });
}

const QUANTITY = String.raw`^\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]{1,2})?$`;

/** The field builders for `defineCustomKind`. */
export const field = {
  string,
  integer,
  number: plain<number, NumberOptions>({ type: 'number' }),
  boolean: plain<boolean, FieldOptions<boolean>>({ type: 'boolean' }),
  /** Text such as `10Gi`; rules read it with `quantity(self)`. */
  quantity: plain<string, FieldOptions<string>>({
    type: 'string',
    pattern: QUANTITY,
    maxLength: 32,
  }),
  /** A string enum. */
  oneOf,
  object,
  array,
  /** An object with any keys. */
  map,
  /** An optional object that the server stores without validation: `unchecked<Affinity>()`. */
  unchecked,
  /** An optional list for `setCondition`. */
  conditions,
};
