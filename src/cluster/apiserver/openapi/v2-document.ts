// Converts the OpenAPI v3 documents to one v2 document, for old kubectl versions and client
// generators (API-236).
import { isJsonObject } from '../../../core/api/meta/object.ts';
import type { ServedVersion } from '../discovery/group-versions.ts';
import { groupVersionDocument } from './group-version-document.ts';
import type { Schema } from './named-schemas.ts';

type Tree = Readonly<Record<string, unknown>>;

export interface OpenApiV2 {
  readonly swagger: '2.0';
  readonly info: { readonly title: string; readonly version: string };
  readonly paths: Readonly<Record<string, Tree>>;
  readonly definitions: Readonly<Record<string, Schema>>;
}

const V3_PREFIX = '#/components/schemas/';
const METHODS = ['get', 'put', 'post', 'delete', 'patch'];

/** The document of all versions; `gitVersion` is the server's. */
export async function openApiV2(
  versions: readonly ServedVersion[],
  gitVersion: string,
): Promise<OpenApiV2> {
  const paths: Record<string, Tree> = {};
  const definitions: Record<string, Schema> = {};
  for (const served of versions) {
    const document = await groupVersionDocument(served);
    for (const [path, item] of Object.entries(document.paths)) paths[path] = pathItem(item);
    for (const [name, schema] of Object.entries(document.components.schemas)) {
      definitions[name] ??= schemaV2(schema);
      // Keep the group-version-kind extension of a type that several documents define.
      const kinds = schema[KIND] ?? definitions[name][KIND];
      if (kinds !== undefined) definitions[name] = { ...definitions[name], [KIND]: kinds };
    }
  }
  return { swagger: '2.0', info: { title: 'Kubernetes', version: gitVersion }, paths, definitions };
}

const KIND = 'x-kubernetes-group-version-kind';

/**
 * Converts a schema to v2, which has no alternatives or nullable, and allows descriptions beside
 * references. Defaults are dropped, as upstream. A schema that is nullable or preserves unknown
 * fields loses its type, because kubectl would otherwise reject valid values.
 */
function schemaV2(schema: Schema): Schema {
  const { allOf, oneOf, anyOf: _anyOf, not: _not, nullable, $ref, required, ...more } = schema;
  const { default: _default, ...rest } = more;
  const { properties, items, additionalProperties, type, ...result } = rest as Tree;
  const single: unknown = Array.isArray(allOf) ? allOf[0] : undefined;
  const reference = $ref ?? (isJsonObject(single) ? single['$ref'] : undefined);
  const isOpen = nullable === true || schema[OPEN] === true;
  const isKind = schema[KIND] !== undefined;
  if (isOpen && isKind) return openKind(schema);
  const ownType = type ?? (oneOf !== undefined && !(EITHER in schema) ? 'string' : undefined);
  const isTyped = !isOpen && !(ownType === 'array' && !isJsonObject(items));
  return {
    ...result,
    ...(ownType !== undefined && isTyped ? { type: ownType } : {}),
    ...(typeof reference === 'string'
      ? { $ref: `#/definitions/${reference.slice(V3_PREFIX.length)}` }
      : {}),
    ...requiredV2(required, properties),
    ...(isJsonObject(items) && !isOpen ? { items: schemaV2(items) } : {}),
    ...(additionalProperties === undefined
      ? {}
      : {
          additionalProperties: isJsonObject(additionalProperties)
            ? schemaV2(additionalProperties)
            : additionalProperties,
        }),
    ...(isJsonObject(properties) && !isOpen ? { properties: propertiesV2(properties) } : {}),
  };
}

/**
 * The v2 schema of a kind that preserves unknown fields. It lists no properties, because kubectl
 * would then reject every field that is not listed.
 */
function openKind(schema: Schema): Schema {
  const fields = schema[SELECTABLE];
  return {
    type: 'object',
    [KIND]: schema[KIND],
    ...(fields === undefined ? {} : { [SELECTABLE]: fields }),
  };
}

const SELECTABLE = 'x-kubernetes-selectable-fields';
const OPEN = 'x-kubernetes-preserve-unknown-fields';
const EITHER = 'x-kubernetes-int-or-string';

function propertiesV2(properties: Tree): Tree {
  const entries = Object.entries(properties);
  return Object.fromEntries(entries.map(([name, own]) => [name, schemaV2(own as Schema)]));
}

/** Nullable properties are not required, because v2 cannot express null. */
function requiredV2(required: unknown, properties: unknown): Tree {
  if (!Array.isArray(required)) return {};
  const left = (required as string[]).filter((name) => {
    const own = isJsonObject(properties) ? properties[name] : undefined;
    return !isJsonObject(own) || own['nullable'] !== true;
  });
  return left.length > 0 ? { required: left } : {};
}

function pathItem(item: Tree): Tree {
  const operations = METHODS.filter((method) => isJsonObject(item[method])).map((method) => [
    method,
    operation(item[method] as Tree),
  ]);
  return { ...Object.fromEntries(operations), parameters: parameters(item['parameters']) };
}

function parameters(list: unknown): Tree[] {
  if (!Array.isArray(list)) return [];
  return (list as Tree[]).map(({ schema, ...rest }) => ({ ...rest, ...(schema as Tree) }));
}

function operation({ requestBody, responses, parameters: own, ...rest }: Tree): Tree {
  const body = contentOf(requestBody);
  const reply = contentOf((responses as Tree)['200']);
  const bodyParameter = body && {
    name: 'body',
    in: 'body',
    required: isJsonObject(requestBody) && requestBody['required'] === true,
    schema: body.schema,
  };
  return {
    ...rest,
    ...(body ? { consumes: body.types } : {}),
    produces: reply?.types ?? [],
    parameters: [...parameters(own), ...(bodyParameter ? [bodyParameter] : [])],
    responses: { 200: { description: 'OK', ...(reply ? { schema: reply.schema } : {}) } },
  };
}

/** The media types of a body and its schema, which is the same for all of them. */
function contentOf(part: unknown): { types: string[]; schema: Schema } | undefined {
  const content = isJsonObject(part) ? part['content'] : undefined;
  if (!isJsonObject(content)) return undefined;
  const types = Object.keys(content);
  const first = content[types[0] ?? ''];
  const schema = isJsonObject(first) ? first['schema'] : undefined;
  return { types, schema: schemaV2(isJsonObject(schema) ? schema : {}) };
}
