// A backup may have an invalid OrdinalSet, which the admission policy would refuse (OS-111). It is
// restored all the same, so that its data comes back and the user can correct it.
import { DEFAULT_VERSION } from '../../../core/api/emulated-version.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { RESTORED_INVALID } from '../../../core/api/ordinal/mistakes-policy.ts';
import { withDefaults } from '../../../core/api/ordinal/ordinalset-defaults.ts';
import { validationErrorsOf } from '../../../core/api/ordinal/ordinalset-validation.ts';

const read = withDefaults({ featureGates: new Map(), emulatedVersion: DEFAULT_VERSION });

/** The set with the annotation that the policy lets pass. Undefined for any other object. */
export function withInvalidSetAnnotation(object: KubernetesObject): KubernetesObject | undefined {
  if (
    object.kind !== 'OrdinalSet' ||
    validationErrorsOf(read(structuredClone(object))).length === 0
  )
    return undefined;
  const annotations = { ...object.metadata.annotations, [RESTORED_INVALID]: 'true' };
  return { ...object, metadata: { ...object.metadata, annotations } };
}
