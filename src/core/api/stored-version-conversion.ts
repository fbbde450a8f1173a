// Resources that serve the objects of a stored resource in another group or version.
import type { KubernetesObject } from './meta/object.ts';
import type { ResourceDefinition } from './resource-definition.ts';

/** Converts objects to and from the stored resource. Both functions return new objects. */
export interface StoredVersionConversion {
  readonly stored: ResourceDefinition;
  readonly toStored: (object: KubernetesObject) => KubernetesObject;
  readonly fromStored: (object: KubernetesObject) => KubernetesObject;
}
