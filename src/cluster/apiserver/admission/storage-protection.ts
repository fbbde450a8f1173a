// Adds the finalizers that protect PVCs, volumes and attribute classes in use (SS-871, SS-872).
import { asRequestFor, type AdmissionRequest } from './admission-request.ts';

const PROTECTED: ReadonlyMap<string, string> = new Map([
  ['persistentvolumeclaims', 'kubernetes.io/pvc-protection'],
  ['persistentvolumes', 'kubernetes.io/pv-protection'],
  ['volumeattributesclasses', 'kubernetes.io/vac-protection'],
]);

/** Adds the protection finalizer at creation. */
export function storageProtection(request: AdmissionRequest): void {
  const { resource } = request.target.resource;
  const finalizer = PROTECTED.get(resource);
  if (finalizer === undefined || !asRequestFor(request, resource, 'create')) return;
  const { metadata } = request.object;
  if (metadata.finalizers?.includes(finalizer) === true) return;
  metadata.finalizers = [...(metadata.finalizers ?? []), finalizer];
}
