// Accessors for a CRD schema (API-1002), shared by pruning, defaulting, validation and CEL. The
// schema is read directly, never compiled.
import type { JSONSchemaProps } from '../generated/types.ts';
import { isJsonObject, type Json } from '../meta/object.ts';

export type Schema = JSONSchemaProps;

/** The fields that every object has implicitly. A schema can only restrict the object's name. */
export const META_FIELDS: readonly string[] = ['apiVersion', 'kind', 'metadata'];

/** The schema of a list's items, when there is one for all of them. */
export function itemsOf(schema: Schema): Schema | undefined {
  return isJsonObject(schema.items) ? (schema.items as Schema) : undefined;
}

/** The schema of members that are not declared; undefined when there is none. */
export function additionalSchema({ additionalProperties }: Schema): Schema | undefined {
  return isJsonObject(additionalProperties) ? (additionalProperties as Schema) : undefined;
}

/** The schema of a declared member. */
export function propertyOf({ properties }: Schema, name: string): Schema | undefined {
  return properties && Object.hasOwn(properties, name) ? properties[name] : undefined;
}

/** The schema of a member, declared or not. */
export function memberSchema(schema: Schema, name: string): Schema | undefined {
  return propertyOf(schema, name) ?? additionalSchema(schema);
}

/** The default of a value that is not set; undefined when the schema has none. */
export function defaultOf(schema: Schema): Json | undefined {
  return (schema.default ?? undefined) as Json | undefined;
}

/** True when unknown members are kept here. */
export function preservesUnknown(schema: Schema): boolean {
  return schema['x-kubernetes-preserve-unknown-fields'] === true;
}

/** True for an embedded resource: a nested object with its own apiVersion, kind and metadata. */
export function isEmbedded(schema: Schema): boolean {
  return schema['x-kubernetes-embedded-resource'] === true;
}

export function isIntOrString(schema: Schema): boolean {
  return schema['x-kubernetes-int-or-string'] === true;
}

/**
 * True if `test` holds for the schema or any nested schema, including those in allOf, anyOf, oneOf
 * and not.
 */
export function someNestedSchema(
  schema: Schema | undefined,
  test: (schema: Schema) => boolean,
): boolean {
  if (schema === undefined) return false;
  if (test(schema)) return true;
  // Avoid building a list of all children, because this search runs over the schemas of all CRDs at
  // every start.
  const has = (child: Schema | undefined) => someNestedSchema(child, test);
  const { not, allOf, anyOf, oneOf, properties } = schema;
  if (has(itemsOf(schema)) || has(additionalSchema(schema)) || has(not)) return true;
  if (allOf?.some(has) || anyOf?.some(has) || oneOf?.some(has)) return true;
  for (const name in properties) if (has(properties[name])) return true;
  return false;
}

/**
 * Marks the root schema as an embedded resource, so that pruning keeps the object's apiVersion,
 * kind and metadata.
 */
export function asResourceRoot(schema: Schema): Schema {
  return isEmbedded(schema) ? schema : { ...schema, 'x-kubernetes-embedded-resource': true };
}
