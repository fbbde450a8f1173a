// Builds the OpenAPI schemas of the built-in types from the type model, the field descriptions and
// the merge keys (API-234, API-235, API-237).
import { holdsQuantity } from '../../../core/api/meta/go-shape.ts';
import {
  associativeLists,
  atomicExceptions,
  atomicMaps,
  atomicTypes,
  mergeRule,
  retainKeysFields,
  listsMergedAsSets,
} from '../../../core/api/meta/merge-keys.ts';
import { fieldSlotsOf } from '../../../core/api/meta/protobuf/field-numbers.ts';
import type { FieldModel, ObjectType, Scalar, TypeRef } from '../../../core/api/meta/type-model.ts';
import { fieldDocumentation, type TypeDocs } from '../type-docs.ts';
import { enumValues } from './enum-values.ts';
import { defaultOf } from './field-defaults.ts';
import {
  namedSchemas,
  untypedFieldSchemas,
  QUANTITY,
  scalarSchemas,
  schemaReference,
  type Schema,
} from './named-schemas.ts';
import { kindOfType, reachableTypes, schemaName } from './schema-names.ts';
import { OPENAPI_UNIONS } from './unions.ts';

/** The schema of a type. `scalar` builds the schemas of its scalar elements. */
function typeSchema(type: TypeRef, scalar: (type: Scalar) => Schema): Schema {
  switch (type.form) {
    case 'scalar':
      return scalar(type.scalar);
    case 'list':
      return { type: 'array', items: typeSchema(type.item, scalar) };
    case 'map':
      return { type: 'object', additionalProperties: typeSchema(type.value, scalar) };
    case 'object':
      return schemaReference(schemaName(type.name));
  }
}

/** How clients merge a field in patches that they compute (API-234). */
function patchExtensions(path: string, type: string, field: string): Schema {
  const rule = mergeRule(type, field);
  const strategy = [
    ...(rule ? [rule.strategy] : []),
    ...(retainKeysFields.has(path) ? ['retainKeys'] : []),
  ].join(',');
  return {
    ...(strategy === '' ? {} : { 'x-kubernetes-patch-strategy': strategy }),
    ...(rule && rule.key !== '' ? { 'x-kubernetes-patch-merge-key': rule.key } : {}),
  };
}

/** How server-side apply merges a field (API-237). */
function mergeExtensions(path: string, type: TypeRef): Schema {
  if (atomicExceptions.has(path)) return { 'x-kubernetes-map-type': 'granular' };
  if (type.form === 'map' && atomicMaps.has(path)) return { 'x-kubernetes-map-type': 'atomic' };
  if (type.form !== 'list') return {};
  const keys = associativeLists.get(path);
  if (keys) return { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': keys };
  return { 'x-kubernetes-list-type': listsMergedAsSets.has(path) ? 'set' : 'atomic' };
}

function fieldSchema(owner: string, field: FieldModel, docs: TypeDocs): Schema {
  const { name, type } = field;
  const path = `${owner}.${name}`;
  const values = enumValues.get(path);
  const own = typeSchema(type, (scalar) => {
    const named = holdsQuantity(owner, name) ? QUANTITY : untypedFieldSchemas[path];
    if (named !== undefined) return schemaReference(named);
    return values ? { ...scalarSchemas[scalar], enum: values } : scalarSchemas[scalar];
  });
  const text = fieldDocumentation(docs, owner, name);
  const value = defaultOf(owner, field);
  const beside = {
    ...(text === undefined ? {} : { description: text }),
    ...(value === undefined ? {} : { default: value }),
    ...mergeExtensions(path, type),
    ...patchExtensions(path, owner, name),
  };
  // OpenAPI ignores the siblings of `$ref`, so wrap it in allOf.
  const isWrapped = '$ref' in own && Object.keys(beside).length > 0;
  return { ...beside, ...(isWrapped ? { allOf: [own] } : own) };
}

/** The position of a field in upstream's type: its fields are numbered in that order. */
function fieldOrder(type: string): (field: string) => number {
  const numbers = new Map(
    [...fieldSlotsOf(type)].map(([number, slot]) => [
      slot.form === 'field' ? slot.name : '',
      number,
    ]),
  );
  return (field) => numbers.get(field) ?? 0;
}

function objectSchema({ name, fields }: ObjectType, docs: TypeDocs): Schema {
  const text = docs[name]?.[''];
  const kind = kindOfType(name);
  const order = fieldOrder(name);
  const required = [...fields.values()]
    .filter((field) => field.required)
    .map((field) => field.name)
    .sort((a, b) => order(a) - order(b));
  return {
    ...(text === undefined ? {} : { description: text }),
    type: 'object',
    ...(required.length > 0 ? { required } : {}),
    properties: Object.fromEntries(
      [...fields.values()].map((field) => [field.name, fieldSchema(name, field, docs)]),
    ),
    ...(atomicTypes.has(name) ? { 'x-kubernetes-map-type': 'atomic' } : {}),
    ...(OPENAPI_UNIONS[name] ? { 'x-kubernetes-unions': [OPENAPI_UNIONS[name]] } : {}),
    ...(kind ? { 'x-kubernetes-group-version-kind': [kind] } : {}),
  };
}

/** The schemas of the given types and of all types nested in them, keyed by OpenAPI name. */
export function typeSchemas(models: readonly string[], docs: TypeDocs): Record<string, Schema> {
  const types = new Map(models.flatMap(reachableTypes).map((type) => [type.name, type]));
  return {
    ...namedSchemas(docs, { hasDefinitions: types.has('JSONSchemaProps') }),
    ...Object.fromEntries(
      [...types].map(([name, type]) => [schemaName(name), objectSchema(type, docs)]),
    ),
  };
}
