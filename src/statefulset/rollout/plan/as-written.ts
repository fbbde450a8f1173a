// Changes a template without adding defaults to the parts that stay the same. A client that writes
// a field becomes its manager, and the next server-side apply of the manifest may conflict with it.
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { isJsonObject, type Json } from '../../../core/api/meta/object.ts';

type Value = Json | undefined;

/**
 * Returns `wanted`, but keeps the form of `written` wherever `wanted` equals `filled`, which is
 * `written` with defaults.
 */
export function asWritten(wanted: Value, written: Value, filled: Value): Value {
  if (wanted === undefined || filled === undefined) return wanted;
  if (jsonEqual(wanted, filled)) return written;
  if (Array.isArray(wanted) && Array.isArray(written) && Array.isArray(filled)) {
    return wanted.map((item, index) => {
      const at = counterpartOf(item, index, filled);
      return asWritten(item, written[at], filled[at]) ?? item;
    });
  }
  if (!isJsonObject(wanted) || !isJsonObject(written) || !isJsonObject(filled)) return wanted;
  // Filling in the defaults also drops empty values, which the manifest still has.
  const dropped = Object.entries(written).filter(([key]) => !(key in filled || key in wanted));
  const members = Object.entries(wanted).flatMap(([key, value]) => {
    const member = asWritten(value, written[key], filled[key]);
    return member === undefined ? [] : [[key, member] as const];
  });
  return Object.fromEntries([...dropped, ...members]);
}

/** The index of the same item, of the item with the same name, or else the same index. */
function counterpartOf(item: Json, index: number, list: readonly Json[]): number {
  const same = list.findIndex((other) => jsonEqual(other, item));
  if (same >= 0) return same;
  const name = isJsonObject(item) ? item['name'] : undefined;
  if (name === undefined) return index;
  return list.findIndex((other) => isJsonObject(other) && other['name'] === name);
}
