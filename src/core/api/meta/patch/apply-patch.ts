// Computes the patch that `kubectl apply` sends: the manifest, plus deletions of the fields that
// only the last applied manifest had. Fields that other clients have set are kept.
import { canonicalJson } from '../canonical-json.ts';
import { mergeRule, retainKeysFields } from '../merge-keys.ts';
import {
  isJsonObject,
  memberOf,
  type Json,
  type JsonObject,
  type KubernetesObject,
} from '../object.ts';
import type { TypeModel, TypeRef } from '../type-model.ts';

export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

interface Schema {
  readonly model: TypeModel;
  /**
   * The type of the value. Undefined if the model does not know the type, in which case lists are
   * replaced whole.
   */
  readonly type: TypeRef | undefined;
  /** Sends `$retainKeys`, which a server-side apply has no counterpart of. */
  readonly retainsKeys?: boolean;
}

/** A strategic merge patch; a plain merge patch for a type that the model does not know. */
export function createClientSideApplyPatch(
  before: JsonObject,
  manifest: JsonObject,
  schema: Schema,
): JsonObject {
  const patch: JsonObject = {};
  for (const key of Object.keys(before)) if (!Object.hasOwn(manifest, key)) patch[key] = null;
  for (const [key, value] of Object.entries(manifest)) {
    const field = fieldOf(schema, key);
    const old = memberOf(before, key);
    if (isJsonObject(value)) {
      const replaces = field.rule?.strategy === 'replace';
      const inner = replaces
        ? value
        : createClientSideApplyPatch(isJsonObject(old) ? old : {}, value, field.schema);
      patch[key] = field.isUnion ? withRetainedKeys(inner) : inner;
    } else if (Array.isArray(value) && field.rule?.strategy === 'merge') {
      const items = { old: Array.isArray(old) ? old : [], wanted: value };
      Object.assign(patch, mergedList(key, items, { ...field, mergeKey: field.rule.key }));
    } else patch[key] = value;
  }
  return patch;
}

function fieldOf(schema: Schema, name: string) {
  const { model, type, retainsKeys } = schema;
  if (type?.form === 'map') return { schema: { ...schema, type: type.value }, rule: undefined };
  if (type?.form !== 'object') return { schema: { ...schema, type: undefined }, rule: undefined };
  const found = model.type(type.name)?.fields.get(name)?.type;
  const isUnion = retainsKeys && retainKeysFields.has(`${type.name}.${name}`);
  return { schema: { ...schema, type: found }, rule: mergeRule(type.name, name), isUnion };
}

/**
 * Also removes the alternatives that the server has filled in, such as `rollingUpdate` when the
 * strategy of a Deployment becomes `Recreate`.
 */
function withRetainedKeys(patch: JsonObject): JsonObject {
  const keys = Object.keys(patch).filter((key) => patch[key] !== null && !key.startsWith('$'));
  return keys.length === 0 ? patch : { ...patch, $retainKeys: keys };
}

/** Items are identified by their merge key, or by value when they are scalars. */
function mergedList(
  key: string,
  { old, wanted }: { old: readonly Json[]; wanted: readonly Json[] },
  {
    schema,
    mergeKey,
    isUnion,
  }: { schema: Schema; mergeKey: string; isUnion?: boolean | undefined },
): JsonObject {
  const idOf = (item: Json) => (isJsonObject(item) ? memberOf(item, mergeKey) : item);
  const removed = old.filter((item) => !wanted.some((other) => idOf(other) === idOf(item)));
  if (mergeKey === '') {
    const gone = removed.length > 0 ? { [`$deleteFromPrimitiveList/${key}`]: removed } : {};
    return { [key]: [...wanted], ...gone };
  }
  const item = schema.type?.form === 'list' ? schema.type.item : undefined;
  const merged = wanted.map((value): Json => {
    if (!isJsonObject(value)) return value;
    const before = old.find((other) => idOf(other) === idOf(value));
    const type = { ...schema, type: item };
    const inner = createClientSideApplyPatch(isJsonObject(before) ? before : {}, value, type);
    return isUnion ? withRetainedKeys(inner) : inner;
  });
  const deletions = removed.map((value): Json => ({
    [mergeKey]: idOf(value) ?? null,
    $patch: 'delete',
  }));
  const order = wanted.map((value): Json => ({ [mergeKey]: idOf(value) ?? null }));
  return { [key]: [...merged, ...deletions], [`$setElementOrder/${key}`]: order };
}

/**
 * Ensures that the manifest has an `annotations` map. kubectl compares the manifest in this form,
 * because it is about to add the last-applied annotation.
 */
export function withAnnotations(manifest: KubernetesObject): JsonObject {
  const { metadata } = manifest;
  const annotations = metadata.annotations ?? {};
  return { ...manifest, metadata: { ...metadata, annotations } } as unknown as JsonObject;
}

/** Records the manifest in its own annotation, byte for byte as kubectl does. */
export function withLastApplied(manifest: KubernetesObject): KubernetesObject {
  // The server reports annotations of a wrong type.
  if (!isJsonObject(manifest.metadata.annotations ?? {})) return manifest;
  const { [LAST_APPLIED]: _earlier, ...annotations } = manifest.metadata.annotations ?? {};
  const annotated = (all: Record<string, string>) => ({
    ...manifest,
    metadata: { ...manifest.metadata, annotations: all },
  });
  const text = `${canonicalJson(annotated(annotations))}\n`;
  return annotated({ ...annotations, [LAST_APPLIED]: text });
}

/** The last applied manifest; empty if the object was not created by `kubectl apply`. */
export function lastApplied(live: {
  metadata: { annotations?: Record<string, string> | undefined };
}): JsonObject {
  const text = live.metadata.annotations?.[LAST_APPLIED];
  if (text === undefined) return {};
  try {
    const value = JSON.parse(text) as Json;
    return isJsonObject(value) ? value : {};
  } catch {
    return {};
  }
}
