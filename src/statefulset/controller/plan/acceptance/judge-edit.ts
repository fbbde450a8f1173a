// Judges the edit of a valid OrdinalSet by what it does to the members that exist.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import {
  emptiedMessage,
  emptiedVolumes,
  type EmptiedVolume,
} from '../../../../core/api/ordinal/emptied-volumes.ts';
import { overrideMark } from '../../../../core/api/ordinal/overrides.ts';
import { claimName } from '../claims.ts';
import { withGuard } from '../fencing/fence.ts';
import { ordinalOf } from '../identity.ts';
import { buildPod } from '../new-pod.ts';
import { desiredOrdinals, ordinalStart, ordinalsWithOffline } from '../ordinals.ts';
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
  const byOverrides = new Map<string, readonly EmptiedVolume[]>();
  const emptied: EmptiedVolume[] = [];
  const { count, ordinalAt } = ordinalsWithOffline(set);
  // A set that is scaled to zero keeps its PVCs, so its first ordinal always counts.
  const ordinals = Array.from({ length: count }, (_, index) => ordinalAt(index));
  for (const ordinal of count > 0 ? ordinals : [ordinalStart(set)]) {
    const key = `${overrideMark(before, ordinal)} ${overrideMark(set, ordinal)}`;
    const volumes = byOverrides.get(key) ?? emptiedVolumes(before, set, ordinal);
    byOverrides.set(key, volumes);
    const claimOf = (template: string) => claim(claimName(template, set, ordinal));
    // A PVC that exists already is one that the member returns to, or that the user has prepared.
    const losesData = ({ from, to, isClaim }: EmptiedVolume) =>
      claimOf(from)?.spec?.volumeName && !(isClaim && claimOf(to));
    emptied.push(...volumes.filter(losesData));
  }
  return emptied.length > 0 ? emptiedMessage(emptied) : undefined;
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
  const members = pods.filter((pod) => indexOf(ordinalOf(pod)) >= 0);
  const distinct = new Map(
    members.map((pod) => [`${placeOf(pod)} ${overrideMark(set, ordinalOf(pod))}`, pod]),
  );
  return [...distinct.values()].map((old) => ({
    old,
    successor: withGuard({ set, options }, buildPod(set, ordinalOf(old), revision)),
  }));
}

/** The fields that can make the set replace its pods. */
function podInputs({ spec }: AnySet): unknown {
  const { template, overrides, fencing, volumeMigration, volumeClaimTemplates = [] } = spec ?? {};
  const claims = volumeClaimTemplates.map((one) => [nameOf(one), one.spec?.storageClassName]);
  return JSON.parse(JSON.stringify({ template, overrides, fencing, volumeMigration, claims }));
}
