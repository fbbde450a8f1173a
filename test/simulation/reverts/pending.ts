// What is left to do for a set: written from the guide, not from the planner.
import type { PersistentVolumeClaim, Pod } from '../../../src/core/api/generated/types.ts';
import { findCondition } from '../../../src/core/api/meta/conditions.ts';
import { controllerOf, isTerminating, nameOf } from '../../../src/core/api/meta/object.ts';
import { type AnySet, ordinalSets } from '../../../src/core/api/ordinal/any-set.ts';
import { ordinalsIn, parseOrdinals } from '../../../src/core/api/ordinal/ordinal-ranges.ts';
import {
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
} from '../../../src/core/api/resources.ts';
import type { Snapshot } from '../../../src/statefulset/controller/plan/snapshot.ts';
import type { Cluster } from '../cluster.ts';
import { isReady, ordinalOf } from '../plan-rules.ts';
import { runningOrdinals } from '../random-database.ts';

export const LEAVING = 'apps.ordinal.dev/leaving';
export const CANCEL_LEAVE = 'apps.ordinal.dev/cancel-leave';
export const REPLACE = 'apps.ordinal.dev/replace';
/** The user writes and removes it together with REPLACE, which the controller may write too. */
export const ASKED_BY_USER = 'example.com/asked-by-user';

type View = Pick<Snapshot, 'set' | 'pods' | 'claim'>;

/** A member that is lost or unready after a rollout is not work that is pending (OS-303). */
export function whatIsPending(view: View, isHalfLeft: (pod: Pod) => boolean): string[] {
  const { set, pods: members } = view;
  const wanted = runningOrdinals(set);
  const works = (pod: Pod) => isReady(pod) && !isTerminating(pod);
  const isWhole = members.length === wanted.length && members.every(works);
  return members.flatMap((pod) => {
    const name = nameOf(pod);
    if (!wanted.includes(ordinalOf(name))) return `${name} is still to be removed`;
    if (pod.metadata.annotations?.[LEAVING] !== undefined) return `${name} is still leaving`;
    if (isHalfLeft(pod)) return `${name} has half left`;
    return isWhole ? pendingIn(pod, view) : [];
  });
}

function pendingIn(pod: Pod, { set, claim }: View): string[] {
  const { template, hooks, volumeClaimTemplates = [] } = set.spec ?? {};
  const name = nameOf(pod);
  const mounted = (pod.spec?.volumes ?? []).filter((volume) => volume.persistentVolumeClaim);
  const hasJoined =
    pod.metadata.annotations?.['apps.ordinal.dev/hook-done'] === 'join' ||
    ordinalsIn(parseOrdinals(set.status?.members)).includes(ordinalOf(name));
  const isUpdated = pod.spec?.containers[0]?.image === template?.spec?.containers[0]?.image;
  return [
    ...(isUpdated ? [] : [`${name} has another image`]),
    ...(hooks?.join && !hasJoined ? [`${name} has not joined`] : []),
    ...(mounted.length === volumeClaimTemplates.length ? [] : [`${name} has other volumes`]),
    ...volumeClaimTemplates.flatMap((claimTemplate) => {
      const found = claim(`${nameOf(claimTemplate)}-${name}`);
      return found ? pendingOn(found, claimTemplate, set) : [];
    }),
  ];
}

const sizeOf = (quantities: Record<string, string> | undefined) =>
  Number.parseInt(quantities?.['storage'] ?? '0');

function pendingOn(
  found: PersistentVolumeClaim,
  wanted: Pick<PersistentVolumeClaim, 'spec'>,
  { spec }: AnySet,
): string[] {
  const name = nameOf(found);
  if (found.metadata.annotations?.[REPLACE] === 'true') return [`${name} is to be replaced`];
  const isBound = found.status?.phase === 'Bound';
  if (isBound && sizeOf(found.status?.capacity) < sizeOf(wanted.spec?.resources?.requests)) {
    return [`${name} is too small`];
  }
  const hasClass = found.spec?.storageClassName === wanted.spec?.storageClassName;
  return isBound && spec?.volumeMigration && !hasClass ? [`${name} has another class`] : [];
}

/** What is not as it should be in the end; empty when all is well. */
export function unfinishedReverts({ history }: Cluster): string[] {
  const [set] = history.objects(ordinalSets).values();
  if (!set) return ['there is no set'];
  const all = [...history.objects(pods).values()];
  const members = all.filter((pod) => controllerOf(pod)?.kind === ordinalSets.kind);
  const claims = [...history.objects(persistentVolumeClaims).values()];
  const claim = (name: string) => claims.find((pvc) => nameOf(pvc) === name);
  const ready = findCondition(set.status?.conditions, 'Ready');
  const progress = findCondition(set.status?.conditions, 'Progressing');
  const isSeen = set.status?.observedGeneration === set.metadata.generation;
  const budgets = [...history.objects(podDisruptionBudgets).values()].map(nameOf);
  const leftOver = [...all.filter((pod) => !members.includes(pod)), ...claims].filter((one) =>
    nameOf(one).endsWith('-next'),
  );
  return [
    ...(isSeen && ready?.status === 'True' && progress?.reason === 'Complete'
      ? []
      : [`the set is ${progress?.reason}: ${progress?.message ?? ready?.message}`]),
    ...whatIsPending({ set, pods: members, claim }, () => false),
    ...leftOver.map((one) => `${one.kind} ${nameOf(one)} is left over`),
    ...(budgets.includes('of-chart') && budgets.length > 1
      ? [`${budgets.join(' and ')} overlap`]
      : []),
  ];
}
