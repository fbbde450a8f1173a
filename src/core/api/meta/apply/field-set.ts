// Sets of fields in their stored form, FieldsV1 (API-642): a tree of path elements. A leaf `{}` is
// a member of the set, and so is a branch that has the key `.`. Sets are immutable and share
// unchanged branches.
import { isJsonObject, type JsonObject } from '../object.ts';
import { canonicalElement, elementText } from './path-element.ts';

export interface FieldSet {
  readonly [element: string]: FieldSet;
}

/** A set under construction. */
export interface FieldSetBuilder {
  [element: string]: FieldSetBuilder;
}

const SELF = '.';
const LEAF: FieldSetBuilder = Object.freeze({});

export const EMPTY_SET: FieldSet = LEAF;

/** True when the set has no member. */
export function isEmptySet(set: FieldSet): boolean {
  for (const _ in set) return false;
  return true;
}

function isMember(node: FieldSet | undefined): boolean {
  return node !== undefined && (SELF in node || isEmptySet(node));
}

/** Returns the parent node of a non-empty path, and creates it if necessary. */
function parentNode(set: FieldSetBuilder, path: readonly string[]): FieldSetBuilder {
  let node = set;
  for (let index = 0; index < path.length - 1; index++) {
    const element = path[index]!;
    const next = node[element];
    if (next === undefined) node = node[element] = {};
    // A leaf that becomes a branch needs `.` to remain a member.
    else if (next === LEAF) node = node[element] = { [SELF]: LEAF };
    else node = next;
  }
  return node;
}

/**
 * Adds the field at `path`, but not its parents. It recognizes a leaf by comparing with LEAF,
 * because testing an object for emptiness takes linear time.
 */
export function addField(set: FieldSetBuilder, path: readonly string[]): void {
  const element = path.at(-1);
  if (element === undefined) return;
  const parent = parentNode(set, path);
  const member = parent[element];
  if (member === undefined) parent[element] = LEAF;
  else if (member !== LEAF) member[SELF] = LEAF;
}

/** Adds a whole subtree at `path`, where the set must still be empty. */
export function placeField(set: FieldSetBuilder, path: readonly string[], field: FieldSet): void {
  const element = path.at(-1);
  // The cast is safe, because a placed subtree is complete and never modified.
  if (element !== undefined) parentNode(set, path)[element] = field as FieldSetBuilder;
}

/** The set of the given paths. */
export function fieldSetOf(...paths: readonly (readonly string[])[]): FieldSet {
  const set: FieldSetBuilder = {};
  for (const path of paths) addField(set, path);
  return set;
}

/** Decides whether a member belongs in the result, given which of the two operands contain it. */
type Keep = (inLeft: boolean, inRight: boolean) => boolean;

function combineNodes(
  left: FieldSet | undefined,
  right: FieldSet | undefined,
  keep: Keep,
): FieldSet | undefined {
  if (left === undefined) return keep(false, true) ? right : undefined;
  if (right === undefined) return keep(true, false) ? left : undefined;
  const branches = combineBranches(left, right, keep);
  if (!keep(isMember(left), isMember(right))) return isEmptySet(branches) ? undefined : branches;
  return isEmptySet(branches) ? LEAF : reused({ [SELF]: LEAF, ...branches }, left);
}

function combineBranches(left: FieldSet, right: FieldSet, keep: Keep): FieldSet {
  const result: Record<string, FieldSet> = {};
  for (const element in left) {
    const node = element === SELF ? undefined : combineNodes(left[element], right[element], keep);
    if (node !== undefined) result[element] = node;
  }
  if (keep(false, true)) {
    for (const element in right) {
      if (element !== SELF && !(element in left)) result[element] = right[element]!;
    }
  }
  return reused(result, left);
}

/**
 * Returns `original` if `set` has the identical branches, so that unchanged sets are shared.
 * Otherwise returns `set`.
 */
function reused(set: FieldSet, original: FieldSet): FieldSet {
  let count = 0;
  for (const element in set) {
    const one = set[element];
    const other = original[element];
    const areLeaves = one !== undefined && other !== undefined && isEmptySet(one);
    if (one !== other && !(areLeaves && isEmptySet(other))) return set;
    count += 1;
  }
  for (const _ in original) count -= 1;
  return count === 0 ? original : set;
}

export function union(left: FieldSet, right: FieldSet): FieldSet {
  if (isEmptySet(left)) return right;
  return isEmptySet(right) ? left : combineBranches(left, right, (a, b) => a || b);
}

export function intersection(left: FieldSet, right: FieldSet): FieldSet {
  return combineBranches(left, right, (a, b) => a && b);
}

/** Removes exactly the members of `right`, not their parents or children. */
export function difference(left: FieldSet, right: FieldSet): FieldSet {
  return combineBranches(left, right, (a, b) => a && !b);
}

/** Like `difference`, but also removes the descendants of the members of `right`. */
export function differenceBelow(left: FieldSet, right: FieldSet): FieldSet {
  if (isEmptySet(left)) return left;
  const result: Record<string, FieldSet> = {};
  for (const element in left) {
    const node = left[element]!;
    const other = right[element];
    if (other === undefined) result[element] = node;
    else if (!isMember(other)) {
      const branches = differenceBelow(fieldsBelow(left, element), other);
      if (!isEmptySet(branches)) {
        result[element] = isMember(node) ? { [SELF]: LEAF, ...branches } : branches;
      } else if (isMember(node)) result[element] = LEAF;
    }
  }
  return result;
}

/**
 * Returns the members of `set` that lie on a path of `pattern` or below one of the pattern's
 * leaves.
 */
export function fieldsMatching(set: FieldSet, pattern: FieldSet): FieldSet {
  if (isEmptySet(pattern)) return set;
  const result: Record<string, FieldSet> = {};
  for (const [element, node] of Object.entries(set)) {
    const inside = element === SELF ? undefined : pattern[element];
    if (inside === undefined) continue;
    const branches = fieldsMatching(fieldsBelow(set, element), inside);
    if (!isEmptySet(branches)) {
      result[element] = isMember(node) ? { [SELF]: LEAF, ...branches } : branches;
    } else if (isMember(node)) result[element] = LEAF;
  }
  return result;
}

/** True when the field at `path` is a member. */
export function hasField(set: FieldSet, path: readonly string[]): boolean {
  let node: FieldSet | undefined = set;
  for (const element of path) node = node?.[element];
  return path.length > 0 && isMember(node);
}

/** True when the element itself is a member. */
export function hasElement(set: FieldSet, element: string): boolean {
  return isMember(set[element]);
}

/** The part of the set below an element; the element itself is not in it. */
export function fieldsBelow(set: FieldSet, element: string): FieldSet {
  const node = set[element];
  if (node === undefined || !(SELF in node)) return node ?? EMPTY_SET;
  const { [SELF]: _, ...branches } = node;
  return branches;
}

/** True when both sets have the same members. */
export function sameFields(left: FieldSet, right: FieldSet): boolean {
  if (left === right) return true;
  const elements = Object.keys(left);
  if (elements.length !== Object.keys(right).length) return false;
  return elements.every((element) => {
    const one = left[element];
    const other = right[element];
    return one !== undefined && other !== undefined && sameFields(one, other);
  });
}

/**
 * Returns the set's members as paths. At each node, its direct members come first, in sorted order,
 * and then the deeper ones.
 */
export function fieldPaths(set: FieldSet): string[][] {
  const elements = elementsOf(set);
  const own = elements.filter((element) => isMember(set[element])).map((element) => [element]);
  const deeper = elements.flatMap((element) =>
    fieldPaths(fieldsBelow(set, element)).map((path) => [element, ...path]),
  );
  return [...own, ...deeper];
}

/**
 * The set's top-level elements in FieldsV1 order: fields, then keys, then values, each group
 * sorted.
 */
function elementsOf(set: FieldSet): string[] {
  return Object.keys(set)
    .filter((element) => element !== SELF)
    .sort();
}

/** Formats a field path, such as `.spec.containers[name="c"].image`. */
export function fieldPathText(path: readonly string[]): string {
  return path.map(elementText).join('');
}

/** Returns the set with its elements in FieldsV1 order. All leaves share a single empty object. */
export function sortedSet(set: FieldSet): FieldSet {
  return isSorted(set) ? set : sortedCopy(set);
}

function isSorted(set: FieldSet): boolean {
  let before = '';
  for (const element in set) {
    const node = set[element]!;
    if (element < before || (node !== LEAF && (isEmptySet(node) || !isSorted(node)))) return false;
    before = element;
  }
  return true;
}

function sortedCopy(set: FieldSet): FieldSet {
  const result: Record<string, FieldSet> = {};
  for (const element of sortTexts(Object.keys(set))) {
    const node = set[element] ?? LEAF;
    result[element] = isEmptySet(node) ? LEAF : sortedSet(node);
  }
  return result;
}

/** Longer lists use the built-in sort, which has a higher fixed cost. */
const INSERTION_SORT_MAX = 24;

/** Sorts in place, by UTF-16 code units. */
export function sortTexts(texts: string[]): string[] {
  if (texts.length > INSERTION_SORT_MAX) return texts.sort();
  for (let index = 1; index < texts.length; index++) {
    const text = texts[index]!;
    let place = index;
    for (; place > 0 && texts[place - 1]! > text; place--) texts[place] = texts[place - 1]!;
    texts[place] = text;
  }
  return texts;
}

/**
 * Canonicalizes a client's FieldsV1; undefined if it is invalid. Unknown element kinds are dropped.
 */
export function parseFieldSet(value: unknown): FieldSet | undefined {
  // The value is usually canonical already, because clients send back the field sets that we
  // encoded.
  const isDone = isJsonObject(value) && !(SELF in value) && isCanonical(value);
  return isDone ? (value as FieldSet) : canonicalSet(value);
}

function canonicalSet(value: unknown): FieldSet | undefined {
  if (value === undefined || value === null) return EMPTY_SET;
  if (!isJsonObject(value)) return undefined;
  const result: Record<string, FieldSet> = {};
  for (const key in value) {
    if (key === SELF) continue;
    const child = value[key];
    if (key.length < 2 || key[1] !== ':') return undefined;
    if (!'fkvi'.includes(key.charAt(0))) continue;
    const element = canonicalElement(key);
    const branches = canonicalSet(child);
    if (element === undefined || branches === undefined) return undefined;
    const isLeaf = isEmptySet(branches);
    const hasSelf = isJsonObject(child) && SELF in child;
    result[element] = isLeaf ? LEAF : hasSelf ? { [SELF]: LEAF, ...branches } : branches;
  }
  return result;
}

function isCanonical(set: JsonObject): boolean {
  let hasBranches = false;
  for (const key in set) {
    const child = set[key];
    if (!isJsonObject(child)) return false;
    if (key === SELF) {
      if (!isEmptySet(child as FieldSet)) return false;
    } else if (canonicalElement(key) !== key || !isCanonical(child)) return false;
    else hasBranches = true;
  }
  return hasBranches || !(SELF in set);
}
