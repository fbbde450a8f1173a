// Rejects duplicate items in lists of type map and set (API-1005).
import type { StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { canonicalJson } from '../meta/canonical-json.ts';
import { childPath, duplicate, type FieldPath, invalidValue } from '../meta/field-errors.ts';
import { isJsonObject, type Json, type JsonObject } from '../meta/object.ts';
import { itemsOf, memberSchema, propertyOf, type Schema } from './structural-schema.ts';

/** Validates lists in a value, at any depth. */
export function validateListTypes(value: Json, schema: Schema): StatusCause[] {
  return isJsonObject(value) ? [...checkMembers(value, schema, undefined)] : [];
}

function checkMembers(
  object: JsonObject,
  schema: Schema,
  path: FieldPath | undefined,
): readonly StatusCause[] {
  const causes: StatusCause[] = [];
  for (const [name, value] of Object.entries(object)) {
    const member = memberSchema(schema, name);
    if (!member) continue;
    const isDeclared = propertyOf(schema, name) !== undefined;
    const below = isDeclared || !path ? childPath(path, name) : path.key(name);
    addAll(causes, checkAt(value, member, below));
  }
  return causes;
}

function checkAt(value: Json, schema: Schema, path: FieldPath): readonly StatusCause[] {
  const causes: StatusCause[] = [];
  if (isJsonObject(value)) addAll(causes, checkMembers(value, schema, path));
  if (!Array.isArray(value)) return causes;
  const type = schema['x-kubernetes-list-type'];
  if (type === 'set') addAll(causes, repeated(value, path));
  if (type === 'map') addAll(causes, checkMapList(value, schema, path));
  const items = itemsOf(schema);
  for (const [index, item] of items ? value.entries() : []) {
    addAll(causes, checkAt(item, items ?? {}, path.index(index)));
  }
  return causes;
}

/** Reports the second occurrence of each duplicate value. */
function repeated(values: readonly Json[], path: FieldPath): readonly StatusCause[] {
  const seen = new Map<string, number>();
  const causes: StatusCause[] = [];
  for (const [index, value] of values.entries()) {
    const text = canonicalJson(value);
    const times = seen.get(text) ?? 0;
    seen.set(text, times + 1);
    if (times === 1) causes.push(duplicate(path.index(index), value));
  }
  return causes;
}

function checkMapList(list: Json[], schema: Schema, path: FieldPath): readonly StatusCause[] {
  const odd = list.findIndex((item) => item !== null && !isJsonObject(item));
  const causes: StatusCause[] = [];
  if (odd >= 0) {
    const message = 'must be an object for an array of list-type map';
    causes.push(invalidValue(path.index(odd), list[odd], message));
    return causes;
  }
  const names = schema['x-kubernetes-list-map-keys'] ?? [];
  addAll(
    causes,
    repeated(
      list.map((item) => keysOf(item, names)),
      path,
    ),
  );
  return causes;
}

function keysOf(item: Json, names: readonly string[]): JsonObject {
  const keys: JsonObject = {};
  for (const name of names) {
    const value = isJsonObject(item) ? item[name] : undefined;
    if (value !== undefined) keys[name] = value;
  }
  return keys;
}
