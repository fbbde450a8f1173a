// Validates a CRD schema beyond being structural (API-1002): types, unsupported keywords, and list
// and map types. CEL rules are checked only if the rest is valid.
import type { StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  forbidden,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { checkListType } from './list-type-checks.ts';
import { checkRuleTexts } from './rule-text-checks.ts';
import {
  additionalSchema,
  isEmbedded,
  itemsOf,
  META_FIELDS,
  type Schema,
} from './structural-schema.ts';

type Causes = readonly StatusCause[];

/** The position of a schema within the root schema. */
interface Context {
  readonly isRoot: boolean;
  /** Inside of the metadata of an object. */
  readonly inMeta: boolean;
  /**
   * Set if defaults are forbidden at this position. The value is the reason for the error message.
   */
  readonly noDefaults?: string | undefined;
}

/** Validates a root schema recursively. */
export function checkOpenApi(schema: Schema, path: FieldPath): Causes {
  return checkAt(schema, path, { isRoot: true, inMeta: false });
}

function checkAt(schema: Schema, path: FieldPath, context: Context): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, checkSupported(schema, path, context));
  if (schema.uniqueItems === true) {
    const message =
      'uniqueItems cannot be set to true since the runtime complexity becomes quadratic';
    causes.push(forbidden(path.child('uniqueItems'), message));
  }
  addAll(causes, checkAdditional(schema, path, context));
  addAll(causes, checkProperties(schema, path, context));
  addAll(causes, checkCombined(schema, path, context));
  const items = itemsOf(schema);
  if (items) addAll(causes, checkAt(items, path.child('items'), { ...context, isRoot: false }));
  if (schema['x-kubernetes-preserve-unknown-fields'] === false) {
    const at = path.child('x-kubernetes-preserve-unknown-fields');
    causes.push(invalidValue(at, false, 'must be true or undefined'));
  }
  addAll(causes, checkMapType(schema, path));
  addAll(causes, checkListType(schema, path));
  addAll(causes, checkRuleTexts(schema, path));
  return causes;
}

const TYPES = ['array', 'boolean', 'integer', 'number', 'object', 'string'];

// prettier-ignore
const UNSUPPORTED: ReadonlyArray<readonly [keyof Schema, string]> = [
  ['id', 'id is not supported'],
  ['additionalItems', 'additionalItems is not supported'],
  ['patternProperties', 'patternProperties is not supported'],
  ['definitions', 'definitions is not supported'],
  ['dependencies', 'dependencies is not supported'],
  ['$ref', '$ref is not supported'],
];

function checkSupported(schema: Schema, path: FieldPath, context: Context): Causes {
  const { type = '' } = schema;
  const causes: StatusCause[] = [];
  if (type !== '' && !TYPES.includes(type))
    causes.push(notSupported(path.child('type'), type, TYPES));
  if (schema.default !== undefined && context.noDefaults !== undefined) {
    causes.push(forbidden(path.child('default'), `must not be set ${context.noDefaults}`));
  }
  for (const [name, message] of UNSUPPORTED) {
    if (schema[name] !== undefined) causes.push(forbidden(path.child(name), message));
  }
  if (type === 'null') {
    const message = 'type cannot be set to null, use nullable as an alternative';
    causes.push(forbidden(path.child('type'), message));
  }
  if (Array.isArray(schema.items)) {
    causes.push(forbidden(path.child('items'), 'items must be a schema object and not an array'));
  }
  if (context.inMeta && isEmbedded(schema)) {
    const at = path.child('x-kubernetes-embedded-resource');
    causes.push(forbidden(at, 'must not be used inside of resource meta'));
  }
  return causes;
}

function checkAdditional(schema: Schema, path: FieldPath, context: Context): Causes {
  const { additionalProperties } = schema;
  if (additionalProperties === undefined) return [];
  const below = path.child('additionalProperties');
  const declares = Object.keys(schema.properties ?? {}).length > 0;
  const causes: StatusCause[] = [];
  if (declares && additionalProperties !== true) {
    causes.push(forbidden(below, 'additionalProperties and properties are mutual exclusive'));
  }
  const additional = additionalSchema(schema);
  if (!additional) return causes;
  const why = 'inside additionalProperties applying to object metadata';
  const inner = { ...context, isRoot: false };
  addAll(
    causes,
    checkAt(additional, below, context.inMeta ? { ...inner, noDefaults: why } : inner),
  );
  return causes;
}

function checkProperties(schema: Schema, path: FieldPath, context: Context): Causes {
  const hasMeta = context.isRoot || isEmbedded(schema);
  const causes: StatusCause[] = [];
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    const isMeta = hasMeta && META_FIELDS.includes(name);
    addAll(
      causes,
      checkAt(property, path.child('properties').key(name), {
        isRoot: false,
        inMeta: isMeta || context.inMeta,
        noDefaults: isMeta && context.isRoot ? `in top-level ${name}` : context.noDefaults,
      }),
    );
  }
  return causes;
}

function checkCombined(schema: Schema, path: FieldPath, context: Context): Causes {
  const inner = { ...context, isRoot: false };
  const causes: StatusCause[] = [];
  if (schema.not) addAll(causes, checkAt(schema.not, path.child('not'), inner));
  for (const name of ['allOf', 'oneOf', 'anyOf'] as const) {
    for (const [index, one] of (schema[name] ?? []).entries()) {
      addAll(causes, checkAt(one, path.child(name).index(index), inner));
    }
  }
  return causes;
}

function checkMapType(schema: Schema, path: FieldPath): Causes {
  const mapType = schema['x-kubernetes-map-type'];
  if (mapType === undefined) return [];
  const { type = '' } = schema;
  const causes: StatusCause[] = [];
  if (type !== 'object') {
    const message = 'must be object if x-kubernetes-map-type is specified';
    const at = path.child('type');
    causes.push(type === '' ? required(at, message) : invalidValue(at, type, message));
  }
  if (mapType !== 'atomic' && mapType !== 'granular') {
    causes.push(notSupported(path.child('x-kubernetes-map-type'), mapType, ['atomic', 'granular']));
  }
  return causes;
}
