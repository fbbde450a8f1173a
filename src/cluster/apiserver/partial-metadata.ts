// Reduces objects and lists to their metadata (API-105).
import { TEMPLATE_GENERATION } from '../../core/api/apps/daemonset-rules.ts';
import type { ObjectMeta } from '../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { statusError, type StatusError } from '../../core/api/meta/status-error.ts';
import { storedVersionConversion } from '../../core/api/other-forms.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';

const META_GROUP = 'meta.k8s.io';

/** A PartialObjectMetadata of the given version of meta.k8s.io. */
export function partialMetadata(object: KubernetesObject, version: string): object {
  return {
    kind: 'PartialObjectMetadata',
    apiVersion: `${META_GROUP}/${version}`,
    metadata: withoutTemplateGeneration(object.metadata),
  };
}

/**
 * Removes the template generation annotation. Upstream stores it as an internal field, so its
 * partial metadata lacks the annotation.
 */
function withoutTemplateGeneration(metadata: ObjectMeta): ObjectMeta {
  if (metadata.annotations?.[TEMPLATE_GENERATION] === undefined) return metadata;
  const { annotations, ...rest } = metadata;
  const { [TEMPLATE_GENERATION]: _, ...others } = annotations;
  return Object.keys(others).length === 0 ? rest : { ...rest, annotations: others };
}

/** A PartialObjectMetadataList. */
export function partialMetadataList(
  items: readonly KubernetesObject[],
  { metadata, version }: { metadata: object; version: string },
): object {
  return {
    kind: 'PartialObjectMetadataList',
    apiVersion: `${META_GROUP}/${version}`,
    metadata,
    // Go serializes an empty list as null.
    items: items.length === 0 ? null : items.map((item) => partialMetadata(item, version)),
  };
}

/** Upstream's name of a Go type, such as `*core.ConfigMap`. */
function goType(resource: ResourceDefinition, suffix = ''): string {
  if (resource.custom) return `*unstructured.Unstructured${suffix}`;
  const { group, kind } = storedVersionConversion(resource)?.stored ?? resource;
  return `*${group === '' ? 'core' : group.split('.', 1)[0]}.${kind}${suffix}`;
}

/** 406 for PartialObjectMetadata requested on a list (API-324). */
export function listNotObjectError(resource: ResourceDefinition): StatusError {
  const type = goType(resource, 'List');
  return statusError(
    'NotAcceptable',
    `you requested PartialObjectMetadata, but the requested object is a list (${type})`,
  );
}

/** 406 for PartialObjectMetadataList requested on a single object (API-324). */
export function objectNotListError(resource: ResourceDefinition): StatusError {
  const type = goType(resource);
  return statusError(
    'NotAcceptable',
    `you requested PartialObjectMetadataList, but the requested object is not a list (${type})`,
  );
}
