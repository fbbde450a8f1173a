// Finds the fields that differ between two objects of one schema. Atomic values differ as a whole.
// Equal parts allocate nothing, because every write passes through here.
import { isJsonObject, memberOf, type Json, type JsonObject } from '../object.ts';
import { addField, placeField, type FieldSet, type FieldSetBuilder } from './field-set.ts';
import { groupItems } from './list-items.ts';
import { fieldElement } from './path-element.ts';
import {
  valueShapeOf,
  type ListSchema,
  type MapSchema,
  type TypeSchema,
  type ValueShape,
} from './type-schema.ts';
import { fieldSetWithChildren } from './whole-field.ts';

/**
 * The fields that differ between two objects. A list item that had a duplicate and is now unique
 * counts as both removed and added.
 */
export interface Comparison {
  readonly removed: FieldSet;
  readonly modified: FieldSet;
  readonly added: FieldSet;
}

type Value = Json | undefined;

interface Pair {
  readonly left: Value;
  readonly right: Value;
}

/**
 * The fields that `right` has removed from `left`, modified and added. Throws TypedValueError for a
 * list whose items have no identity.
 */
export function compareTyped(schema: TypeSchema, left: Json, right: Json): Comparison {
  const comparer = new Comparer();
  comparer.values(schema, left, right);
  return comparer;
}

/** Equality of values: members that are undefined are absent, null is a value. */
export function sameValue(left: Value, right: Value): boolean {
  if (left === right) return true;
  if (typeof left !== 'object' || typeof right !== 'object') return false;
  if (left === null || right === null) return false;
  if (Array.isArray(left) || Array.isArray(right)) {
    return Array.isArray(left) && Array.isArray(right) && sameItems(left, right);
  }
  for (const key in left) if (!sameValue(left[key], right[key])) return false;
  for (const key in right) {
    if (right[key] !== undefined && memberOf(left, key) === undefined) return false;
  }
  return true;
}

function sameItems(left: readonly Json[], right: readonly Json[]): boolean {
  return left.length === right.length && left.every((item, index) => sameValue(item, right[index]));
}

const NO_ITEMS: readonly Json[] = [];

function asMap(value: Value): JsonObject | undefined {
  return isJsonObject(value) ? value : undefined;
}

function asList(value: Value): readonly Json[] {
  return Array.isArray(value) ? value : NO_ITEMS;
}

function hasMembers(map: JsonObject | undefined): boolean {
  for (const name in map) if (map[name] !== undefined) return true;
  return false;
}

/** Walks two values and collects the fields that differ. */
class Comparer implements Comparison {
  readonly removed: FieldSetBuilder = {};
  readonly modified: FieldSetBuilder = {};
  readonly added: FieldSetBuilder = {};
  readonly #path: string[] = [];

  values(schema: TypeSchema, left: Value, right: Value): void {
    // A new value is added whole, without a comparison.
    if (left === undefined && right !== undefined && this.#path.length > 0) {
      placeField(this.added, this.#path, fieldSetWithChildren(schema, right));
      return;
    }
    const leftForm = valueShapeOf(schema, left);
    const rightForm = valueShapeOf(schema, right);
    if (left !== undefined && right !== undefined && leftForm !== rightForm) {
      this.#form(leftForm, schema, { left, right });
    }
    const form = right === undefined ? leftForm : rightForm;
    if (this.#form(form, schema, { left, right })) return;
    if (left === undefined) addField(this.added, this.#path);
    else if (right === undefined) addField(this.removed, this.#path);
  }

  /** True when the values were compared as a whole. */
  #form(form: ValueShape, { map, list }: TypeSchema, { left, right }: Pair): boolean {
    if (form === 'map' && map && !map.atomic) {
      const before = asMap(left);
      const after = asMap(right);
      if (hasMembers(before) || hasMembers(after)) {
        this.#members(map, before, after);
        return false;
      }
    } else if (form === 'list' && list && !list.atomic) {
      const before = asList(left);
      const after = asList(right);
      if (before.length + after.length > 0) {
        if (!sameItems(before, after)) this.#items(list, before, after);
        return false;
      }
    }
    if (left === undefined) addField(this.added, this.#path);
    else if (right === undefined) addField(this.removed, this.#path);
    else if (!sameValue(left, right)) addField(this.modified, this.#path);
    return true;
  }

  #members(schema: MapSchema, left: JsonObject | undefined, right: JsonObject | undefined): void {
    for (const name in left) {
      const before = left[name];
      const after = right && memberOf(right, name);
      if (before === after || before === undefined) continue;
      const type = this.#enter(schema, name);
      if (type === undefined) continue;
      this.values(type, before, after);
      this.#path.pop();
    }
    for (const name in right) {
      const after = right[name];
      if (after === undefined || (left && memberOf(left, name)) !== undefined) continue;
      const type = this.#enter(schema, name);
      if (type === undefined) continue;
      this.values(type, undefined, after);
      this.#path.pop();
    }
  }

  /** Descends into a field and returns its type. Unknown fields are not tracked. */
  #enter(schema: MapSchema, name: string): TypeSchema | undefined {
    const field = schema.field(name);
    const type = field?.type ?? schema.element;
    if (type !== undefined) this.#path.push(field?.element ?? fieldElement(name));
    return type;
  }

  #items(schema: ListSchema, left: readonly Json[], right: readonly Json[]): void {
    const before = groupItems(schema, left);
    const after = groupItems(schema, right);
    const compare = (element: string) => {
      this.#path.push(element);
      this.#groups(schema, before.get(element) ?? NO_ITEMS, after.get(element) ?? NO_ITEMS);
      this.#path.pop();
    };
    for (const element of before.keys()) compare(element);
    for (const element of after.keys()) if (!before.has(element)) compare(element);
  }

  /**
   * Compares the list items that share one key. Going from duplicate items to a single item, or
   * back, counts as a removal and an addition.
   */
  #groups({ element }: ListSchema, before: readonly Json[], after: readonly Json[]): void {
    if (before.length <= 1 && after.length <= 1) {
      this.values(element, before[0], after[0]);
    } else if (before.length >= 2 && after.length >= 2) {
      if (!sameItems(before, after)) addField(this.modified, this.#path);
    } else if (before.length >= 2) {
      if (after.length > 0) this.values(element, undefined, after[0]);
      addField(this.removed, this.#path);
    } else {
      if (before.length > 0) this.values(element, before[0], undefined);
      addField(this.added, this.#path);
    }
  }
}
