// SS-866: a claim that names no class gets the default one.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { storageClasses } from '../../../core/api/resources.ts';
import { asRequestFor, type AdmissionRequest } from './admission-request.ts';
import { defaultClass } from './default-class.ts';

const IS_DEFAULT: readonly string[] = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
];
const OLD_CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class';

/** Fills spec.storageClassName of a new claim; the empty string means "none" and stays. */
export function defaultStorageClass(request: AdmissionRequest): void {
  const claim = asRequestFor<PersistentVolumeClaim>(
    request,
    'persistentvolumeclaims',
    'create',
  )?.object;
  if (!claim?.spec || claim.spec.storageClassName !== undefined) return;
  if (claim.metadata?.annotations?.[OLD_CLASS_ANNOTATION] !== undefined) return;
  const name = defaultClass(request.context.store, storageClasses, IS_DEFAULT);
  if (name !== undefined) claim.spec.storageClassName = name;
}
