// The schemas of pod and claim templates (OS-106). They list every field, so that the API server
// reports unknown fields and `kubectl explain` works. They check only types and list keys, and have
// no defaults. The controller validates and defaults the templates as for a StatefulSet, so stored
// sets keep their revisions. Server-side apply merges the templates as it does in a StatefulSet
// (OS-108).
import summaries from '../generated/template-docs.json' with { type: 'json' };
import type { JSONSchemaProps } from '../generated/types.ts';
import { holdsQuantity } from '../meta/go-shape.ts';
import { associativeLists, atomicExceptions, atomicMaps, atomicTypes } from '../meta/merge-keys.ts';
import { builtinTypes, type Scalar, type TypeRef } from '../meta/type-model.ts';

const ANY = { 'x-kubernetes-preserve-unknown-fields': true };

const SCALARS: Partial<Record<Scalar, JSONSchemaProps>> = {
  string: { type: 'string' },
  bytes: { type: 'string' },
  time: { type: 'string' },
  microtime: { type: 'string' },
  boolean: { type: 'boolean' },
  int32: { type: 'integer' },
  int64: { type: 'integer' },
  'int-or-string': { 'x-kubernetes-int-or-string': true },
};

/**
 * Large fields that templates do not need. They stay untyped to keep the schema small, because the
 * server reads it at every start.
 */
const NOT_SPELLED_OUT = new Set([
  'PodSpec.ephemeralContainers',
  'PersistentVolumeClaim.status',
  'ObjectMeta.managedFields',
  'ObjectMeta.ownerReferences',
]);

/**
 * Lists in which a pod may repeat a key. A CRD list of type `map` would reject such duplicates, so
 * these lists stay atomic in order to accept every StatefulSet manifest. Lists of type `set` stay
 * atomic for the same reason.
 */
const KEYS_MAY_REPEAT = new Set([
  'Container.env',
  'Container.ports',
  'PodSpec.hostAliases',
  'PodSpec.imagePullSecrets',
  'ResourceRequirements.claims',
]);

const DESCRIPTIONS: Readonly<Record<string, string | undefined>> = summaries;

/** The schema of a built-in type. */
export function templateSchema(typeName: string): JSONSchemaProps {
  const fields = [...(builtinTypes.type(typeName)?.fields.values() ?? [])];
  const properties = fields.map(({ name, type }) => {
    const place = `${typeName}.${name}`;
    const schema = NOT_SPELLED_OUT.has(place)
      ? ANY
      : withMergeType(schemaOf(type, holdsQuantity(typeName, name)), place, type);
    const description = DESCRIPTIONS[place];
    return [name, description === undefined ? schema : { description, ...schema }];
  });
  return { type: 'object', properties: Object.fromEntries(properties) };
}

function withMergeType(schema: JSONSchemaProps, place: string, type: TypeRef): JSONSchemaProps {
  const keys = KEYS_MAY_REPEAT.has(place) ? undefined : associativeLists.get(place);
  if (keys && type.form === 'list') {
    // A pod is invalid without these keys, so requiring them rejects no working set.
    const items = { ...schemaOf(type.item, false), required: [...keys] };
    return {
      ...schema,
      items,
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': [...keys],
    };
  }
  const isAtomic =
    type.form === 'object'
      ? atomicTypes.has(type.name) && !atomicExceptions.has(place)
      : atomicMaps.has(place);
  return isAtomic ? { ...schema, 'x-kubernetes-map-type': 'atomic' } : schema;
}

function schemaOf(type: TypeRef, isQuantity: boolean): JSONSchemaProps {
  // A null in a list or a map stands for the empty value; without `nullable` it would be dropped.
  const element = (of: TypeRef) => ({ ...schemaOf(of, isQuantity), nullable: true });
  if (type.form === 'list') return { type: 'array', items: element(type.item) };
  if (type.form === 'map') return { type: 'object', additionalProperties: element(type.value) };
  // Quantities stay untyped, because int-or-string would reject `cpu: 0.5`.
  if (isQuantity) return ANY;
  return type.form === 'object' ? templateSchema(type.name) : (SCALARS[type.scalar] ?? ANY);
}
