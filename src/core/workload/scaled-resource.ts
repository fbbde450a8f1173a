// Finds the API resource that a scale target reference (apiVersion and kind) refers to.
import { namesOfDefinition } from '../api/apiextensions/custom-kind.ts';
import type { CustomResourceDefinition } from '../api/generated/types.ts';
import { groupVersion, type ResourceDefinition } from '../api/resource-definition.ts';
import { builtinResources } from '../api/resources.ts';

/** Throws an Error if there is no such kind, or it has no scale. */
export function scaledResource(
  { apiVersion, kind }: { readonly apiVersion: string; readonly kind: string },
  definitions: readonly CustomResourceDefinition[],
): ResourceDefinition {
  const all = [...builtinResources, ...definitions.flatMap(namesOfDefinition)];
  const resource = all.find(
    (definition) => definition.kind === kind && groupVersion(definition) === apiVersion,
  );
  if (resource === undefined) {
    throw new Error(`no matches for kind "${kind}" in version "${apiVersion}"`);
  }
  if (resource.subresources.includes('scale')) return resource;
  const name = resource.group === '' ? resource.resource : `${resource.resource}.${resource.group}`;
  throw new Error(`${name} does not implement the scale subresource`);
}
