// Reads fields of YAML that nobody has validated. A field of the wrong type counts as absent.
import { createHash } from 'node:crypto';
import {
  isJsonObject,
  memberOf,
  type Json,
  type JsonObject,
} from '../../../core/api/meta/object.ts';

export function jsonValueAt(value: unknown, ...path: readonly string[]): Json | undefined {
  return path.reduce<Json | undefined>(
    (inner, name) => (isJsonObject(inner) ? memberOf(inner, name) : undefined),
    value as Json,
  );
}

/**
 * Returns the scalar at `path` as a string, because YAML parses a version such as 2 as a number. An
 * empty string counts as absent, as it does in Go.
 */
export function textAt(value: unknown, ...path: readonly string[]): string | undefined {
  const found = jsonValueAt(value, ...path);
  const isScalar = found !== undefined && typeof found !== 'object';
  return isScalar && found !== '' ? String(found) : undefined;
}

export function mappingAt(value: unknown, ...path: readonly string[]): JsonObject {
  const found = jsonValueAt(value, ...path);
  return isJsonObject(found) ? found : {};
}

export function listAt(value: unknown, ...path: readonly string[]): Json[] {
  const found = jsonValueAt(value, ...path);
  return Array.isArray(found) ? found : [];
}

export const mappingsAt = (value: unknown, ...path: readonly string[]) =>
  listAt(value, ...path).filter(isJsonObject);

export const textsAt = (value: unknown, ...path: readonly string[]) =>
  listAt(value, ...path).flatMap((item) => textAt(item) ?? []);

/** As Helm merges values files: mappings are merged, and everything else is replaced. */
export function mergeHelmValues(...mappings: readonly JsonObject[]): JsonObject {
  const members = new Map<string, Json>();
  for (const [name, value] of mappings.flatMap((object) => Object.entries(object))) {
    const old = members.get(name);
    members.set(
      name,
      isJsonObject(old) && isJsonObject(value) ? mergeHelmValues(old, value) : value,
    );
  }
  return Object.fromEntries(members);
}

/**
 * Replaces each string in a value, including the keys of mappings. The replacement of a key is
 * converted back to a string.
 */
export function mapTexts(value: Json, replace: (text: string, isName: boolean) => Json): Json {
  if (typeof value === 'string') return replace(value, false);
  if (Array.isArray(value)) return value.map((item) => mapTexts(item, replace));
  if (!isJsonObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [
      textAt(replace(name, true)) ?? '',
      mapTexts(inner, replace),
    ]),
  );
}

/** JSON that YAML parsers read too. */
export const jsonText = (value: unknown) =>
  stringified(value ?? null).replaceAll(
    /[\u007f-\u009f\u2028\u2029\ufeff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

/**
 * `JSON.stringify` that also accepts BigInt. It first tries without a replacer, because a replacer
 * is several times slower and BigInts are rare.
 */
function stringified(value: unknown): string {
  try {
    return JSON.stringify(value);
  } catch {
    return JSON.stringify(value, (_, member: unknown) =>
      typeof member === 'bigint' ? Number(member) : member,
    );
  }
}

export const digestOf = (content: string | Buffer) =>
  createHash('sha256').update(content).digest('hex');

interface Cache<K, V> {
  has(key: K): boolean;
  get(key: K): V | undefined;
  set(key: K, value: V): unknown;
}

export function cached<K, V>(cache: Cache<K, V>, key: K, compute: () => V): V {
  const known = cache.get(key);
  if (known !== undefined || cache.has(key)) return known as V;
  const value = compute();
  cache.set(key, value);
  return value;
}

export function once<V>(compute: () => V): () => V {
  let result: { readonly value: V } | undefined;
  return () => (result ??= { value: compute() }).value;
}

/**
 * Returns `fallback` if `compute` throws. Use it for reads that are made before rendering. Their
 * errors can be ignored, because rendering the application reports them later.
 */
export function orElse<T>(compute: () => T, fallback: T): T {
  try {
    return compute();
  } catch {
    return fallback;
  }
}
