// Builds the field set of a new value. Every create passes through here, so the set is built
// bottom-up and already sorted.
import { isJsonObject, type Json, type JsonObject } from '../object.ts';
import { EMPTY_SET, sortTexts, type FieldSet } from './field-set.ts';
import { groupItems } from './list-items.ts';
import { fieldElement } from './path-element.ts';
import { valueShapeOf, type ListSchema, type MapSchema, type TypeSchema } from './type-schema.ts';

/**
 * Returns the set of a field and all fields nested in it. Throws TypedValueError for a list item
 * that cannot be identified.
 */
export function fieldSetWithChildren(schema: TypeSchema, value: Json): FieldSet {
  const form = valueShapeOf(schema, value);
  const { map, list } = schema;
  if (form === 'map' && map && !map.atomic && isJsonObject(value)) return withMembers(map, value);
  if (form === 'list' && list && !list.atomic && Array.isArray(value))
    return withItems(list, value);
  return EMPTY_SET;
}

function withMembers(schema: MapSchema, map: JsonObject): FieldSet {
  let fields: Record<string, FieldSet> | undefined;
  for (const name of sortTexts(Object.keys(map))) {
    const value = map[name];
    if (value === undefined) continue;
    const field = schema.field(name);
    const type = field?.type ?? schema.element;
    // Unknown fields are not tracked.
    if (type === undefined) continue;
    fields ??= { '.': EMPTY_SET };
    fields[field?.element ?? fieldElement(name)] = fieldSetWithChildren(type, value);
  }
  return fields ?? EMPTY_SET;
}

function withItems(schema: ListSchema, list: readonly Json[]): FieldSet {
  if (list.length === 0) return EMPTY_SET;
  const groups = groupItems(schema, list);
  const fields: Record<string, FieldSet> = { '.': EMPTY_SET };
  for (const element of sortTexts([...groups.keys()])) {
    const [item = null, second] = groups.get(element) ?? [];
    // Duplicate items are owned as one unit, so their individual fields are not tracked.
    fields[element] = second === undefined ? fieldSetWithChildren(schema.element, item) : EMPTY_SET;
  }
  return fields;
}
