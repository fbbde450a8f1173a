// Repairs an existing pod whose identity, volumes or PVC owners are not those of its ordinal.
import type { Pod } from '../../../core/api/generated/types.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { ordinalOf } from '../../../core/api/ordinal/pod-identity.ts';
import { claimChanges, claimsMatchPolicy } from './claim-changes.ts';
import { storageMatches, volumesWithClaims } from './claims.ts';
import { identityMatches, setIdentity } from './identity.ts';
import type { Action, Snapshot } from './snapshot.ts';

/** An OrdinalSet changes the volumes of a pod by replacing it (OS-402), and never repairs them. */
const keepsVolumes = (set: AnySet, pod: Pod, ordinal: number) =>
  set.kind === 'OrdinalSet' || storageMatches(set, pod, ordinal);

/**
 * SS-313: plans a single update for all repairs. Returns undefined if the pod needs none.
 * `skipsClaims` is for PVCs that another action writes. A second write would conflict with that
 * one, and end the sync.
 */
export function planRepair(
  snapshot: Snapshot,
  { ordinal, pod }: { readonly ordinal: number; readonly pod: Pod },
  { skipsClaims }: { readonly skipsClaims: boolean },
): Action | undefined {
  const { set } = snapshot;
  const hasStorage = keepsVolumes(set, pod, ordinal);
  const hasOwners = skipsClaims || claimsMatchPolicy(snapshot, ordinal, pod);
  if (hasStorage && identityMatches(set, pod) && hasOwners) return undefined;
  const skipped = skipsClaims && { create: [], update: [] };
  const changes = { ...claimChanges(snapshot, ordinal, pod), ...skipped };
  // For a pod that is not Pending, missing PVCs are created only if the pod's volumes do not match
  // the claim templates (SS-213).
  const claims = hasStorage ? { ...changes, create: [], terminating: [] } : changes;
  return { type: 'update-pod', pod: repairPod(set, pod), claims };
}

/** The pod, or a copy of it, with identity and storage as they should be (SS-118, SS-215). */
export function repairPod(set: AnySet, pod: Pod): Pod {
  const ordinal = ordinalOf(pod);
  const hasIdentity = identityMatches(set, pod);
  const hasStorage = keepsVolumes(set, pod, ordinal);
  if (hasIdentity && hasStorage) return pod;
  const repaired: Pod = { ...pod, metadata: { ...pod.metadata } };
  if (!hasIdentity) setIdentity(set, repaired);
  if (!hasStorage && repaired.spec) {
    const volumes = volumesWithClaims(set, ordinal, repaired.spec.volumes ?? []);
    repaired.spec = { ...repaired.spec, volumes };
  }
  return repaired;
}
