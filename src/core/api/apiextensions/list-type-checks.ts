// Validates `x-kubernetes-list-type` and the list map keys in a schema (API-1002).
import type { StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  forbidden,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../meta/field-errors.ts';
import { itemsOf, propertyOf, type Schema } from './structural-schema.ts';

type Causes = readonly StatusCause[];

/** Validates the list type of a schema. */
export function checkListType(schema: Schema, path: FieldPath): Causes {
  const listType = schema['x-kubernetes-list-type'];
  const at = path.child('x-kubernetes-list-type');
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  const causes: StatusCause[] = [];
  if (listType !== undefined) addAll(causes, checkListed(schema, listType, path));
  if (keys.length > 0 && listType !== 'map') {
    const message = 'must be map if x-kubernetes-list-map-keys is non-empty';
    causes.push(
      listType === undefined ? required(at, message) : invalidValue(at, listType, message),
    );
  }
  if (listType === 'map') addAll(causes, checkMapList(schema, keys, path));
  if (listType === 'map' || listType === 'set') addAll(causes, checkNulls(schema, listType, path));
  return causes;
}

function checkListed(schema: Schema, listType: string, path: FieldPath): Causes {
  const { type = '' } = schema;
  const causes: StatusCause[] = [];
  if (type !== 'array') {
    const message = 'must be array if x-kubernetes-list-type is specified';
    const at = path.child('type');
    causes.push(type === '' ? required(at, message) : invalidValue(at, type, message));
  } else if (listType === 'set') addAll(causes, checkSetItems(schema, path.child('items')));
  const types = ['atomic', 'set', 'map'];
  if (!types.includes(listType)) {
    causes.push(notSupported(path.child('x-kubernetes-list-type'), listType, types));
  }
  return causes;
}

const ATOMIC = 'must be atomic as item of a list with x-kubernetes-list-type=set';

function checkSetItems(schema: Schema, path: FieldPath): Causes {
  const items = itemsOf(schema);
  // Upstream prints the list type as the invalid value in both errors, even in the one about the
  // map type.
  const shown = items?.['x-kubernetes-list-type'] ?? null;
  const causes: StatusCause[] = [];
  if (items?.type === 'array' && shown !== null && shown !== 'atomic') {
    causes.push(invalidValue(path.child('x-kubernetes-list-type'), shown, ATOMIC));
  }
  if (items?.type === 'object' && items['x-kubernetes-map-type'] !== 'atomic') {
    causes.push(invalidValue(path.child('x-kubernetes-map-type'), shown, ATOMIC));
  }
  return causes;
}

function checkMapList(schema: Schema, keys: readonly string[], path: FieldPath): Causes {
  const at = path.child('x-kubernetes-list-map-keys');
  const causes: StatusCause[] = [];
  if (keys.length === 0) {
    causes.push(required(at, 'must not be empty if x-kubernetes-list-type is map'));
  }
  const items = itemsOf(schema);
  const below = path.child('items');
  if (!items) {
    causes.push(required(below, 'must have a schema if x-kubernetes-list-type is map'));
    return causes;
  }
  if (items.type !== 'object') {
    const message = "must be object if parent array's x-kubernetes-list-type is map";
    causes.push(invalidValue(below.child('type'), items.type ?? '', message));
    return causes;
  }
  const seen = new Set<string>();
  for (const key of keys) {
    addAll(causes, checkKey(items, { key, keys }, path));
    if (seen.has(key)) causes.push(invalidValue(at, keys, 'must not contain duplicate entries'));
    seen.add(key);
  }
  return causes;
}

function checkKey(
  items: Schema,
  { key, keys }: { key: string; keys: readonly string[] },
  path: FieldPath,
): Causes {
  const property = propertyOf(items, key);
  const causes: StatusCause[] = [];
  if (!property) {
    const at = path.child('x-kubernetes-list-map-keys');
    causes.push(invalidValue(at, keys, 'entries must all be names of item properties'));
  } else if (property.type === 'array' || property.type === 'object') {
    const at = path.child('items', 'properties').key(key).child('type');
    const message = "must be a scalar type if parent array's x-kubernetes-list-type is map";
    causes.push(invalidValue(at, items.type ?? '', message));
  }
  return causes;
}

/** Items must not be nullable, and their keys must always be present. */
function checkNulls(schema: Schema, listType: string, path: FieldPath): Causes {
  const items = itemsOf(schema);
  if (!items) return [];
  const below = path.child('items');
  const causes: StatusCause[] = [];
  if (items.nullable === true) {
    const message = `cannot be nullable when x-kubernetes-list-type is ${listType}`;
    causes.push(forbidden(below.child('nullable'), message));
  }
  for (const key of listType === 'map' ? (schema['x-kubernetes-list-map-keys'] ?? []) : []) {
    const property = propertyOf(items, key);
    if (!property) continue;
    const at = below.child('properties').key(key);
    const isThere = (items.required ?? []).includes(key) || property.default !== undefined;
    const what = 'this property is in x-kubernetes-list-map-keys, so it';
    if (!isThere) {
      causes.push(
        required(at.child('default'), `${what} must have a default or be a required property`),
      );
    }
    if (property.nullable === true) {
      causes.push(forbidden(at.child('nullable'), `${what} cannot be nullable`));
    }
  }
  return causes;
}
