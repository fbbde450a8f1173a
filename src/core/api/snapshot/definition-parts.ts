// The parts of the CRDs of the snapshot kinds. Installing the upstream CRDs replaces ours, and the
// fields are the same.
import type { CustomResourceDefinition } from '../generated/types.ts';
import type { ResourceDefinition } from '../resource-definition.ts';

export type Schema = Readonly<Record<string, unknown>>;
/** Heading, type, and where the value is. */
export type Column = readonly [name: string, type: string, jsonPath: string];

export const text: Schema = { type: 'string' };
export const flag: Schema = { type: 'boolean' };
export const time: Schema = { type: 'string', format: 'date-time' };
export const int64: Schema = { type: 'integer', format: 'int64' };
export const deletionPolicySchema: Schema = { type: 'string', enum: ['Delete', 'Retain'] };

export const object = (
  properties: Readonly<Record<string, Schema>>,
  ...required: string[]
): Schema => ({
  type: 'object',
  properties,
  ...(required.length > 0 ? { required } : {}),
});
export const list = (items: Schema): Schema => ({ type: 'array', items });
export const textMap: Schema = { type: 'object', additionalProperties: text };

export const snapshotErrorSchema = object({ time, message: text });
export const objectReferenceSchema = object({
  apiVersion: text,
  kind: text,
  namespace: text,
  name: text,
  uid: text,
  resourceVersion: text,
  fieldPath: text,
});

/** Adds a CEL rule and its failure message to a schema. */
export const withCelRule = (schema: Schema, rule: string, message: string): Schema => ({
  ...schema,
  'x-kubernetes-validations': [{ rule, message }],
});

/** A schema in which exactly one of two immutable fields is set. */
export function exactlyOneSourceSchema(choices: Readonly<Record<string, Schema>>): Schema {
  const [one = '', other = ''] = Object.keys(choices);
  const fixed = Object.entries(choices).map(([name, schema]) => [
    name,
    withCelRule(schema, 'self == oldSelf', `${name} is immutable`),
  ]);
  const kept = (name: string) => ({
    rule: `!has(oldSelf.${name}) || has(self.${name})`,
    message: `${name} is required once set`,
  });
  const rule = `has(self.${one}) != has(self.${other})`;
  const message = `exactly one of ${one} and ${other} must be set`;
  return {
    ...object(Object.fromEntries(fixed)),
    'x-kubernetes-validations': [kept(one), kept(other), { rule, message }],
  };
}

export interface DefinitionParts {
  readonly schema: Schema;
  readonly columns: readonly Column[];
  /** The URL of the API approval, which CRDs in Kubernetes' own groups need. */
  readonly approval?: string;
  /** Further API versions that are served with the same schema. */
  readonly alsoServed?: readonly string[];
}

const AGE: Column = ['Age', 'date', '.metadata.creationTimestamp'];

export function buildSnapshotCrd(
  resource: ResourceDefinition,
  { schema: openAPIV3Schema, columns, approval, alsoServed = [] }: DefinitionParts,
): CustomResourceDefinition {
  const { group, version, resource: plural, singular, kind, shortNames } = resource;
  const hasStatus = resource.subresources.includes('status');
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: {
      name: `${plural}.${group}`,
      ...(approval && { annotations: { 'api-approved.kubernetes.io': approval } }),
    },
    spec: {
      group,
      names: { plural, singular, kind, listKind: `${kind}List`, shortNames: [...shortNames] },
      scope: resource.namespaced ? 'Namespaced' : 'Cluster',
      versions: [version, ...alsoServed].map((name) => ({
        name,
        served: true,
        storage: name === version,
        schema: { openAPIV3Schema },
        ...(hasStatus ? { subresources: { status: {} } } : {}),
        additionalPrinterColumns: [...columns, AGE].map(([heading, type, jsonPath]) => ({
          name: heading,
          type,
          jsonPath,
        })),
      })),
    },
  };
}
