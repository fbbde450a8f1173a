// Where objects live in the store.
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';

export interface NamespacedName {
  /** The empty string for cluster-scoped objects. */
  readonly namespace: string;
  readonly name: string;
}

/** Caches the key prefix of each resource, because every write needs several. */
const prefixes = new WeakMap<ResourceDefinition, string>();

function prefixOfAll(resource: ResourceDefinition): string {
  let prefix = prefixes.get(resource);
  if (prefix === undefined) {
    prefix = `/registry/${resource.group === '' ? 'core' : resource.group}/${resource.resource}/`;
    prefixes.set(resource, prefix);
  }
  return prefix;
}

/**
 * The key prefix `/registry/<group or core>/<resource>/[<namespace>/]`. With an empty namespace, it
 * covers all namespaces.
 */
export function collectionPrefix(resource: ResourceDefinition, namespace: string): string {
  const all = prefixOfAll(resource);
  return resource.namespaced && namespace !== '' ? `${all}${namespace}/` : all;
}

/** The key of one object. */
export function objectKey(resource: ResourceDefinition, target: NamespacedName): string {
  return `${collectionPrefix(resource, target.namespace)}${target.name}`;
}

/** Upstream's legacy storage paths, which appear in error messages. */
const DISPLAYED: Readonly<Record<string, string>> = {
  endpoints: 'services/endpoints',
  ingresses: 'ingress',
  nodes: 'minions',
  replicationcontrollers: 'controllers',
  services: 'services/specs',
};

/** The key as error messages show it: upstream leaves the group of built-in kinds out. */
export function displayKey(resource: ResourceDefinition, target: NamespacedName): string {
  const namespace = target.namespace === '' ? '' : `${target.namespace}/`;
  const { group, resource: name, custom } = resource;
  const place = custom ? `${group}/${name}` : (DISPLAYED[name] ?? name);
  return `/registry/${place}/${namespace}${target.name}`;
}
