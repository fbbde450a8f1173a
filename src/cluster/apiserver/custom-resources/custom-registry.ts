// The custom resources that are served: those of the established CRDs in the store, kept in sync by
// a watch. A CRD is processed when its resource is first requested.
import { customResourcesOf, isEstablished } from '../../../core/api/apiextensions/custom-kind.ts';
import { byVersionPriority } from '../../../core/api/apiextensions/version-priority.ts';
import { compileSchemaRules } from '../../../core/api/cel/schema-rules.ts';
import type { CustomResourceDefinition } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { customResourceDefinitions } from '../../../core/api/other-resources.ts';
import {
  groupVersion,
  type CustomResource,
  type ResourceDefinition,
} from '../../../core/api/resource-definition.ts';
import type { Store } from '../../storage/store.ts';
import { createConvertingStore } from '../registry/converting-store.ts';
import { cachedDerivation } from '../registry/derived-view.ts';
import { createWebhookConverter, type ConversionOptions } from './convert-by-webhook.ts';
import { createWebhookStore, type WebhookStore } from './webhook-store.ts';

export interface CustomResources {
  /**
   * All served custom resources, preferred versions first. Returns the same array until something
   * changes.
   */
  resources(): readonly CustomResource[];
  find(path: { group: string; version: string; resource: string }): CustomResource | undefined;
  hasGroupVersion(path: { group: string; version: string }): boolean;
  /** A view of the store that converts objects to the version of `resource`. */
  access(resource: CustomResource, converting: ConversionDependencies): ResourceStore;
  /**
   * Like `access`, but never calls a conversion webhook. An object of another version only gets its
   * apiVersion changed.
   */
  storeOf(resource: CustomResource): Store;
}

/** What conversion by webhooks needs. */
export type ConversionDependencies = Pick<ConversionOptions, 'client' | 'random'>;

export interface ResourceStore {
  readonly store: Store;
  /** Set if a conversion webhook is needed. Reads may then throw NotConvertedError. */
  readonly webhookStore: WebhookStore | undefined;
}

interface Served {
  readonly resources: readonly CustomResource[];
  readonly byPath: ReadonlyMap<string, CustomResource>;
  readonly groupVersions: ReadonlySet<string>;
}

/** Creates the registry of custom resources, which reads the store on first use. */
export function createCustomResources(store: Store): CustomResources {
  // Cached for each stored CRD, so that changing one does not affect the others.
  const known = new WeakMap<CustomResourceDefinition, readonly CustomResource[]>();
  const converted = new WeakMap<CustomResource, ResourceStore>();
  const plain = new WeakMap<CustomResource, Store>();

  const resourcesOf = (definition: CustomResourceDefinition) => {
    const made = known.get(definition) ?? customResourcesOf(definition, compileSchemaRules);
    known.set(definition, made);
    return made;
  };
  const current = cachedDerivation(store, customResourceDefinitions, (definitions) =>
    servedBy(definitions.filter(isEstablished).flatMap(resourcesOf)),
  );
  const storeOf = (resource: CustomResource): Store => {
    const made = plain.get(resource) ?? versionOf(store, resource);
    plain.set(resource, made);
    return made;
  };

  return {
    resources: () => current().resources,
    find: (path) => current().byPath.get(`${groupVersion(path)} ${path.resource}`),
    hasGroupVersion: (path) => current().groupVersions.has(groupVersion(path)),
    access(resource, converting) {
      const existing = converted.get(resource);
      if (existing) return existing;
      const webhookStore = webhookStoreOf(store, resource, converting);
      if (!webhookStore) return { store: storeOf(resource), webhookStore };
      const made = { store: versionOf(webhookStore, resource), webhookStore };
      converted.set(resource, made);
      return made;
    },
    storeOf,
  };
}

/** A view of the store that converts objects to and from the version of `resource`. */
function versionOf(store: Store, resource: CustomResource): Store {
  const { custom } = resource;
  return createConvertingStore(store, resource, {
    stored: resource,
    fromStored: (object: KubernetesObject) => custom.fromStored(object),
    toStored: (object: KubernetesObject) => custom.toStored(object),
  });
}

function webhookStoreOf(
  store: Store,
  resource: CustomResource,
  converting: ConversionDependencies,
): WebhookStore | undefined {
  const { conversion: webhook, storedVersion } = resource.custom;
  if (!webhook) return undefined;
  const convert = createWebhookConverter({ webhook, ...converting });
  return createWebhookStore({ store, resource, storedVersion, convert });
}

function servedBy(resources: readonly CustomResource[]): Served {
  const sorted = resources.toSorted(byGroupAndVersion);
  return {
    resources: sorted,
    byPath: new Map(
      sorted.map((resource) => [`${groupVersion(resource)} ${resource.resource}`, resource]),
    ),
    groupVersions: new Set(sorted.map(groupVersion)),
  };
}

function byGroupAndVersion(left: ResourceDefinition, right: ResourceDefinition): number {
  if (left.group !== right.group) return left.group < right.group ? -1 : 1;
  return byVersionPriority(left.version, right.version);
}
