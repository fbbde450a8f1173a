// Validates the bounded lists and maps of Dynamic Resource Allocation.
import { sortedEntries, type Causes } from '../core/field-rules.ts';
import type { StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { duplicate, tooMany, type FieldPath } from '../meta/field-errors.ts';

export interface ListChecks<T> {
  /** The maximum length, if any. The items of a longer list are not validated. */
  readonly max?: number;
  readonly check: (item: T, path: FieldPath) => Causes;
  /** A key that must be unique. */
  readonly keyOf?: (item: T) => string;
  /** The value shown for a duplicate item. Default: its key. */
  readonly shown?: (item: T) => unknown;
}

/** Validates the length of a list, each of its items, and that there are no duplicates. */
export function checkList<T>(
  list: readonly T[] | null | undefined,
  path: FieldPath,
  { max = Infinity, check, keyOf, shown = keyOf }: ListChecks<T>,
): Causes {
  const items = list ?? [];
  if (items.length > max) return [tooMany(path, items.length, max)];
  const causes: StatusCause[] = [];
  for (const [index, item] of items.entries()) addAll(causes, check(item, path.index(index)));
  if (!keyOf) return causes;
  const seen = new Set<string>();
  for (const [index, item] of items.entries()) {
    const key = keyOf(item);
    if (seen.has(key)) causes.push(duplicate(path.index(index), shown?.(item)));
    seen.add(key);
  }
  return causes;
}

export interface MapChecks<T> {
  readonly max?: number;
  /** Longer keys are shortened in the paths of messages. */
  readonly keyMax: number;
  readonly checkKey: (key: string, path: FieldPath) => Causes;
  readonly check?: (value: T, path: FieldPath) => Causes;
}

/** Validates the size of a map, its keys and its values. */
export function checkMap<T>(
  map: Record<string, T> | undefined,
  path: FieldPath,
  { max = Infinity, keyMax, checkKey, check }: MapChecks<T>,
): Causes {
  const entries = sortedEntries(map);
  if (entries.length > max) return [tooMany(path, entries.length, max)];
  const causes: StatusCause[] = [];
  for (const [key, value] of entries) {
    addAll(causes, checkKey(key, path));
    if (check) addAll(causes, check(value, path.key(shortened(key, keyMax))));
  }
  return causes;
}

const ELLIPSIS = '...';

function shortened(text: string, max: number): string {
  if (text.length <= max) return text;
  const left = max - ELLIPSIS.length;
  return text.slice(0, Math.ceil(left / 2)) + ELLIPSIS + text.slice(-Math.floor(left / 2));
}
