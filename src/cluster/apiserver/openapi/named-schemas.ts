// Schemas that have a name upstream, but are scalars or untyped in our type model.
import type { Scalar } from '../../../core/api/meta/type-model.ts';
import type { TypeDocs } from '../type-docs.ts';

export type Schema = Readonly<Record<string, unknown>>;

const META = 'io.k8s.apimachinery.pkg.apis.meta.v1';
const EXTENSIONS = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1';
const INT_OR_STRING = 'io.k8s.apimachinery.pkg.util.intstr.IntOrString';
export const QUANTITY = 'io.k8s.apimachinery.pkg.api.resource.Quantity';
const RAW = 'io.k8s.apimachinery.pkg.runtime.RawExtension';
const PROPS = `${EXTENSIONS}.JSONSchemaProps`;

/** A reference to a schema of the same document. */
export const schemaReference = (name: string): Schema => ({ $ref: `#/components/schemas/${name}` });

export const scalarSchemas: Readonly<Record<Scalar, Schema>> = {
  string: { type: 'string' },
  int32: { type: 'integer', format: 'int32' },
  int64: { type: 'integer', format: 'int64' },
  double: { type: 'number', format: 'double' },
  number: { type: 'number', format: 'double' },
  boolean: { type: 'boolean' },
  time: schemaReference(`${META}.Time`),
  microtime: schemaReference(`${META}.MicroTime`),
  bytes: { type: 'string', format: 'byte' },
  'int-or-string': schemaReference(INT_OR_STRING),
  any: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
};

/** The schema name of each untyped field. */
export const untypedFieldSchemas: Readonly<Record<string, string>> = {
  'AllocatedDeviceStatus.data': RAW,
  'ControllerRevision.data': RAW,
  'CustomResourceSubresources.status': `${EXTENSIONS}.CustomResourceSubresourceStatus`,
  'JSONSchemaProps.additionalItems': `${PROPS}OrBool`,
  'JSONSchemaProps.additionalProperties': `${PROPS}OrBool`,
  'JSONSchemaProps.default': `${EXTENSIONS}.JSON`,
  'JSONSchemaProps.dependencies': `${PROPS}OrStringArray`,
  'JSONSchemaProps.enum': `${EXTENSIONS}.JSON`,
  'JSONSchemaProps.example': `${EXTENSIONS}.JSON`,
  'JSONSchemaProps.items': `${PROPS}OrArray`,
  'ManagedFieldsEntry.fieldsV1': `${META}.FieldsV1`,
  'OpaqueDeviceConfiguration.parameters': RAW,
};

/** All named schemas. Those of CRD types are included only with `hasDefinitions`. */
export function namedSchemas(
  docs: TypeDocs,
  { hasDefinitions }: { hasDefinitions: boolean },
): Record<string, Schema> {
  const named = (name: string, schema: Schema = {}): [string, Schema] => {
    const text = docs[name.slice(name.lastIndexOf('.') + 1)]?.[''];
    return [name, { ...(text === undefined ? {} : { description: text }), ...schema }];
  };
  const time = { type: 'string', format: 'date-time' };
  return Object.fromEntries([
    named(INT_OR_STRING, {
      format: 'int-or-string',
      oneOf: [{ type: 'integer' }, { type: 'string' }],
    }),
    named(QUANTITY, {
      description: 'Quantity is a number, with a suffix if need be: "500m", "2Gi", "1e3", "0.5".',
      oneOf: [{ type: 'string' }, { type: 'number' }],
    }),
    named(`${META}.Time`, time),
    named(`${META}.MicroTime`, time),
    named(`${META}.FieldsV1`, { type: 'object' }),
    named(RAW, { type: 'object' }),
    ...(hasDefinitions
      ? [
          named(`${EXTENSIONS}.CustomResourceSubresourceStatus`, { type: 'object' }),
          ...['', 'SchemaPropsOrArray', 'SchemaPropsOrBool', 'SchemaPropsOrStringArray'].map(
            (ending) => named(`${EXTENSIONS}.JSON${ending}`),
          ),
        ]
      : []),
  ]);
}
