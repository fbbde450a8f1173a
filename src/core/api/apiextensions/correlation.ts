// Pairs each value of an updated object with its old value, for ratcheting (API-1005) and oldSelf
// (API-1010). Only properties (by name, also in atomic maps) and items of map lists (by key) are
// paired.
import { jsonText } from '../meta/exact-json.ts';
import { jsonEqual } from '../meta/json-equal.ts';
import { isJsonObject, type Json, type JsonObject } from '../meta/object.ts';
import { itemsOf, memberSchema, type Schema } from './structural-schema.ts';

/** A pair of an old and a new value of one schema. */
export interface OldAndNewValue {
  readonly value: Json;
  readonly old: Json;
  readonly schema: Schema;
}

export function isUnchanged({ value, old }: OldAndNewValue): boolean {
  return jsonEqual(value, old);
}

/**
 * Returns the old and new value of the property `name`. Undefined if either value or the property's
 * schema is missing.
 */
export function correlateProperty(
  pair: OldAndNewValue | undefined,
  name: string,
): OldAndNewValue | undefined {
  if (!pair) return undefined;
  const { value, old } = pair;
  if (!isJsonObject(value) || !isJsonObject(old)) return undefined;
  const schema = memberSchema(pair.schema, name);
  const own = value[name];
  const before = old[name];
  if (!schema || own === undefined || before === undefined) return undefined;
  return { value: own, old: before, schema };
}

/** Indexes the old items of a list by key, because linear searches can take minutes. */
const oldItems = new WeakMap<OldAndNewValue, ReadonlyMap<string, JsonObject>>();

/** Correlates a list item with its old value, which is possible only for list type `map`. */
export function correlateItem(
  pair: OldAndNewValue | undefined,
  index: number,
): OldAndNewValue | undefined {
  if (pair?.schema['x-kubernetes-list-type'] !== 'map') return undefined;
  const { value, old } = pair;
  const schema = itemsOf(pair.schema);
  if (!schema || !Array.isArray(value) || !Array.isArray(old)) return undefined;
  const own = value[index];
  if (!isJsonObject(own)) return undefined;
  const keys = pair.schema['x-kubernetes-list-map-keys'] ?? [];
  const known = oldItems.get(pair) ?? byKeys(old, keys);
  oldItems.set(pair, known);
  const before = known.get(keyText(own, keys));
  return before && { value: own, old: before, schema };
}

/** The first item of each key. */
function byKeys(items: readonly Json[], keys: readonly string[]): ReadonlyMap<string, JsonObject> {
  const objects = items.filter(isJsonObject).toReversed();
  return new Map(objects.map((item) => [keyText(item, keys), item]));
}

function keyText(item: JsonObject, keys: readonly string[]): string {
  return jsonText(keys.map((key) => item[key]));
}
