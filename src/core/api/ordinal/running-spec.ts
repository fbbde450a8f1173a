// The spec that the members of an OrdinalSet have. It is an earlier one while the set is stalled,
// stopped or starting (OS-109, OS-209), and the stored one may then name other PVCs and mounts.
import type { ControllerRevision } from '../generated/types.ts';
import { nameOf } from '../meta/object.ts';
import { isAccepted, recordedSpec, reportedStall } from './accepted-spec.ts';
import { isStoppedOrStarting, type AnySet, type AnySetSpec } from './any-set.ts';

/** The name of that earlier spec's ControllerRevision. Undefined if the stored spec applies. */
export function heldRevisionOf(set: AnySet): string | undefined {
  const isHeld = reportedStall(set) !== undefined || isStoppedOrStarting(set);
  return isHeld && !isAccepted(set) ? set.status?.accepted?.revision : undefined;
}

/**
 * Returns the same object if the stored spec applies. If `revisions` lacks the one of the earlier
 * spec, the stored pod template takes its place.
 */
export function setWithRunningSpec(
  set: AnySet,
  { revisions = [] }: { readonly revisions?: readonly ControllerRevision[] | undefined },
): AnySet {
  const record = set.status?.accepted;
  if (!record || heldRevisionOf(set) === undefined) return set;
  const { template, stopped, persistentVolumeClaimRetentionPolicy } = set.spec ?? {};
  const revision = revisions.find((candidate) => nameOf(candidate) === record.revision);
  const earlier = revision ? recordedSpec(record, revision) : { ...record.spec, template };
  const atOnce = reportedStall(set) ? {} : { stopped, persistentVolumeClaimRetentionPolicy };
  return { ...set, spec: { ...earlier, ...atOnce } as AnySetSpec };
}
