// Judges the edit of a valid OrdinalSet by what it does to the members that exist.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet, AnySetSpec } from '../../../../core/api/ordinal/any-set.ts';
import {
  emptiedMessage,
  emptiedVolumes,
  type EmptiedVolume,
} from '../../../../core/api/ordinal/emptied-volumes.ts';
import {
  claimName,
  desiredOrdinals,
  ordinalStart,
  ordinalsWithOffline,
} from '../../../../core/api/ordinal/members.ts';
import { overrideMark } from '../../../../core/api/ordinal/overrides.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { withGuard } from '../fencing/fence.ts';
import { buildMemberPod } from '../new-pod.ts';
import { buildRevision } from '../revisions.ts';
import type { Snapshot } from '../snapshot.ts';
import type { SpecAcceptanceContext } from './last-accepted.ts';

/** OS-110: the message for an edit that would start a member on an empty volume, if it does. */
export function emptiedVolumeFault(
  before: AnySet,
  set: AnySet,
  claim: SpecAcceptanceContext['claim'],
): string | undefined {
  if (!before.spec?.volumeClaimTemplates?.length) return undefined;
  const emptied: EmptiedVolume[] = [];
  const { count, ordinalAt } = ordinalsWithOffline(set);
  // A set that is scaled to zero keeps its PVCs, so its first ordinal always counts.
  const ordinals = Array.from({ length: count }, (_, index) => ordinalAt(index));
  for (const ordinal of count > 0 ? ordinals : [ordinalStart(set)]) {
    const claimOf = (template: string) => claim(claimName(template, set, ordinal));
    // A Pending PVC counts as data, because a restore may be about to fill it.
    // A new PVC that exists already is one that the member returns to, or that was prepared.
    const losesData = ({ from, to, isClaim }: EmptiedVolume) =>
      claimOf(from) && !(isClaim && claimOf(to));
    emptied.push(...emptiedVolumes(before, set, ordinal).filter(losesData));
  }
  return emptied.length > 0 ? emptiedMessage(emptied) : undefined;
}

/** The same check for a set whose revisions were deleted. A pod shows the earlier mounts. */
export function emptiedVolumeFaultOfRecord(
  set: AnySet,
  { pods, claim }: Pick<SpecAcceptanceContext, 'pods' | 'claim'>,
): string | undefined {
  const spec = { ...set.status?.accepted?.spec, template: { spec: pods[0]?.spec } } as AnySetSpec;
  return emptiedVolumeFault({ ...set, spec }, set, claim);
}

/** The names of the claim templates that `set` no longer has. Their PVCs stay (OS-403). */
export function removedClaimTemplates(before: AnySet, set: AnySet): string[] {
  const namesIn = ({ spec }: AnySet) => (spec?.volumeClaimTemplates ?? []).map(nameOf);
  return namesIn(before).filter((name) => !namesIn(set).includes(name));
}

export interface PodReplacement {
  readonly old: Pod;
  readonly successor: Pod;
}

/**
 * OS-607: one replacement pod for each distinct pod spec, if the edit changes the pods or continues
 * a rollout. `placeOf` tells apart the members that different API servers admit.
 */
export function replacementsToCheck(
  before: AnySet,
  { set, pods, options }: Pick<Snapshot, 'set' | 'pods' | 'options'>,
  placeOf: (pod: Pod) => string = () => '',
): PodReplacement[] {
  if (jsonEqual(podInputs(before), podInputs(set)) && !set.status?.rollout) return [];
  const revision = buildRevision(set, { revision: 1, collisionCount: 0 });
  const { indexOf } = desiredOrdinals(set);
  // A scale-down must not end a stall while its pods run, because `whenScaled` would then apply.
  const isStalled = set.status?.accepted?.refusedReplicas !== undefined;
  const members = pods.filter((pod) => isStalled || indexOf(ordinalOf(pod)) >= 0);
  const distinct = new Map(
    members.map((pod) => [`${placeOf(pod)} ${overrideMark(set, ordinalOf(pod))}`, pod]),
  );
  return [...distinct.values()].map((old) => ({
    old,
    successor: withGuard({ set, options }, buildMemberPod(set, ordinalOf(old), revision)),
  }));
}

/** The fields that can make the set replace its pods. */
function podInputs({ spec }: AnySet): unknown {
  const { template, overrides, fencing, volumeMigration, volumeClaimTemplates = [] } = spec ?? {};
  const claims = volumeClaimTemplates.map((claimTemplate) => [
    nameOf(claimTemplate),
    claimTemplate.spec?.storageClassName,
  ]);
  return JSON.parse(JSON.stringify({ template, overrides, fencing, volumeMigration, claims }));
}
