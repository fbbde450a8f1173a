// OpenAPI schemas of custom resources: the CRD's schema plus object metadata (API-1011).
import {
  additionalSchema,
  isEmbedded,
  itemsOf,
  type Schema as StructuralSchema,
} from '../../../core/api/apiextensions/structural-schema.ts';
import type { CustomResource } from '../../../core/api/resource-definition.ts';
import type { TypeDocs } from '../type-docs.ts';
import { metaProperties } from './list-schema.ts';
import type { Schema } from './named-schemas.ts';

/** The schema name of a custom resource, such as `com.example.stable.v1.CronTab`. */
export function customSchemaName({ group, version, kind }: CustomResource): string {
  return `${group.split('.').reverse().join('.')}.${version}.${kind}`;
}

/** The schema of a custom resource's objects. */
export function customSchema(resource: CustomResource, docs: TypeDocs): Schema {
  const { group, version, kind, custom } = resource;
  const schema = publicSchema(custom.schema, docs);
  const own = (schema['properties'] ?? {}) as Record<string, Schema>;
  return {
    ...schema,
    type: 'object',
    properties: { ...own, ...metaProperties(docs) },
    'x-kubernetes-group-version-kind': [{ group, version, kind }],
    ...selectableFieldsSchema(resource),
  };
}

/** The selectable fields of the custom resource, if any. */
export function selectableFieldsSchema({ custom }: CustomResource): Schema {
  const fields = custom.selectable.map((fieldPath) => ({ fieldPath }));
  return fields.length > 0 ? { 'x-kubernetes-selectable-fields': fields } : {};
}

const CONVENTIONS =
  'https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md';

/** The metadata properties of an embedded resource. */
function embeddedProperties(docs: TypeDocs): Record<string, Schema> {
  const apiVersion =
    'apiVersion defines the versioned schema of this representation of an object. ' +
    `More info: ${CONVENTIONS}#resources`;
  const kind =
    'kind is a string value representing the type of this object. In CamelCase. ' +
    `More info: ${CONVENTIONS}#types-kinds`;
  return {
    ...metaProperties(docs),
    apiVersion: { type: 'string', description: apiVersion },
    kind: { type: 'string', description: kind },
  };
}

/** The published schema, in which embedded resources have metadata, apiVersion and kind. */
function publicSchema(schema: StructuralSchema, docs: TypeDocs): Schema {
  const items = itemsOf(schema);
  const additional = additionalSchema(schema);
  const properties = Object.entries(schema.properties ?? {}).map(
    ([name, property]) => [name, publicSchema(property, docs)] as const,
  );
  const embedded = isEmbedded(schema);
  const meta = embedded ? embeddedProperties(docs) : {};
  const hasProperties = properties.length > 0 || embedded;
  const required = [...new Set([...(schema.required ?? []), 'kind', 'apiVersion'])];
  return {
    ...schema,
    ...(items ? { items: publicSchema(items, docs) } : {}),
    ...(additional ? { additionalProperties: publicSchema(additional, docs) } : {}),
    ...(hasProperties ? { properties: { ...Object.fromEntries(properties), ...meta } } : {}),
    ...(embedded ? { required } : {}),
  };
}
