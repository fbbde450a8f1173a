// Applies schema defaults on write and on read (API-1004). Unchanged values are not copied.
import { isJsonObject, type Json, type JsonObject } from '../meta/object.ts';
import { defaultOf, itemsOf, memberSchema, type Schema } from './structural-schema.ts';

/**
 * Defaults missing properties and forbidden nulls. A forbidden null without a default is dropped,
 * unless `keepsNulls` leaves it for the validation to refuse.
 */
export function withDefaults(value: Json, schema: Schema | undefined, keepsNulls = false): Json {
  if (schema === undefined) return value;
  if (Array.isArray(value)) return defaultItems(value, itemsOf(schema), keepsNulls);
  return isJsonObject(value) ? defaultMembers(value, schema, keepsNulls) : value;
}

function isForbiddenNull(value: Json | undefined, schema: Schema): boolean {
  return value === null && schema.nullable !== true;
}

function defaultItems(list: Json[], items: Schema | undefined, keepsNulls: boolean): Json[] {
  if (items === undefined) return list;
  let changed = false;
  const result = list.map((item) => {
    const given = isForbiddenNull(item, items) ? (copyOfDefault(items) ?? item) : item;
    const filled = withDefaults(given, items, keepsNulls);
    changed ||= filled !== item;
    return filled;
  });
  return changed ? result : list;
}

function copyOfDefault(schema: Schema): Json | undefined {
  const value = defaultOf(schema);
  return value === undefined ? undefined : structuredClone(value);
}

function defaultMembers(object: JsonObject, schema: Schema, keepsNulls: boolean): JsonObject {
  let result: JsonObject | undefined;
  const set = (name: string, value: Json | undefined) => {
    result ??= { ...object };
    if (value === undefined) delete result[name];
    else result[name] = value;
  };
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    if (Object.hasOwn(object, name) || defaultOf(property) === undefined) continue;
    set(name, withDefaults(copyOfDefault(property) ?? null, property));
  }
  for (const [name, value] of Object.entries(object)) {
    const member = memberSchema(schema, name);
    if (!member) continue;
    const filled = defaultMember(value, member, keepsNulls);
    if (filled !== value) set(name, filled);
  }
  return result ?? object;
}

/**
 * Applies the defaults to one property. Returns undefined for a forbidden null that has no default,
 * which is dropped.
 */
function defaultMember(value: Json, schema: Schema, keepsNulls: boolean): Json | undefined {
  if (!isForbiddenNull(value, schema)) return withDefaults(value, schema, keepsNulls);
  const given = copyOfDefault(schema);
  if (given !== undefined) return withDefaults(given, schema);
  return keepsNulls ? null : undefined;
}
