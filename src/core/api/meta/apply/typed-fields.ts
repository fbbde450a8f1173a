// The fields that an applied configuration mentions, and the removal of fields from an object
// (API-644, API-651).
import { isJsonObject, setMember, type Json, type JsonObject } from '../object.ts';
import {
  addField,
  fieldsBelow,
  hasElement,
  isEmptySet,
  type FieldSet,
  type FieldSetBuilder,
} from './field-set.ts';
import { groupItems, itemElement } from './list-items.ts';
import { fieldElement } from './path-element.ts';
import { valueShapeOf, type ListSchema, type MapSchema, type TypeSchema } from './type-schema.ts';

/** Every leaf and every item that a value of the type mentions. */
export function fieldsOf(schema: TypeSchema, value: Json): FieldSet {
  const set: FieldSetBuilder = {};
  addFields({ set, path: [] }, schema, value);
  return set;
}

interface Walk {
  readonly set: FieldSetBuilder;
  readonly path: string[];
}

function addFields(walk: Walk, schema: TypeSchema, value: Json): void {
  const form = valueShapeOf(schema, value);
  if (form === 'map' && schema.map && !schema.map.atomic) {
    if (isJsonObject(value)) addMembers(walk, schema.map, value);
  } else if (form === 'list' && schema.list && !schema.list.atomic) {
    if (Array.isArray(value)) addItems(walk, schema.list, value);
  } else if (walk.path.length > 0) addField(walk.set, walk.path);
}

function addMembers(walk: Walk, schema: MapSchema, map: JsonObject): void {
  for (const [name, value] of Object.entries(map)) {
    const field = schema.field(name);
    const type = field?.type ?? schema.element;
    if (type === undefined || value === undefined) continue;
    walk.path.push(field?.element ?? fieldElement(name));
    addFields(walk, type, value);
    const isEmpty = value === null || (isJsonObject(value) && Object.keys(value).length === 0);
    if (isEmpty || field === undefined) addField(walk.set, walk.path);
    walk.path.pop();
  }
}

function addItems(walk: Walk, schema: ListSchema, list: readonly Json[]): void {
  for (const [element, items] of groupItems(schema, list)) {
    const [item = null] = items;
    walk.path.push(element);
    // Duplicate items are owned as one unit, so their individual fields are not tracked.
    if (items.length === 1) addFields(walk, schema.element, item);
    addField(walk.set, walk.path);
    walk.path.pop();
  }
}

/** Returns the value without the fields in `gone`. Lists and maps that become empty are kept. */
export function removeFields(schema: TypeSchema, value: Json, gone: FieldSet): Json | undefined {
  const form = valueShapeOf(schema, value);
  if (form === 'map' && schema.map) return removeMembers(schema.map, value, gone);
  if (form === 'list' && schema.list) return removeItems(schema.list, value, gone);
  return value;
}

function removeMembers(schema: MapSchema, value: Json, gone: FieldSet): Json | undefined {
  // Atomic values are removed as a whole.
  if (!isJsonObject(value) || schema.atomic) return undefined;
  const result: JsonObject = {};
  for (const [name, member] of Object.entries(value)) {
    const element = fieldElement(name);
    if (member === undefined || hasElement(gone, element)) continue;
    const type = schema.field(name)?.type ?? schema.element;
    const inside = fieldsBelow(gone, element);
    const rest = type && !isEmptySet(inside) ? removeFields(type, member, inside) : member;
    setMember(result, name, rest ?? emptied(member));
  }
  return result;
}

/** The value that remains when all fields or items are removed. */
function emptied(member: Json): Json {
  if (Array.isArray(member)) return [];
  return isJsonObject(member) ? {} : null;
}

function removeItems(schema: ListSchema, value: Json, gone: FieldSet): Json | undefined {
  if (!Array.isArray(value) || schema.atomic) return undefined;
  const items = value.flatMap((item): Json[] => {
    const element = itemElement(schema, item);
    if (hasElement(gone, element)) return [];
    const inside = fieldsBelow(gone, element);
    if (isEmptySet(inside)) return [item];
    return [removeFields(schema.element, item, inside) ?? emptied(item)];
  });
  return items;
}

/** Adds the parents of the set's members, if they are struct fields and not map keys. */
export function withDeclaredParents(schema: TypeSchema, set: FieldSet): FieldSet {
  const result: Record<string, FieldSet> = {};
  for (const element of Object.keys(set)) {
    if (element === '.') continue;
    const isField = element.startsWith('f:');
    const field = isField ? schema.map?.field(element.slice(2)) : undefined;
    const inside = fieldsBelow(set, element);
    const type = isField ? (field?.type ?? schema.map?.element) : schema.list?.element;
    const branches = type ? withDeclaredParents(type, inside) : inside;
    const owned = hasElement(set, element) || field !== undefined;
    if (isEmptySet(branches)) result[element] = {};
    else result[element] = owned ? { '.': {}, ...branches } : branches;
  }
  return result;
}
