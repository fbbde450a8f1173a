// Explains one pod or PVC, together with the members of its set that it waits for.
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { parsePodName } from '../../../core/api/ordinal/pod-identity.ts';
import type { ClusterFacts } from './facts.ts';
import { explainPod, stateOf } from './pods/explain-pod.ts';
import { buildExplanation, type DerivedExplanation, type MemberReport } from './reason.ts';
import { explainSet } from './sets/explain-set.ts';
import { notesOnAttributesClasses } from './volumes/claim-edit-notes.ts';
import { notesOnReleasedVolumes } from './volumes/deleted-claims.ts';
import { explainClaim } from './volumes/explain-claim.ts';
import { explainFullClaim } from './volumes/explain-full-volume.ts';

/** Explains a pod that belongs to no set. */
export function explainLonePod(pod: Pod, facts: ClusterFacts): DerivedExplanation {
  const summary = stateOf(pod);
  return buildExplanation(pod, {
    summary,
    waits: explainPod(pod, facts),
    works: summary === 'ready',
  });
}

/**
 * Explains the named member, even without a pod, and the members that it waits for transitively.
 */
export function explainMemberOf(
  set: AnySet,
  podName: string,
  facts: ClusterFacts,
): DerivedExplanation {
  const whole = explainSet(set, facts);
  const chain: MemberReport[] = [];
  const names = [podName];
  for (const name of names) {
    const { ordinal } = parsePodName(name);
    const member = whole.members.find(
      ({ ordinals }) => ordinals.first <= ordinal && ordinal <= ordinals.last,
    );
    if (!member || chain.some(({ ordinals }) => ordinals.first === ordinal)) continue;
    chain.push({ ...member, object: `Pod/${name}`, ordinals: { first: ordinal, last: ordinal } });
    for (const { waitsFor } of member.waits)
      if (waitsFor) names.push(waitsFor.slice('Pod/'.length));
  }
  return { ...whole, members: chain };
}

export function explainClaimObject(
  claim: PersistentVolumeClaim,
  facts: ClusterFacts,
): DerivedExplanation {
  const own = explainClaim(claim, facts);
  const phase = claim.status?.phase ?? 'Pending';
  const isBound = phase === 'Bound';
  const users = facts.pods.filter((pod) => claimNames(pod).includes(nameOf(claim)));
  // A PVC that waits for its first consumer inherits the reasons of that pod.
  const ofUsers = own || isBound ? [] : users.flatMap((pod) => explainPod(pod, facts));
  const nobody = 'not bound; its StorageClass binds it when the first pod uses it';
  return buildExplanation(claim, {
    summary: isBound
      ? `bound to ${claim.spec?.volumeName}, ${claim.status?.capacity?.['storage'] ?? ''}`
      : own || users.length > 0
        ? `${phase.toLowerCase()}${own ? '' : `; it gets a volume when ${users.map(nameOf).join(', ')} is scheduled`}`
        : nobody,
    waits: [
      ...explainFullClaim(
        claim,
        'its volume',
        users.length > 0 ? facts : { ...facts, fills: new Map() },
      ),
      ...(own ? [own] : ofUsers),
    ],
    works: isBound,
    notes: [
      ...notesOnReleasedVolumes(namespaceOf(claim), (name) => name === nameOf(claim), facts),
      ...notesOnAttributesClasses([claim], facts),
    ],
  });
}

/** The set that a pod belongs to, or would belong to if it were there. */
export function setOfPod(
  podName: string,
  { sets, pod }: { sets: readonly AnySet[]; pod: Pod | undefined },
): AnySet | undefined {
  const owner = pod?.metadata.ownerReferences?.find(({ controller }) => controller === true);
  if (owner) return sets.find((set) => uidOf(set) === owner.uid);
  return pod ? undefined : sets.find((set) => nameOf(set) === parsePodName(podName).parent);
}
