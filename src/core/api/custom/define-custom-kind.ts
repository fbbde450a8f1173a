// Defines a custom kind in one place, and derives its TypeScript type, its client resource and its
// CustomResourceDefinition.
import { withDefaults } from '../apiextensions/schema-defaults.ts';
import { defineResource, type CustomResourceNames } from '../define-resource.ts';
import type {
  CustomResourceColumnDefinition,
  CustomResourceDefinition,
  CustomResourceDefinitionVersion,
  CustomResourceSubresourceScale,
  ObjectMeta,
  ValidationRule,
} from '../generated/types.ts';
import type { Json, KubernetesObject } from '../meta/object.ts';
import { hasNullableFields } from '../ordinal/null-fields.ts';
import type { ResourceDefinition } from '../resource-definition.ts';
import type { Field, ReadOf, WrittenOf } from './field.ts';
import { withNullableFields } from './nullable-fields.ts';

export interface CustomObject<Spec, Status> extends KubernetesObject {
  spec: Spec;
  status?: Status | undefined;
}

/** The type of a resource's objects: `type Cache = ObjectOf<typeof caches>`. */
export type ObjectOf<R extends ResourceDefinition> = NonNullable<R['objectType']>;

export interface VersionOptions<Spec extends Field, Status extends Field> {
  readonly version: string;
  readonly description?: string;
  readonly spec: Spec;
  /** Enables the `status` subresource. */
  readonly status?: Status;
  /** CEL rules for the whole object, which can check its name or compare its spec and status. */
  readonly rules?: readonly ValidationRule[];
  /** The columns of `kubectl get`, before the age. */
  readonly columns?: readonly CustomResourceColumnDefinition[];
  /** Enables the `scale` subresource, which `kubectl scale` and autoscalers use. */
  readonly scale?: CustomResourceSubresourceScale;
  /** The deprecation warning for this version. */
  readonly deprecation?: string;
}

export interface CustomKindOptions<Spec extends Field, Status extends Field>
  extends CustomResourceNames, VersionOptions<Spec, Status> {
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
}

/** The result of a conversion. In metadata, only labels and annotations may change. */
type Converted<T extends CustomObject<unknown, unknown>> = Pick<T, 'spec' | 'status'> & {
  readonly metadata?: ObjectMeta;
};

export interface Conversion<
  Stored extends CustomObject<unknown, unknown>,
  Other extends CustomObject<unknown, unknown>,
> {
  toStored(object: Other): Converted<Stored>;
  fromStored(object: Stored): Converted<Other>;
}

type AnyObject = CustomObject<unknown, unknown>;
type ObjectFor<Spec extends Field, Status extends Field> = CustomObject<
  ReadOf<Spec>,
  ReadOf<Status>
>;

/** A defined custom kind. Used as a resource, it refers to the storage version. */
export interface DefinedKind<
  T extends AnyObject = AnyObject,
  Written = never,
> extends ResourceDefinition<T> {
  readonly definition: CustomResourceDefinition;
  /** The conversions to and from the other versions, keyed by version name. */
  readonly conversions: Readonly<Record<string, Conversion<AnyObject, AnyObject>>>;
  /** Builds an object to create, with the defaults applied. Its namespace defaults to `default`. */
  object(metadata: ObjectMeta, spec: Written): T;
  /** Adds a served version. The operator of the kind converts between the versions. */
  withVersion<Spec extends Field, Status extends Field = Field<never>>(
    options: VersionOptions<Spec, Status> & Conversion<T, ObjectFor<Spec, Status>>,
  ): DefinedKind<T, Written>;
}

/**
 * Defines a custom kind: its CRD, its resource for clients, and the type of its objects. Throws
 * TypeError for an invalid plural; `admit` of ordinalset/testing checks the rest.
 *
 * @example
 * ```ts
 * import { defineCustomKind, field } from 'ordinalset';
 *
 * const caches = defineCustomKind({
 *   group: 'example.com',
 *   version: 'v1',
 *   kind: 'Cache',
 *   plural: 'caches',
 *   spec: field.object({ keys: field.integer({ default: 1000, minimum: 1 }) }),
 *   status: field.object({ usedKeys: field.integer() }),
 * });
 *
 * console.log(caches.definition.metadata.name); // caches.example.com
 * console.log(caches.object({ name: 'sessions' }, {}).spec.keys); // 1000
 * ```
 */
export function defineCustomKind<Spec extends Field, Status extends Field = Field<never>>(
  options: CustomKindOptions<Spec, Status>,
): DefinedKind<ObjectFor<Spec, Status>, WrittenOf<Spec>> {
  const { group, kind, plural, scope = 'Namespaced', shortNames = [], categories = [] } = options;
  const { schema, presence } = options.spec;
  const served = {
    schema: hasNullableFields(group) ? withNullableFields(schema) : schema,
    presence,
  };
  const stored = versionOf({ ...options, spec: served }, true);
  const resource = {
    ...defineResource<ObjectFor<Spec, Status>>(options),
    shortNames,
    categories,
    subresources: Object.keys(stored.subresources ?? {}),
  };
  const names = {
    kind,
    plural,
    singular: resource.singular,
    ...(shortNames.length > 0 && { shortNames: [...shortNames] }),
    ...(categories.length > 0 && { categories: [...categories] }),
  };
  const inVersions = (
    versions: CustomResourceDefinitionVersion[],
    conversions: DefinedKind['conversions'],
  ): DefinedKind<ObjectFor<Spec, Status>, WrittenOf<Spec>> => ({
    ...resource,
    definition: {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `${plural}.${group}` },
      spec: { group, names, scope, versions },
    },
    conversions,
    object: (metadata, spec) => ({
      apiVersion: `${group}/${options.version}`,
      kind,
      metadata: { ...(resource.namespaced && { namespace: 'default' }), ...metadata },
      spec: withDefaults(spec as Json, options.spec.schema),
    }),
    withVersion: (other) =>
      inVersions([...versions, versionOf(other, false)], {
        ...conversions,
        [other.version]: other,
      }),
  });
  return inVersions([stored], {});
}

const AGE = { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' };

function versionOf(
  options: VersionOptions<Field, Field>,
  storage: boolean,
): CustomResourceDefinitionVersion {
  const { description, spec, status, rules, columns, scale, deprecation } = options;
  const openAPIV3Schema = {
    type: 'object',
    ...(description !== undefined && { description }),
    ...(spec.presence === 'required' && { required: ['spec'] }),
    properties: { spec: spec.schema, ...(status && { status: status.schema }) },
    ...(rules && { 'x-kubernetes-validations': [...rules] }),
  };
  const subresources = { ...(status && { status: {} }), ...(scale && { scale }) };
  return {
    name: options.version,
    served: true,
    storage,
    ...(deprecation !== undefined && { deprecated: true, deprecationWarning: deprecation }),
    ...((status ?? scale) && { subresources }),
    ...(columns && { additionalPrinterColumns: [...columns, AGE] }),
    schema: { openAPIV3Schema },
  };
}
