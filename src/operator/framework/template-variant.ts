// Lets a new version of an operator improve its pod template without restarting running members.
// The operator can still build its earlier variants of the template. A set keeps its variant until
// the user makes a change that restarts the pods anyway.
import { canonicalJson } from '../../core/api/meta/canonical-json.ts';
import { fnv32 } from '../../core/api/meta/fnv.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';

const VARIANT = 'ordinal.dev/pod-template-variant';
const HASH = 'ordinal.dev/pod-template-hash';

/** The variant of a set that was created before its operator had variants. */
export const FIRST_VARIANT = 'v1';

const hashOf = (pods: unknown) =>
  fnv32(canonicalJson(JSON.parse(JSON.stringify(pods)))).toString(16);

/**
 * Returns the annotations that record a set's template variant. `pods` must contain every value
 * that determines the set's pods in this variant, and is stored as a hash.
 */
export function variantAnnotations(variant: string, pods: unknown): Record<string, string> {
  return { [VARIANT]: variant, [HASH]: hashOf(pods) };
}

/** The variant that an existing set has now. */
export const variantOf = (set: KubernetesObject): string =>
  set.metadata.annotations?.[VARIANT] ?? FIRST_VARIANT;

/**
 * Returns the variant that an existing set has to keep, or undefined if the operator is free to
 * choose. `podsIn` must compute the `pods` argument of `variantAnnotations` from the current spec.
 */
export function variantToKeep(
  set: KubernetesObject | undefined,
  podsIn: (variant: string) => unknown,
): string | undefined {
  if (!set) return undefined;
  const variant = variantOf(set);
  const hash = set.metadata.annotations?.[HASH];
  return hash === undefined || hash === hashOf(podsIn(variant)) ? variant : undefined;
}
