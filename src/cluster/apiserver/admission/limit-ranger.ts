// Applies the LimitRanges of a namespace: sets default resources on new pods, and checks that pods
// and PVCs are within the bounds.
import {
  applyLimitDefaults,
  claimLimitErrors,
  podLimitErrors,
} from '../../../core/api/core/limit-range-constraints.ts';
import type { LimitRange, PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { limitRanges } from '../../../core/api/other-resources.ts';
import { listObjects } from '../registry/object-store.ts';
import {
  admissionForbiddenError,
  asRequestFor,
  asSubresourceRequest,
  type AdmissionRequest,
} from './admission-request.ts';

/** Sets the default requests and limits of the LimitRanges on containers that lack them. */
export function applyLimitRangeDefaults(request: AdmissionRequest): void {
  const pod = podOf(request);
  if (!pod) return;
  for (const range of rangesFor(request)) applyLimitDefaults(range, pod);
}

/** Runs after validation. Throws 403 if a resource is outside the LimitRange. */
export function enforceLimitRanges(request: AdmissionRequest): void {
  const pod = podOf(request);
  const claim = asRequestFor<PersistentVolumeClaim>(
    request,
    'persistentvolumeclaims',
    'create',
    'update',
  )?.object;
  if (!pod && !claim) return;
  for (const range of rangesFor(request)) {
    const errors = pod ? podLimitErrors(range, pod) : claim ? claimLimitErrors(range, claim) : [];
    const texts = [...new Set(errors)];
    if (texts.length === 1) throw admissionForbiddenError(request, texts[0] ?? '');
    if (texts.length > 1) throw admissionForbiddenError(request, `[${texts.join(', ')}]`);
  }
}

/** Returns the pod of a create or resize request. No other request can change a pod's resources. */
function podOf(request: AdmissionRequest): Pod | undefined {
  return (
    asRequestFor<Pod>(request, 'pods', 'create')?.object ??
    asSubresourceRequest<Pod>(request, 'pods', 'resize')?.object
  );
}

function rangesFor({ context, target, old }: AdmissionRequest): LimitRange[] {
  if (old?.metadata.deletionTimestamp !== undefined) return [];
  return listObjects<LimitRange>(context.store, limitRanges, target.info.namespace);
}
