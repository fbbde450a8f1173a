// Helpers for subresources that change one part of a pod and keep the rest.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { decodedEqual } from '../../../../core/api/meta/json-equal.ts';
import { workingCopy } from '../field-tracking.ts';

/** Resets `pod` to `old`, except for its resourceVersion and managedFields. */
export function resetPodToOld(pod: Pod, old: Pod): void {
  const { resourceVersion, managedFields } = pod.metadata;
  const { metadata, ...rest } = workingCopy(old);
  Object.assign(pod, rest, { metadata: { ...metadata, resourceVersion, managedFields } });
}

/** API-404: increments the generation if the spec has changed. */
export function bumpGenerationIfChanged(pod: Pod, old: Pod): void {
  const { generation } = old.metadata;
  if (generation === undefined || decodedEqual(pod.spec, old.spec)) return;
  pod.metadata.generation = generation + 1;
}
