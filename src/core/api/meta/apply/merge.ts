// Merges an applied configuration into an object (API-644, API-651). Its values and list order win,
// and nothing is removed.
import { isJsonObject, memberOf, setMember, type Json, type JsonObject } from '../object.ts';
import { elementAt, groupItems } from './list-items.ts';
import { valueShapeOf, type ListSchema, type MapSchema, type TypeSchema } from './type-schema.ts';

type Value = Json | undefined;

/**
 * Returns `live` merged with the fields of `applied`. Neither input is modified, and the result
 * shares unchanged parts with them.
 */
export function mergeTyped(schema: TypeSchema, live: Value, applied: Value): Value {
  if (applied === undefined) return live;
  const form = valueShapeOf(schema, applied === null ? live : applied);
  if (form === 'map' && schema.map && !schema.map.atomic) {
    return mergeMaps(schema.map, live, applied);
  }
  if (form === 'list' && schema.list && !schema.list.atomic) {
    return mergeLists(schema.list, live, applied);
  }
  return applied;
}

function mergeMaps(schema: MapSchema, live: Value, applied: Json): Json {
  const before = isJsonObject(live) ? live : {};
  const wanted = isJsonObject(applied) ? applied : {};
  // Return `applied` itself, to preserve the difference between an empty map and null.
  if (Object.keys(before).length === 0 && Object.keys(wanted).length === 0) return applied;
  const result: JsonObject = { ...before };
  for (const [name, value] of Object.entries(wanted)) {
    const type = schema.field(name)?.type ?? schema.element;
    const merged = type ? mergeTyped(type, memberOf(before, name), value) : value;
    if (merged !== undefined) setMember(result, name, merged);
  }
  return result;
}

function mergeLists(schema: ListSchema, live: Value, applied: Json): Json {
  const before = Array.isArray(live) ? live : [];
  const wanted = Array.isArray(applied) ? applied : [];
  if (before.length === 0 && wanted.length === 0) return applied;
  return new ListMerge(schema, before, wanted).run();
}

/**
 * Merges two lists in one pass. Live-only items keep their place between shared items. Shared and
 * new items follow the applied order.
 */
class ListMerge {
  readonly #schema: ListSchema;
  readonly #live: readonly Json[];
  readonly #liveElements: readonly string[];
  readonly #liveItems: ReadonlyMap<string, readonly Json[]>;
  readonly #applied: readonly Json[];
  readonly #appliedElements: readonly string[];
  readonly #inApplied: ReadonlySet<string>;
  readonly #merged = new Set<string>();
  readonly #result: Json[] = [];
  /**
   * The path elements of the items that are in both lists and are not yet merged, in the applied
   * order.
   */
  readonly #shared: string[];

  constructor(schema: ListSchema, live: readonly Json[], applied: readonly Json[]) {
    this.#schema = schema;
    this.#live = live;
    this.#applied = applied;
    this.#liveElements = live.map((item, index) => elementAt(schema, item, index));
    this.#appliedElements = applied.map((item, index) => elementAt(schema, item, index));
    this.#liveItems = groupItems(schema, live);
    this.#inApplied = new Set(this.#appliedElements);
    this.#shared = this.#appliedElements.filter((element) => this.#liveItems.has(element));
  }

  run(): Json[] {
    let live = 0;
    let applied = 0;
    while (live < this.#live.length || applied < this.#applied.length) {
      const mine = this.#liveElements[live];
      const wanted = this.#appliedElements[applied];
      if (mine !== undefined && mine === wanted) {
        this.#take(applied);
        live++;
        applied++;
      } else if (mine !== undefined && wanted !== undefined && this.#isOutOfTurn(mine)) {
        live++;
      } else if (mine !== undefined && !this.#inApplied.has(mine)) {
        this.#result.push(this.#live[live] ?? null);
        live++;
      } else {
        if (mine !== undefined && this.#merged.has(mine)) live++;
        if (wanted !== undefined) this.#take(applied++);
      }
    }
    return this.#result;
  }

  /** True for a shared item that is not the next one in the applied order. */
  #isOutOfTurn(element: string): boolean {
    const [next] = this.#shared;
    return this.#inApplied.has(element) && next !== undefined && next !== element;
  }

  #take(index: number): void {
    const element = this.#appliedElements[index] ?? '';
    const items = this.#liveItems.get(element) ?? [];
    this.#merged.add(element);
    // If the live list has duplicates of this item, the applied item replaces them instead of being
    // merged.
    const old = items.length === 1 ? items[0] : undefined;
    const merged = mergeTyped(this.#schema.element, old, this.#applied[index]);
    if (merged !== undefined) this.#result.push(merged);
    if (this.#shared[0] === element) this.#shared.shift();
  }
}
