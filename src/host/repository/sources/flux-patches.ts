// The changes that Kustomizations and the post-renderers of HelmReleases make to objects.
import type { Json, JsonObject, KubernetesObject } from '../../../api/meta/object.ts';
import { at, jsonText, listAt, mappingAt, mappingsAt, merged, textAt } from '../fields.ts';

/** As fields of a kustomization. Older versions of Flux's API have two more kinds of patches. */
export function kustomizeFields(spec: Json | undefined): { patches: JsonObject[]; images: Json[] } {
  const targeted = (one: Json, patch: Json | undefined) => {
    const { target, options } = mappingAt(one);
    return { patch: patch ?? '', ...(target && { target }), ...(options && { options }) };
  };
  return {
    patches: [
      ...mappingsAt(spec, 'patches').map((one) => targeted(one, textAt(one, 'patch'))),
      ...mappingsAt(spec, 'patchesStrategicMerge').map((one) => ({ patch: jsonText(one) })),
      ...mappingsAt(spec, 'patchesJson6902').map((one) =>
        targeted(one, jsonText(at(one, 'patch'))),
      ),
    ],
    images: listAt(spec, 'images'),
  };
}

export function withCommonMetadata(objects: readonly KubernetesObject[], spec: Json) {
  const metadata = mappingAt(spec, 'commonMetadata');
  if (Object.keys(metadata).length === 0) return objects;
  return objects.map((one) => ({ ...one, metadata: merged(mappingAt(one, 'metadata'), metadata) }));
}
