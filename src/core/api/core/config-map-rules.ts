// The API server's rules for config maps.
import { defineKind } from '../define-kind.ts';
import type { ConfigMap, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  fieldPath,
  forbidden,
  invalidForEach,
  invalidValue,
  tooLong,
} from '../meta/field-errors.ts';
import { jsonEqual } from '../meta/json-equal.ts';
import { validateConfigMapKey } from '../meta/names.ts';
import { sortedEntries, type Causes } from './field-rules.ts';
import {
  subdomainName,
  validateMetadata,
  validateMetadataUpdate,
} from './object-meta-validation.ts';

/** API-111: all values of a ConfigMap or Secret together. */
export const DATA_LIMIT = 1024 * 1024;
const FIXED = 'field is immutable when `immutable` is set';

export const configMapRules = defineKind<ConfigMap>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: false,
  validate: validateConfigMap,
  validateUpdate(configMap, old) {
    return [
      ...validateMetadataUpdate(configMap.metadata, old.metadata),
      ...validateImmutableData(configMap, old, ['data', 'binaryData']),
      ...validateConfigMap(configMap),
    ];
  },
});

function validateConfigMap({ metadata, data, binaryData }: ConfigMap): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateMetadata(metadata, { namespaced: true, nameRule: subdomainName }));
  let size = 0;
  for (const [key, value] of sortedEntries(data)) {
    const path = fieldPath('data').key(key);
    addAll(causes, invalidForEach(path, key, validateConfigMapKey(key)));
    if (Object.hasOwn(binaryData ?? {}, key)) {
      causes.push(invalidValue(path, key, 'duplicate of key present in binaryData'));
    }
    size += Buffer.byteLength(value);
  }
  for (const [key, value] of sortedEntries(binaryData)) {
    addAll(
      causes,
      invalidForEach(fieldPath('binaryData').key(key), key, validateConfigMapKey(key)),
    );
    size += Buffer.byteLength(value, 'base64');
  }
  // Upstream prints `[]` as the field path of an error about the whole object.
  if (size > DATA_LIMIT) causes.push(tooLong('[]', DATA_LIMIT));
  return causes;
}

interface MaybeImmutable {
  immutable?: boolean | undefined;
}

/** With `immutable` set, neither the data nor that flag may change. */
export function validateImmutableData(
  object: MaybeImmutable,
  old: MaybeImmutable,
  fields: readonly string[],
): Causes {
  if (old.immutable !== true) return [];
  const causes: StatusCause[] = [];
  if (object.immutable !== true) causes.push(forbidden(fieldPath('immutable'), FIXED));
  for (const field of fields) {
    if (jsonEqual(Reflect.get(object, field), Reflect.get(old, field))) continue;
    causes.push(forbidden(fieldPath(field), FIXED));
  }
  return causes;
}
