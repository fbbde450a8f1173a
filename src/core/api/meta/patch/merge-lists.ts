// Orders a merged list as upstream does. The patch's order wins over the live order, and items that
// exist only in the live list keep their place next to their neighbours.
import { isJsonObject, type Json, type JsonObject } from '../object.ts';
import { failedPatch, goText, goType, inapplicableList } from './patch-error.ts';

/** Directive with the order of a list's items. */
export const SET_ELEMENT_ORDER_DIRECTIVE = '$setElementOrder';

/** Throws unless the lists hold items of one kind; true when the items are objects. */
export function holdsObjects(...lists: ReadonlyArray<readonly Json[]>): boolean {
  const items = lists.flat();
  const [first] = items;
  if (first === undefined) throw failedPatch('no elements in any of the given slices');
  if (Array.isArray(first)) throw inapplicableList('lists of lists are not supported');
  if (items.some((item) => goType(item) !== goType(first))) {
    const texts = lists.map((list) => goText([...list])).join(' ');
    throw failedPatch(`list element types are not identical: [${texts}]`);
  }
  return isJsonObject(first);
}

/** The item as an object. */
export function objectItem(item: Json): JsonObject {
  if (isJsonObject(item)) return item;
  throw failedPatch(`expected a map[string]interface {}, but received a ${goType(item)}`);
}

/**
 * Returns the value that identifies a list item: the value of its merge key, or the item itself if
 * it is a scalar.
 */
export function mergeKeyValueOf(item: Json, mergeKey: string): Json {
  if (mergeKey === '') return item;
  const object = objectItem(item);
  const value = object[mergeKey];
  if (value !== undefined) return value;
  throw failedPatch(`map: ${goText(object)} does not contain declared merge key: ${mergeKey}`);
}

/** Maps each identity to its first position in the list. */
function positions(items: readonly Json[], mergeKey: string): Map<Json, number> {
  const found = new Map<Json, number>();
  items.forEach((item, index) => {
    const id = mergeKeyValueOf(item, mergeKey);
    if (!found.has(id)) found.set(id, index);
  });
  return found;
}

function sortBy(items: readonly Json[], order: Map<Json, number>, mergeKey: string): Json[] {
  return [...items].sort((left, right) => {
    const a = order.get(mergeKeyValueOf(left, mergeKey));
    const b = order.get(mergeKeyValueOf(right, mergeKey));
    return a === undefined || b === undefined ? 0 : a - b;
  });
}

export interface ListOrder {
  /** The order asked for: the patch's items, or its `$setElementOrder`. */
  readonly wanted: readonly Json[];
  /** The list before the patch. */
  readonly live: readonly Json[];
  readonly mergeKey: string;
}

/**
 * Upstream deletes and appends within the memory of the live list. For each deleted item, one new
 * item therefore counts as if it had been at the end of that list.
 */
function withVacanciesFilled(live: readonly Json[], merged: readonly Json[], mergeKey: string) {
  const liveAt = positions(live, mergeKey);
  const mergedAt = positions(merged, mergeKey);
  const kept = live.filter((item) => mergedAt.has(mergeKeyValueOf(item, mergeKey)));
  const added = merged.filter((item) => !liveAt.has(mergeKeyValueOf(item, mergeKey)));
  return [...kept, ...added].slice(0, live.length);
}

/** The merged items in their final order (API-622). */
export function orderItems(merged: readonly Json[], { wanted, live, mergeKey }: ListOrder): Json[] {
  const wantedAt = positions(wanted, mergeKey);
  const liveAt = positions(withVacanciesFilled(live, merged, mergeKey), mergeKey);
  const isWanted = (item: Json) => wantedAt.has(mergeKeyValueOf(item, mergeKey));
  const ours = sortBy(merged.filter(isWanted), wantedAt, mergeKey);
  const theirs = sortBy(
    merged.filter((item) => !isWanted(item)),
    liveAt,
    mergeKey,
  );
  const result: Json[] = [];
  let next = 0;
  for (const item of ours) {
    const at = liveAt.get(mergeKeyValueOf(item, mergeKey));
    for (; next < theirs.length && at !== undefined; next += 1) {
      const other = theirs[next] as Json;
      const otherAt = liveAt.get(mergeKeyValueOf(other, mergeKey));
      if (otherAt === undefined || otherAt >= at) break;
      result.push(other);
    }
    result.push(item);
  }
  return [...result, ...theirs.slice(next)];
}

/** Fails unless the patch's items appear in the order of `$setElementOrder`, deletions aside. */
export function checkElementOrder(
  patchItems: readonly Json[],
  wanted: readonly Json[],
  mergeKey: string,
): void {
  if (patchItems.length === 0 || wanted.length === 0) return;
  const plain = patchItems.filter((item) => !isJsonObject(item) || item['$patch'] === undefined);
  let matched = 0;
  for (const item of wanted) {
    const candidate = plain[matched];
    if (candidate === undefined) return;
    if (mergeKeyValueOf(candidate, mergeKey) === mergeKeyValueOf(item, mergeKey)) matched += 1;
  }
  if (matched === plain.length) return;
  const ours = goText([...patchItems]);
  const theirs = goText([...wanted]);
  throw failedPatch(
    `The order in patch list:\n${ours}\n doesn't match ${SET_ELEMENT_ORDER_DIRECTIVE} list:\n${theirs}\n`,
  );
}
