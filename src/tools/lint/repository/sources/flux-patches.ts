// The changes that Kustomizations and the post-renderers of HelmReleases make to objects.
import type { Json, JsonObject, KubernetesObject } from '../../../../core/api/meta/object.ts';
import {
  jsonValueAt,
  jsonText,
  listAt,
  mappingAt,
  mappingsAt,
  mergeHelmValues,
  textAt,
} from '../fields.ts';

/** As fields of a kustomization. Older versions of Flux's API have two more kinds of patches. */
export function kustomizeFields(spec: Json | undefined): { patches: JsonObject[]; images: Json[] } {
  const targeted = (one: Json, patch: Json | undefined) => {
    const { target } = mappingAt(one);
    return { patch: patch ?? '', ...(target && { target }) };
  };
  return {
    patches: [
      ...mappingsAt(spec, 'patches').map((object) => targeted(object, textAt(object, 'patch'))),
      ...mappingsAt(spec, 'patchesStrategicMerge').map((object) => ({ patch: jsonText(object) })),
      ...mappingsAt(spec, 'patchesJson6902').map((object) =>
        targeted(object, jsonText(jsonValueAt(object, 'patch'))),
      ),
    ],
    images: listAt(spec, 'images'),
  };
}

/**
 * Merges image entries by name. A new tag or digest replaces both the tag and the digest of the
 * earlier entry.
 */
export function mergedImages(own: readonly Json[], added: readonly Json[]): Json[] {
  const images = [...own];
  for (const image of added) {
    const index = images.findIndex((other) => textAt(other, 'name') === textAt(image, 'name'));
    const { newTag, digest, ...old } = mappingAt(images[index]);
    const hasVersion = (textAt(image, 'newTag') ?? textAt(image, 'digest')) !== undefined;
    const version = hasVersion ? {} : { ...(newTag && { newTag }), ...(digest && { digest }) };
    images[index < 0 ? images.length : index] = { ...old, ...mappingAt(image), ...version };
  }
  return images;
}

export function withCommonMetadata(objects: readonly KubernetesObject[], spec: Json) {
  const metadata = mappingAt(spec, 'commonMetadata');
  if (Object.keys(metadata).length === 0) return objects;
  return objects.map((object) => ({
    ...object,
    metadata: mergeHelmValues(mappingAt(object, 'metadata'), metadata),
  }));
}
