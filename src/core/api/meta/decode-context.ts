// The state of one decoding: the current path, the unknown fields, and the style of errors.
import { embeddedIn, goStruct, goTypeName } from './go-names.ts';
import { isNumber, type Json } from './object.ts';
import { FIELD_WARNINGS_MAX } from './parse-json.ts';
import { jsonKind } from './patch/patch-error.ts';
import { QuantityError } from './quantity.ts';
import type { TypeModel, TypeRef } from './type-model.ts';

/** Members and positions from the root of an object to a value. */
export type ValuePath = readonly (string | number)[];

/** A value does not fit its type; the message is upstream's. */
export class DecodeError extends Error {
  override name = 'DecodeError';
  /** The path of the invalid value, which some messages do not include. */
  path: ValuePath = [];
}

/** How upstream words a mismatch: its JSON decoder, or its converter for strategic patches. */
export type DecodeStyle = 'json' | 'converter';

export interface DecodeContext {
  readonly model: TypeModel;
  /** Name of the root's type. */
  readonly type: string;
  readonly style: DecodeStyle;
  /** Members and positions from the root to the current value. */
  readonly path: (string | number)[];
  /** Paths of members the type does not have. */
  readonly unknown: (readonly (string | number)[])[];
  /**
   * Skips values of a wrong type instead of failing, in order to look for a later error that would
   * abort Go's decoder immediately.
   */
  readonly isLenient?: boolean;
}

/** Remembers that the current object has no member `name`. */
export function recordUnknown(context: DecodeContext, name: string): void {
  if (context.unknown.length < FIELD_WARNINGS_MAX) context.unknown.push([...context.path, name]);
}

/** Formats a path, such as `spec.containers[0].image`. */
export function pathText(path: readonly (string | number)[]): string {
  let text = '';
  for (const part of path) {
    text += typeof part === 'number' ? `[${part}]` : text === '' ? part : `.${part}`;
  }
  return text;
}

/**
 * Returns a message for users. It replaces upstream's message for an invalid quantity, which quotes
 * a regular expression and does not name the field.
 */
export function plainMessage({ cause, path, message }: DecodeError): string {
  return cause instanceof QuantityError
    ? `${pathText(path)} must be a quantity such as 10Gi, 10G or 500m`
    : message;
}

/** Names the field and the value in `decoded` that failed to decode, as validation errors do. */
export function decodeFault({ cause, path, message }: DecodeError, decoded: unknown): string {
  const value = path.reduce(
    (parent, part) => Reflect.get(Object(parent), part) as unknown,
    decoded,
  );
  const isUnquoted = typeof value !== 'object' && message.endsWith('of type string');
  const remedy =
    cause instanceof QuantityError
      ? 'must be a quantity such as 10Gi, 10G or 500m'
      : isUnquoted
        ? 'must be a string, so put it in quotes'
        : message;
  const shown = JSON.stringify(value)?.slice(0, VALUE_LENGTH_MAX);
  return `${pathText(path)}: Invalid value: ${shown}: ${remedy}`;
}

/** A misplaced value may be a whole file. */
const VALUE_LENGTH_MAX = 100;

interface Location {
  /** Go's name of the struct whose field is decoded. */
  readonly struct: string;
  /** The Go path to the field. It has only field names, including the names of embedded structs. */
  readonly fields: readonly string[];
  readonly typeName: string;
  readonly type: TypeRef;
}

function locate({ model, type: root, path }: DecodeContext): Location {
  let type: TypeRef = { form: 'object', name: root };
  let struct = '';
  let field = '';
  const fields: string[] = [];
  for (const part of path) {
    if (type.form === 'object') {
      const owner: string = type.name;
      const name = String(part);
      const embedded = embeddedIn(owner, name);
      if (embedded !== undefined) fields.push(embedded);
      fields.push(name);
      struct = goStruct(owner);
      field = `${owner}.${name}`;
      type = model.type(owner)?.fields.get(name)?.type ?? { form: 'scalar', scalar: 'any' };
    } else if (type.form === 'list') type = type.item;
    else if (type.form === 'map') type = type.value;
  }
  return { struct, fields, type, typeName: goTypeName(type, field) };
}

function isNumeric({ type }: Location): boolean {
  return (
    type.form === 'scalar' && ['int32', 'int64', 'int-or-string', 'double'].includes(type.scalar)
  );
}

function jsonMessage(value: Json, at: Location): string {
  const what = isNumber(value) && isNumeric(at) ? `number ${value}` : jsonKind(value);
  const where =
    at.struct === ''
      ? `value of type ${at.typeName}`
      : `struct field ${at.struct}.${at.fields.join('.')} of type ${at.typeName}`;
  return `json: cannot unmarshal ${what} into Go ${where}`;
}

function goKind(value: Json): string {
  if (Array.isArray(value)) return 'slice';
  if (isNumber(value)) return Number.isInteger(Number(value)) ? 'int64' : 'float64';
  return typeof value === 'boolean' ? 'bool' : typeof value === 'string' ? 'string' : 'map';
}

const OWN_JSON: ReadonlyMap<string, string> = new Map([
  ['time', 'string'],
  ['microtime', 'string'],
  ['int-or-string', 'int32'],
]);

function converterMessage(value: Json, { type, typeName }: Location): string {
  // Some Go types have their own UnmarshalJSON.
  const own = type.form === 'scalar' ? OWN_JSON.get(type.scalar) : undefined;
  if (own !== undefined) {
    const what = own === 'int32' && isNumber(value) ? `number ${value}` : jsonKind(value);
    return `json: cannot unmarshal ${what} into Go value of type ${own}`;
  }
  const kind = goKind(value);
  if (type.form === 'object') return `cannot restore struct from: ${kind}`;
  if (type.form !== 'scalar') {
    return `cannot restore ${type.form === 'list' ? 'slice' : 'map'} from ${kind}`;
  }
  const convertible = isNumber(value) && type.scalar !== 'boolean' && type.scalar !== 'bytes';
  if (convertible) return `cannot convert ${kind} to ${typeName}`;
  return `unrecognized type: ${type.scalar === 'string' ? 'string' : typeName}`;
}

/** Throws DecodeError for a value of a wrong type, or returns null in lenient mode. */
export function refuseWrongType(context: DecodeContext, value: Json): null {
  if (context.isLenient) return null;
  throw typeMismatchError(context, value);
}

/** The error for `value` at the current path, worded as upstream does (API-922). */
export function typeMismatchError(context: DecodeContext, value: Json): DecodeError {
  const at = locate(context);
  const message = context.style === 'json' ? jsonMessage(value, at) : converterMessage(value, at);
  return new DecodeError(message);
}
