// The three-way merge of `kubectl apply`: the live object gets the fields of the manifest, and
// loses those that only the last applied manifest had. Fields that other clients have set are kept.
import { canonicalJson } from '../canonical-json.ts';
import { jsonEqual } from '../json-equal.ts';
import { associativeLists, keyDefaults, mergeRule, retainKeysFields } from '../merge-keys.ts';
import { isJsonObject, memberOf, setMember, type Json, type JsonObject } from '../object.ts';
import { builtinTypes, type TypeRef } from '../type-model.ts';
import { orderItems } from './merge-lists.ts';

export interface Versions<T> {
  /** The manifest that was applied before. */
  readonly applied: T;
  readonly wanted: T;
  readonly live: T;
}

export interface MergeOptions {
  /** The built-in kind. Without one, as for a custom resource, all lists are replaced whole. */
  readonly kind: string | undefined;
  /**
   * Removes the alternatives that the manifest has not chosen, such as the defaulted
   * `rollingUpdate` when a Deployment's strategy becomes `Recreate`. Server-side apply keeps them.
   */
  readonly retainsKeys?: boolean | undefined;
}

interface Field extends MergeOptions {
  readonly type: TypeRef | undefined;
  /** Such as `Container.ports`. */
  readonly name?: string;
  readonly rule?: ReturnType<typeof mergeRule>;
}

/** Returns what the live object should become. It shares unchanged parts with the inputs. */
export function mergeManifest(versions: Versions<JsonObject>, options: MergeOptions): JsonObject {
  const { kind } = options;
  const type = kind === undefined ? undefined : ({ form: 'object', name: kind } as const);
  return mergeMaps(versions, { ...options, type });
}

function fieldOf({ type: parent, kind, retainsKeys }: Field, key: string): Field {
  if (parent?.form !== 'object')
    return { kind, retainsKeys, type: parent?.form === 'map' ? parent.value : undefined };
  const type = builtinTypes.type(parent.name)?.fields.get(key)?.type;
  const rule = mergeRule(parent.name, key);
  return { kind, retainsKeys, type, name: `${parent.name}.${key}`, rule };
}

const asMap = (value: Json) => (isJsonObject(value) ? value : {});
const asList = (value: Json) => (Array.isArray(value) ? value : []);

/** Null stands for an absent value. */
function mergeValues({ applied, wanted, live }: Versions<Json>, field: Field): Json {
  const { rule } = field;
  if (isJsonObject(wanted) && rule?.strategy !== 'replace') {
    return mergeMaps({ applied: asMap(applied), wanted, live: asMap(live) }, field);
  }
  if (Array.isArray(wanted) && rule?.strategy === 'merge') {
    const lists = { applied: asList(applied), wanted, live: asList(live) };
    return rule.key === '' ? mergeScalars(lists) : mergeItems(lists, field, rule.key);
  }
  return wanted;
}

function mergeMaps({ applied, wanted, live }: Versions<JsonObject>, field: Field): JsonObject {
  const isChoice =
    field.retainsKeys &&
    retainKeysFields.has(field.name ?? '') &&
    Object.values(wanted).some((value) => value !== null);
  const merged = isChoice ? {} : { ...live };
  for (const key of Object.keys(applied)) if (!Object.hasOwn(wanted, key)) delete merged[key];
  for (const [key, value] of Object.entries(wanted)) {
    const before = memberOf(applied, key);
    if (typeof value !== 'object') setMember(merged, key, value);
    else if (value !== null) {
      const inner = { applied: before ?? null, wanted: value, live: memberOf(live, key) ?? null };
      setMember(merged, key, mergeValues(inner, fieldOf(field, key)));
    } else if (field.kind !== undefined || before !== null) {
      // In a custom resource, kubectl removes a field only when it becomes null in the manifest.
      delete merged[key];
    }
  }
  return merged;
}

function mergeScalars({ applied, wanted, live }: Versions<Json[]>): Json[] {
  const wasApplied = new Set(applied);
  const isWanted = new Set(wanted);
  return orderItems([...new Set([...live, ...wanted])], { wanted, live, mergeKey: '' }).filter(
    (item) => isWanted.has(item) || !wasApplied.has(item),
  );
}

function mergeItems(lists: Versions<Json[]>, field: Field, mergeKey: string): Json[] {
  const keyOf = identityIn(lists, field, mergeKey);
  const applied = numbered(lists.applied, keyOf);
  const wanted = numbered(lists.wanted, keyOf);
  const live = numbered(lists.live, keyOf);
  // Nothing tells which of two equal keys was which before, so those items are taken as written.
  const repeated = repeatedKeys([lists.applied, lists.wanted], keyOf);
  const ofItem = { ...field, type: field.type?.form === 'list' ? field.type.item : undefined };
  const merged = new Map([...live].filter(([id]) => wanted.has(id) || !applied.has(id)));
  for (const [id, item] of wanted) {
    const present = repeated.has(keyOf(item)) ? null : (live.get(id) ?? null);
    const versions = { applied: applied.get(id) ?? null, wanted: item, live: present };
    merged.set(id, isJsonObject(item) ? mergeValues(versions, ofItem) : item);
  }
  // kubectl moves items with one merge key together. Moving them back would restart the pods.
  const keepsOrder =
    repeatedKeys([lists.wanted], (item) => keyText(item, mergeKey)).size > 0 &&
    jsonEqual(lists.applied, lists.wanted) &&
    merged.size === live.size;
  if (keepsOrder) return [...merged.values()];
  const order = { wanted: [...wanted.keys()], live: [...live.keys()], mergeKey: '' };
  return orderItems([...merged.keys()], order).map((id) => merged.get(id as string) ?? null);
}

type KeyOf = (item: Json) => string;

const keyText = (item: Json, key: string, byDefault: Json = null) =>
  canonicalJson(memberOf(asMap(item), key) ?? byDefault);

/**
 * An item is identified by its merge key. Where that is repeated, as for a port with TCP and UDP,
 * the further keys of server-side apply count too.
 */
function identityIn({ applied, wanted, live }: Versions<Json[]>, field: Field, key: string): KeyOf {
  const repeated = repeatedKeys([applied, wanted, live], (item) => keyText(item, key));
  const allKeys = associativeLists.get(field.name ?? '') ?? [key];
  return (item) =>
    (repeated.has(keyText(item, key)) ? allKeys : [key])
      .map((keyField) => keyText(item, keyField, keyDefaults.get(`${field.name}.${keyField}`)))
      .join();
}

/** The keys that occur more than once in one of the lists. */
function repeatedKeys(lists: readonly Json[][], keyOf: KeyOf): Set<string> {
  const repeated = new Set<string>();
  for (const list of lists) {
    const seen = new Set<string>();
    for (const key of list.map(keyOf)) (seen.has(key) ? repeated : seen).add(key);
  }
  return repeated;
}

/** Gives each item a unique ID: its key, and how many items before it have that key. */
function numbered(items: readonly Json[], keyOf: KeyOf): Map<string, Json> {
  const counts = new Map<string, number>();
  return new Map(
    items.map((item) => {
      const key = keyOf(item);
      const count = counts.get(key) ?? 0;
      counts.set(key, count + 1);
      return [`${count} ${key}`, item];
    }),
  );
}
