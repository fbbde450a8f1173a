// Builds the entries of the resource table.
import type { KubernetesObject } from './meta/object.ts';
import type { ResourceDefinition, Verb } from './resource-definition.ts';

/** The verbs that most resources support. */
// prettier-ignore
export const ALL_VERBS: readonly Verb[] = [
  'create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch',
];

/** What a resource has beyond its names. */
export interface ResourceExtras {
  singular?: string;
  shortNames?: readonly string[];
  categories?: readonly string[];
  subresources?: readonly string[];
  cluster?: boolean;
  verbs?: readonly Verb[];
  model?: string;
  deprecation?: string;
}

/** A resource of `groupVersion` by its plural and its kind. */
export function defineBuiltinResource<T extends KubernetesObject>(
  groupVersion: string,
  [resource, kind]: readonly [string, string],
  extra: ResourceExtras = {},
): ResourceDefinition<T> {
  const slash = groupVersion.indexOf('/');
  return {
    group: slash < 0 ? '' : groupVersion.slice(0, slash),
    version: groupVersion.slice(slash + 1),
    resource,
    kind,
    singular: extra.singular ?? kind.toLowerCase(),
    model: extra.model ?? kind,
    namespaced: extra.cluster !== true,
    shortNames: extra.shortNames ?? [],
    categories: extra.categories ?? [],
    verbs: extra.verbs ?? ALL_VERBS,
    subresources: extra.subresources ?? [],
    ...(extra.deprecation === undefined ? {} : { deprecation: extra.deprecation }),
  };
}

/** The names of a custom resource, with the same field names as in a CustomResourceDefinition. */
export interface CustomResourceNames {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  /** The lower-case plural, as it appears in URL paths. */
  readonly plural: string;
  /** Default: `Namespaced`. */
  readonly scope?: 'Namespaced' | 'Cluster';
}

/**
 * Describes a custom resource with objects of type `T` for the client and the informers. The server
 * still needs its CustomResourceDefinition. Throws for an invalid plural.
 */
export function defineResource<T extends KubernetesObject>(
  names: CustomResourceNames,
): ResourceDefinition<T> {
  const { group, version, kind, plural, scope } = names;
  if (!/^[a-z]([-a-z0-9]*[a-z0-9])?$/.test(plural)) {
    throw new TypeError(`${JSON.stringify(plural)} is not a plural resource name such as "pods"`);
  }
  const subresources = ['status', 'scale'];
  const extra = { cluster: scope === 'Cluster', subresources };
  return defineBuiltinResource<T>(
    group === '' ? version : `${group}/${version}`,
    [plural, kind],
    extra,
  );
}

/** Defines a review resource, whose objects are answered but never stored. */
export function defineReview<T extends KubernetesObject>(
  groupVersion: string,
  names: readonly [string, string],
  extra: ResourceExtras = {},
): ResourceDefinition<T> {
  return defineBuiltinResource<T>(groupVersion, names, {
    cluster: true,
    verbs: ['create'],
    ...extra,
  });
}
