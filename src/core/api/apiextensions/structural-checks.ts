// Checks that a schema is structural (API-1002): every value declares a type, and `allOf`, `anyOf`,
// `oneOf` and `not` only add restrictions. Messages and their order are upstream's.
import type { StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { compareBytewise } from '../meta/canonical-json.ts';
import { forbidden, invalidValue, required, type FieldPath } from '../meta/field-errors.ts';
import { jsonEqual } from '../meta/json-equal.ts';
import { checkJunctorSchema, checkPattern } from './structural-nested-checks.ts';
import {
  additionalSchema,
  isEmbedded,
  isIntOrString,
  itemsOf,
  preservesUnknown,
  propertyOf,
  type Schema,
} from './structural-schema.ts';

type Causes = readonly StatusCause[];
type Level = 'root' | 'item' | 'field';

/** Returns the reasons why a schema is not structural, sorted by field and message. */
export function validateStructural(schema: Schema, path: FieldPath): StatusCause[] {
  const causes = [
    ...checkLevel(schema, 'root', path),
    ...checkComplete(schema, schema, { path, from: path }),
  ];
  const sortKey = ({ field = '', message = '' }: StatusCause) => `${field}: ${message}`;
  return causes.sort((left, right) => compareBytewise(sortKey(left), sortKey(right)));
}

function checkLevel(schema: Schema, level: Level, path: FieldPath): Causes {
  const items = itemsOf(schema);
  const causes: StatusCause[] = [];
  if (schema.type === 'array' && !items)
    causes.push(required(path.child('items'), 'must be specified'));
  if (items) addAll(causes, checkLevel(items, 'item', path.child('items')));
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    addAll(causes, checkLevel(property, 'field', path.child('properties').key(name)));
  }
  if (schema.additionalProperties !== undefined) {
    const below = path.child('additionalProperties');
    if (level === 'root') causes.push(forbidden(below, 'must not be used at the root'));
    const additional = additionalSchema(schema);
    if (additional) addAll(causes, checkLevel(additional, 'field', below));
  }
  addAll(causes, checkExtensions(schema, path));
  addAll(causes, checkCombinations(schema, path));
  addAll(causes, checkType(schema, level, path));
  addAll(causes, checkMeta(schema, level, path));
  return causes;
}

function checkExtensions(schema: Schema, path: FieldPath): Causes {
  if (!isIntOrString(schema)) return [];
  const message = 'must be false if x-kubernetes-int-or-string is true';
  const causes: StatusCause[] = [];
  if (preservesUnknown(schema)) {
    causes.push(invalidValue(path.child('x-kubernetes-preserve-unknown-fields'), true, message));
  }
  if (isEmbedded(schema)) {
    causes.push(invalidValue(path.child('x-kubernetes-embedded-resource'), true, message));
  }
  return causes;
}

const INT_OR_STRING = [{ type: 'integer' }, { type: 'string' }];

/**
 * Validates allOf, anyOf, oneOf, not and the pattern. Nested schemas must not declare types, except
 * in the two standard ways to write int-or-string.
 */
function checkCombinations(schema: Schema, path: FieldPath): Causes {
  const { allOf = [], anyOf = [] } = schema;
  const causes: StatusCause[] = [];
  if (!jsonEqual(anyOf, INT_OR_STRING)) addAll(causes, checkEach(anyOf, path.child('anyOf')));
  const isAllOf = jsonEqual(allOf[0]?.anyOf, INT_OR_STRING);
  for (const [index, one] of allOf.entries()) {
    const spared = isAllOf && index === 0 ? { ...one, anyOf: [] } : one;
    addAll(causes, checkJunctorSchema(spared, path.child('allOf').index(index)));
  }
  addAll(causes, checkEach(schema.oneOf ?? [], path.child('oneOf')));
  if (schema.not) addAll(causes, checkJunctorSchema(schema.not, path.child('not')));
  addAll(causes, checkPattern(schema, path));
  return causes;
}

function checkEach(schemas: readonly Schema[], path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  for (const [index, schema] of schemas.entries())
    addAll(causes, checkJunctorSchema(schema, path.index(index)));
  return causes;
}

const EMPTY_TYPE: Readonly<Record<Level, string>> = {
  root: 'must not be empty at the root',
  item: 'must not be empty for specified array items',
  field: 'must not be empty for specified object fields',
};

function checkType(schema: Schema, level: Level, path: FieldPath): Causes {
  const { type = '' } = schema;
  const below = path.child('type');
  const causes: StatusCause[] = [];
  if (isEmbedded(schema) && type !== 'object') {
    const message = 'must be object if x-kubernetes-embedded-resource is true';
    causes.push(type === '' ? required(below, message) : invalidValue(below, type, message));
  } else if (type === '' && !isIntOrString(schema) && !preservesUnknown(schema)) {
    causes.push(required(below, EMPTY_TYPE[level]));
  }
  if (isEmbedded(schema) && schema.additionalProperties !== undefined) {
    const message = 'must not be used if x-kubernetes-embedded-resource is set';
    causes.push(forbidden(path.child('additionalProperties'), message));
  }
  if (level === 'root' && type !== '' && type !== 'object') {
    causes.push(invalidValue(below, type, 'must be object at the root'));
  }
  return causes;
}

/**
 * Checks the schemas of `kind`, `apiVersion` and `metadata`. At the root, the schema of `metadata`
 * may restrict only the object's name fields.
 */
function checkMeta(schema: Schema, level: Level, path: FieldPath): Causes {
  const hasMeta = level === 'root' || isEmbedded(schema);
  const properties = path.child('properties');
  const causes: StatusCause[] = [];
  for (const name of hasMeta ? ['kind', 'apiVersion'] : []) {
    const property = propertyOf(schema, name);
    if (!property || property.type === 'string') continue;
    causes.push(
      invalidValue(properties.key(name).child('type'), property.type ?? '', 'must be string'),
    );
  }
  const metadata = propertyOf(schema, 'metadata');
  if (metadata)
    addAll(causes, checkMetadata(metadata, { hasMeta, level }, properties.key('metadata')));
  const isBare = Object.keys(schema.properties ?? {}).length === 0;
  if (isEmbedded(schema) && !preservesUnknown(schema) && isBare) {
    const message =
      'must not be empty if x-kubernetes-embedded-resource is true ' +
      'without x-kubernetes-preserve-unknown-fields';
    causes.push(required(properties, message));
  }
  return causes;
}

function checkMetadata(
  metadata: Schema,
  { hasMeta, level }: { hasMeta: boolean; level: Level },
  path: FieldPath,
): Causes {
  const causes: StatusCause[] = [];
  if (hasMeta && metadata.type !== 'object') {
    causes.push(invalidValue(path.child('type'), metadata.type ?? '', 'must be object'));
  }
  if (level !== 'root') return causes;
  const { type: _type, default: _default, properties = {}, ...rest } = metadata;
  const others = Object.keys(properties).filter((name) => !['name', 'generateName'].includes(name));
  const says = Object.values(rest).some((value) => value !== undefined);
  if (others.length === 0 && !says) return causes;
  const message =
    'must not specify anything other than name and generateName, ' +
    'but metadata is implicitly specified';
  causes.push(forbidden(path, message));
  return causes;
}

/** The path of a field's declaration, and that of a constraint on it. */
interface Paths {
  readonly path: FieldPath;
  readonly from: FieldPath;
}

/** Each field that allOf, anyOf, oneOf or not constrains must also be declared outside them. */
function checkComplete(value: Schema, schema: Schema, { path, from }: Paths): Causes {
  const { not, allOf = [], anyOf = [], oneOf = [] } = value;
  const causes: StatusCause[] = [];
  if (not) addAll(causes, checkNestedComplete(not, schema, { path, from: from.child('not') }));
  for (const [name, list] of Object.entries({ allOf, anyOf, oneOf })) {
    for (const [index, one] of list.entries()) {
      addAll(
        causes,
        checkNestedComplete(one, schema, { path, from: from.child(name).index(index) }),
      );
    }
  }
  return causes;
}

function checkNestedComplete(
  value: Schema,
  schema: Schema | undefined,
  { path, from }: Paths,
): Causes {
  const causes: StatusCause[] = [];
  if (!schema) {
    causes.push(required(path, `because it is defined in ${from.toString()}`));
    return causes;
  }
  addAll(causes, checkComplete(value, schema, { path, from }));
  const items = itemsOf(value);
  if (items) {
    const below = { path: path.child('items'), from: from.child('items') };
    addAll(causes, checkNestedComplete(items, itemsOf(schema), below));
  }
  for (const [name, property] of Object.entries(value.properties ?? {})) {
    const declared = propertyOf(schema, name);
    const below = {
      path: path.child('properties').key(name),
      from: from.child('properties').key(name),
    };
    addAll(causes, checkNestedComplete(property, declared, below));
  }
  return causes;
}
