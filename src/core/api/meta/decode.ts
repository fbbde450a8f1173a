// Turns parsed JSON into an object of a built-in type: checks every value, reports members the type
// does not have and drops them, and gives every value the one form kube-apiserver would store
// (quantities, times, absent zero values). The result is a new object and may be changed freely.
import {
  DecodeError,
  pathText,
  recordUnknown,
  refuseWrongType,
  type DecodeContext,
  type DecodeStyle,
  type ValuePath,
} from './decode-context.ts';
import { decodeQuantity, scalarDecoders, zeroValues, type Decoder } from './decode-scalar.ts';
import { alwaysPresent, holdsQuantity, omitsZero, isPointerField } from './go-shape.ts';
import { isJsonObject, setMember, type Json, type JsonObject } from './object.ts';
import { FIELD_WARNINGS_MAX, membersIfDuplicate, type JsonMember } from './parse-json.ts';
import {
  builtinTypes,
  type FieldModel,
  type ObjectType,
  type TypeModel,
  type TypeRef,
} from './type-model.ts';

interface FieldDecoder {
  readonly decode: Decoder;
  /** True if a zero or empty value is equivalent to an absent one, and is dropped. */
  readonly dropsZero: boolean;
}

interface FilledMember {
  readonly name: string;
  /** Creates the value of the field when it is unset. */
  readonly make: (context: DecodeContext) => Json;
}

type Decoders = Map<string, Decoder>;
const cache = new WeakMap<TypeModel, Decoders>();

function decodersOf(model: TypeModel): Decoders {
  let decoders = cache.get(model);
  if (decoders === undefined) cache.set(model, (decoders = new Map()));
  return decoders;
}

function isZero(value: Json): boolean {
  if (value === '' || value === 0 || value === false) return true;
  if (typeof value !== 'object' || value === null) return false;
  if (Array.isArray(value)) return value.length === 0;
  for (const _ in value) return false;
  return true;
}

function listDecoder(item: Decoder, empty: Decoder): Decoder {
  return (value, context) => {
    if (!Array.isArray(value)) return refuseWrongType(context, value);
    const { path } = context;
    return value.map((element, index) => {
      path.push(index);
      const decoded = element === null ? empty(null, context) : item(element, context);
      path.pop();
      return decoded;
    });
  };
}

function mapDecoder(member: Decoder, empty: Decoder): Decoder {
  return (value, context) => {
    if (!isJsonObject(value)) return refuseWrongType(context, value);
    const result: JsonObject = {};
    const { path } = context;
    for (const key of Object.keys(value)) {
      const element = value[key];
      if (element === undefined) continue;
      path.push(key);
      setMember(result, key, element === null ? empty(null, context) : member(element, context));
      path.pop();
    }
    return result;
  };
}

/** Decodes a null inside a list or map as the zero value of the type. */
function emptyDecoder(type: TypeRef, model: TypeModel): Decoder {
  if (type.form === 'object') {
    const decode = objectDecoder(type.name, model);
    return (_, context) => decode({}, context);
  }
  const zero = type.form === 'scalar' ? zeroValues[type.scalar] : null;
  // A null byte string becomes an empty one, because upstream's storage returns nil bytes that way.
  return () => (type.form === 'scalar' && type.scalar === 'bytes' ? '' : zero);
}

function quantityDecoder(type: TypeRef): Decoder {
  if (type.form === 'list') return listDecoder(decodeQuantity, () => '0');
  return type.form === 'map' ? mapDecoder(decodeQuantity, () => '0') : decodeQuantity;
}

/** The JSON schema keywords with union types, which the type model leaves untyped. */
const SCHEMA_CHOICES = new Set([
  'items',
  'additionalItems',
  'additionalProperties',
  'dependencies',
]);

/**
 * Decodes the schemas in one of the SCHEMA_CHOICES keywords. Unknown fields in these schemas are
 * dropped silently, as by upstream's custom unmarshallers.
 */
function schemaChoiceDecoder(type: TypeRef, model: TypeModel): Decoder {
  const schema = objectDecoder('JSONSchemaProps', model);
  const decode: Decoder = (value, context) => {
    if (Array.isArray(value)) return value.map((item) => decode(item, context));
    return isJsonObject(value) ? schema(value, { ...context, unknown: [] }) : value;
  };
  return type.form === 'map' ? mapDecoder(decode, () => null) : decode;
}

function valueDecoder(owner: string, { name, type }: FieldModel, model: TypeModel): Decoder {
  if (holdsQuantity(owner, name)) return quantityDecoder(type);
  const isChoice = owner === 'JSONSchemaProps' && SCHEMA_CHOICES.has(name);
  return isChoice ? schemaChoiceDecoder(type, model) : decoderOf(type, model);
}

function decoderOf(type: TypeRef, model: TypeModel): Decoder {
  switch (type.form) {
    case 'scalar':
      return scalarDecoders[type.scalar];
    case 'list':
      return listDecoder(decoderOf(type.item, model), emptyDecoder(type.item, model));
    case 'map':
      return mapDecoder(decoderOf(type.value, model), emptyDecoder(type.value, model));
    default:
      return objectDecoder(type.name, model);
  }
}

/** The decoder of a named type; built when first used, so types may contain themselves. */
function objectDecoder(name: string, model: TypeModel): Decoder {
  const decoders = decodersOf(model);
  const lazy: Decoder = (value, context) => {
    let decode = decoders.get(name);
    if (decode === undefined) {
      const type = model.type(name);
      decode = type === undefined ? scalarDecoders.any : buildObjectDecoder(type, model);
      decoders.set(name, decode);
    }
    return decode(value, context);
  };
  return decoders.get(name) ?? lazy;
}

function buildField(owner: string, field: FieldModel, model: TypeModel): FieldDecoder {
  const { name, type } = field;
  const required = field.required && !omitsZero(owner, name);
  const decode = valueDecoder(owner, field, model);
  const isPlain = type.form === 'scalar' && !['int-or-string', 'any'].includes(type.scalar);
  const isCollection = type.form === 'list' || type.form === 'map';
  const always = alwaysPresent(owner).find(([present]) => present === name);
  const stays = isPointerField(owner, name) || always !== undefined;
  const dropsZero = !required && !stays && (isPlain || isCollection);
  // Upstream stores an empty list as nil, so a field that is always serialized becomes null.
  const isNull = type.form === 'list' && always?.[1] === null;
  return { decode: isNull ? nullIfEmpty(decode) : decode, dropsZero };
}

function nullIfEmpty(decode: Decoder): Decoder {
  return (value, context) => {
    const list = decode(value, context);
    return Array.isArray(list) && list.length === 0 ? null : list;
  };
}

function constant(value: Json): () => Json {
  return () => value;
}

function filledMember(
  owner: ObjectType,
  name: string,
  value: Json,
  model: TypeModel,
): FilledMember {
  const type = owner.fields.get(name)?.type;
  if (!isJsonObject(value) || type?.form !== 'object') return { name, make: constant(value) };
  const decode = objectDecoder(type.name, model);
  return { name, make: (context) => decode({}, context) };
}

/**
 * Returns the fields that decoding adds if they are absent: required scalars, and fields that Go
 * always serializes.
 */
function filledMembers(type: ObjectType, model: TypeModel): FilledMember[] {
  const filled = new Map<string, FilledMember>();
  for (const field of type.fields.values()) {
    const { name } = field;
    if (field.type.form === 'scalar' && field.required && !omitsZero(type.name, name)) {
      const zero = zeroValues[field.type.scalar];
      if (zero !== null) filled.set(name, { name, make: constant(zero) });
    } else if (field.type.form === 'object' && field.type.name === 'ObjectMeta') {
      filled.set(name, filledMember(type, name, {}, model));
    }
  }
  for (const [name, value] of alwaysPresent(type.name)) {
    if (type.fields.has(name)) filled.set(name, filledMember(type, name, value, model));
  }
  return [...filled.values()];
}

/** Upstream's field order, for the structs that errors print whole. */
const SHOWN_ORDER: ReadonlyMap<string, readonly string[]> = new Map([
  ['LabelSelector', ['matchLabels', 'matchExpressions']],
  ['LabelSelectorRequirement', ['key', 'operator', 'values']],
]);

function arranged(object: JsonObject, order: readonly string[]): JsonObject {
  const members = order.map((name): [string, Json | undefined] => [name, object[name]]);
  return Object.fromEntries(members.filter(([, value]) => value !== undefined)) as JsonObject;
}

function buildObjectDecoder(type: ObjectType, model: TypeModel): Decoder {
  const fields = new Map<string, FieldDecoder>();
  // Field decoders are built on first use. Startup decodes an empty object of every kind for watch
  // bookmarks, and should not pay for all of their fields.
  const addField = (name: string) => {
    const field = type.fields.get(name);
    const built = field && buildField(type.name, field, model);
    if (built) fields.set(name, built);
    return built;
  };
  const filled = filledMembers(type, model);
  const order = SHOWN_ORDER.get(type.name);
  return (value, context) => {
    if (!isJsonObject(value)) return refuseWrongType(context, value);
    const result: JsonObject = {};
    const { path } = context;
    for (const key of Object.keys(value)) {
      const field = fields.get(key) ?? addField(key);
      const member = value[key];
      if (field === undefined) recordUnknown(context, key);
      else if (member !== null && member !== undefined) {
        path.push(key);
        const decoded = field.decode(member, context);
        path.pop();
        if (!field.dropsZero || !isZero(decoded)) result[key] = decoded;
      }
    }
    for (const { name, make } of filled) {
      if (result[name] === undefined) result[name] = make(context);
    }
    return order === undefined ? result : arranged(result, order);
  };
}

export interface DecodeOptions {
  /** Name of the type in the model. */
  readonly type: string;
  readonly model?: TypeModel | undefined;
  readonly style?: DecodeStyle;
  /** The JSON text from which `value` was parsed. It is needed to detect duplicate keys. */
  readonly text?: string | undefined;
  /** Receives the paths of the unknown fields. */
  readonly unknown?: ValuePath[];
}

export interface Decoded {
  readonly object: JsonObject;
  /** `unknown field "…"`, `duplicate field "…"`, in the order of the text. */
  readonly problems: readonly string[];
}

/** Decodes a value as the named type. Throws DecodeError with upstream's text (API-922). */
export function decodeObject(value: Json, options: DecodeOptions): Decoded {
  const { type, model = builtinTypes, style = 'json', text } = options;
  const context: DecodeContext = { model, type, style, path: [], unknown: options.unknown ?? [] };
  const object = decodeRoot(value ?? {}, context);
  const members = text === undefined ? [] : membersIfDuplicate(text, value);
  if (members.length === 0 && context.unknown.length === 0) return { object, problems: [] };
  const unknown = [...new Set(context.unknown.map(pathText))];
  if (style === 'converter') unknown.sort();
  if (members.length === 0) return { object, problems: unknown.map(unknownField) };
  return { object, problems: orderedProblems(members, context.unknown) };
}

/**
 * Decodes a whole object, and throws the same error as Go. Go's decoder continues after a value of
 * the wrong type and reports the first such value at the end. However, a later error from a type
 * with its own unmarshaller (a quantity or a time) takes precedence.
 */
function decodeRoot(value: Json, context: DecodeContext): JsonObject {
  const decode = objectDecoder(context.type, context.model);
  try {
    return decode(value, context) as JsonObject;
  } catch (error) {
    if (error instanceof DecodeError) error.path = context.path;
    if (context.style === 'json' && !context.isLenient) {
      decodeRoot(value, { ...context, path: [], isLenient: true });
    }
    throw error;
  }
}

function unknownField(path: string): string {
  return `unknown field "${path}"`;
}

/** A tree of the paths to unknown fields. */
interface Branch {
  readonly members: Map<string | number, Branch>;
  isUnknown: boolean;
}

function branchesTo(paths: readonly (readonly (string | number)[])[]): Branch {
  const root: Branch = { members: new Map(), isUnknown: false };
  for (const path of paths) {
    let branch = root;
    for (const key of path) {
      const next = branch.members.get(key) ?? { members: new Map(), isUnknown: false };
      branch.members.set(key, next);
      branch = next;
    }
    branch.isUnknown = true;
  }
  return root;
}

/**
 * Returns the messages about duplicate and unknown fields, in the order in which the fields appear
 * in the text.
 */
function orderedProblems(
  members: readonly JsonMember[],
  unknown: readonly (readonly (string | number)[])[],
): string[] {
  const branches = new Map<JsonMember | undefined, Branch | undefined>([
    [undefined, branchesTo(unknown)],
  ]);
  const branchOf = (member: JsonMember | undefined): Branch | undefined => {
    if (member === undefined || branches.has(member)) return branches.get(member);
    const above = branchOf(member.parent);
    const branch = above?.isUnknown === true ? above : above?.members.get(member.key);
    branches.set(member, branch);
    return branch;
  };
  const problems = new Set<string>();
  for (const member of members) {
    if (branchOf(member.parent)?.isUnknown === true) continue;
    if (branchOf(member)?.isUnknown === true) problems.add(unknownField(pathText(member.path)));
    else if (member.duplicate) problems.add(`duplicate field "${pathText(member.path)}"`);
    if (problems.size === FIELD_WARNINGS_MAX) break;
  }
  return [...problems];
}
