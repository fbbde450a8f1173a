// Validates the kind and metadata of `x-kubernetes-embedded-resource` objects (API-1003).
import { pathSegmentName, validateObjectMeta } from '../core/object-meta-validation.ts';
import type { ObjectMeta, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import {
  childPath,
  type FieldPath,
  invalidForEach,
  invalidValue,
  required,
} from '../meta/field-errors.ts';
import { validateDns1035Label } from '../meta/names.ts';
import { isJsonObject, type Json, type JsonObject } from '../meta/object.ts';
import { isEmbedded, itemsOf, memberSchema, type Schema } from './structural-schema.ts';

/**
 * Validates embedded resources at any depth. The top-level value is validated as an embedded
 * resource only if `path` is set.
 */
export function validateEmbedded(value: Json, schema: Schema, path?: FieldPath): StatusCause[] {
  return [...checkBelow(value, schema, path)];
}

function checkBelow(
  value: Json,
  schema: Schema | undefined,
  path: FieldPath | undefined,
): readonly StatusCause[] {
  if (schema === undefined) return [];
  const causes: StatusCause[] = [];
  if (Array.isArray(value)) {
    const items = itemsOf(schema);
    for (const [index, item] of value.entries())
      addAll(causes, checkBelow(item, items, path?.index(index)));
  } else if (isJsonObject(value)) {
    if (path && isEmbedded(schema)) addAll(causes, checkObject(value, path));
    for (const [name, member] of Object.entries(value)) {
      addAll(causes, checkBelow(member, memberSchema(schema, name), childPath(path, name)));
    }
  }
  return causes;
}

const EMPTY = 'must not be empty';

/** Decoding has already rejected values that are not strings. */
function optionalString(object: JsonObject, name: string): string | undefined {
  const value = object[name];
  return typeof value === 'string' ? value : undefined;
}

function checkObject(object: JsonObject, path: FieldPath): readonly StatusCause[] {
  const { metadata } = object;
  const apiVersion = optionalString(object, 'apiVersion');
  const kind = optionalString(object, 'kind');
  const causes: StatusCause[] = [];
  if (apiVersion === undefined) causes.push(required(path.child('apiVersion')));
  else if (apiVersion === '') causes.push(invalidValue(path.child('apiVersion'), '', EMPTY));
  else if (apiVersion.split('/').length > 2) {
    const message = `unexpected GroupVersion string: ${apiVersion}`;
    causes.push(invalidValue(path.child('apiVersion'), apiVersion, message));
  }
  if (kind === undefined) causes.push(required(path.child('kind')));
  else if (kind === '') causes.push(invalidValue(path.child('kind'), '', EMPTY));
  else {
    const messages = validateDns1035Label(kind.toLowerCase());
    const prefixed = messages.map(
      (text) => `may have mixed case, but should otherwise match: ${text}`,
    );
    addAll(causes, invalidForEach(path.child('kind'), kind, prefixed));
  }
  if (isJsonObject(metadata)) addAll(causes, checkMetadata(metadata as ObjectMeta, path));
  return causes;
}

function checkMetadata(metadata: ObjectMeta, path: FieldPath): readonly StatusCause[] {
  const named = (metadata.name ?? '') === '' ? { ...metadata, name: 'any' } : metadata;
  const rules = { namespaced: (metadata.namespace ?? '') !== '', nameRule: pathSegmentName };
  const causes: StatusCause[] = [];
  for (const cause of validateObjectMeta(named, rules)) {
    causes.push({ ...cause, field: `${path.toString()}.${cause.field ?? ''}` });
  }
  return causes;
}
