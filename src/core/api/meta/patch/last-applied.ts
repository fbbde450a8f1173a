// The annotation in which `kubectl apply` records the manifest.
import { canonicalJson } from '../canonical-json.ts';
import { isJsonObject, type Json, type JsonObject, type KubernetesObject } from '../object.ts';

export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

/**
 * Ensures that the manifest has an `annotations` map. kubectl compares the manifest in this form,
 * because it is about to add the last-applied annotation.
 */
export function withAnnotations(manifest: KubernetesObject): JsonObject {
  const { metadata } = manifest;
  const annotations = metadata.annotations ?? {};
  return { ...manifest, metadata: { ...metadata, annotations } } as unknown as JsonObject;
}

/** Records the manifest in its own annotation, byte for byte as kubectl does. */
export function withLastApplied(manifest: KubernetesObject): KubernetesObject {
  // The server reports annotations of a wrong type.
  if (!isJsonObject(manifest.metadata.annotations ?? {})) return manifest;
  const { [LAST_APPLIED]: _earlier, ...annotations } = manifest.metadata.annotations ?? {};
  const annotated = (all: Record<string, string>) => ({
    ...manifest,
    metadata: { ...manifest.metadata, annotations: all },
  });
  const text = `${canonicalJson(annotated(annotations))}\n`;
  return annotated({ ...annotations, [LAST_APPLIED]: text });
}

/** The last applied manifest; empty if the object was not created by `kubectl apply`. */
export function lastApplied(live: {
  metadata: { annotations?: Record<string, string> | undefined };
}): JsonObject {
  const text = live.metadata.annotations?.[LAST_APPLIED];
  if (text === undefined) return {};
  try {
    const value = JSON.parse(text) as Json;
    return isJsonObject(value) ? value : {};
  } catch {
    return {};
  }
}
