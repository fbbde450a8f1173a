// The one exception of OS-112: if server-side apply changes a block that held nothing but nulls to
// `{}`, Kubernetes stores a null for it in a custom resource, and keeps `{}` in a StatefulSet.
import { isJsonObject, type Json } from '../../../src/core/api/meta/object.ts';

const isEmpty = (value: Json | undefined) => isJsonObject(value) && Object.keys(value).length === 0;

const holdsOnlyNulls = (value: Json | undefined) =>
  isJsonObject(value) && !isEmpty(value) && Object.values(value).every((one) => one === null);

/** The part of `parent` that corresponds to `value`. List items are matched by name if possible. */
function counterpart(parent: Json | undefined, key: string | number, value: Json) {
  if (!Array.isArray(parent)) return isJsonObject(parent) ? parent[key] : undefined;
  const name = isJsonObject(value) ? value['name'] : undefined;
  if (name === undefined) return parent[Number(key)];
  return parent.find((item) => isJsonObject(item) && item['name'] === name);
}

/** `stored` without the empty blocks that held only nulls in `before`, and are `{}` in `now`. */
export function withoutEmptiedBlocks(
  stored: Json,
  before: Json | undefined,
  now: Json | undefined,
): Json {
  const edit = (key: string | number, value: Json) =>
    [counterpart(before, key, value), counterpart(now, key, value)] as const;
  if (Array.isArray(stored))
    return stored.map((item, at) => withoutEmptiedBlocks(item, ...edit(at, item)));
  if (!isJsonObject(stored)) return stored;
  return Object.fromEntries(
    Object.entries(stored).flatMap(([key, value]) => {
      const [was, is] = edit(key, value);
      const isExempt = isEmpty(value) && holdsOnlyNulls(was) && isEmpty(is);
      return isExempt ? [] : [[key, withoutEmptiedBlocks(value, was, is)]];
    }),
  );
}
