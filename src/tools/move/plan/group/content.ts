// Sorts the objects that a backup of a release or a Deployment would store by how they move.
import { podReferences } from '../../../../core/api/core/pod/pod-references.ts';
import { podTemplatesOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { hookEventsOf } from '../../../../core/api/helm-hooks.ts';
import { groupKindOf, isClaim } from '../../../../core/api/meta/group-kind.ts';
import { controllerOf, nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isSet, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { claimNames, isClaimOfSet, ordinalsOf } from '../../../../core/api/ordinal/members.ts';
import { SHARED_STORAGE } from '../../../../core/api/ordinal/move-group.ts';
import {
  annotationOf,
  COPY_OF_ANNOTATION,
  membersOf,
  moveRecordOf,
  PLACEHOLDER_FOR_ANNOTATION,
} from '../../../../core/api/ordinal/move-record.ts';
import { drainBudgetNameOf } from '../budgets.ts';
import type { Workload } from '../view.ts';
import { claimsOfPodsOf, isGated, isWorkload } from './workloads.ts';

export interface Content {
  /** What pods need to start. It is created before anything stops. */
  readonly early: readonly KubernetesObject[];
  /** What would lead clients to the target, or start pods there. It waits for the decision. */
  readonly rest: readonly KubernetesObject[];
  /** Without those that an earlier move has left behind. */
  readonly workloads: readonly Workload[];
  /** The PVCs of no member, without the old copies that an earlier move has left behind. */
  readonly claims: readonly PersistentVolumeClaim[];
  /** The PVCs that move with a set. */
  readonly claimsOfSets: ReadonlySet<string>;
  /** Unfinished Jobs. A move runs none. */
  readonly jobs: readonly KubernetesObject[];
}

const EARLY =
  /^(\/(ConfigMap|Secret|Service|ServiceAccount|Endpoints|LimitRange)|rbac\.authorization\.k8s\.io\/.*|policy\/.*|networking\.k8s\.io\/NetworkPolicy|discovery\.k8s\.io\/.*|resource\.k8s\.io\/ResourceClaimTemplate)$/;

const isPlaceholder = (object: KubernetesObject | undefined) =>
  annotationOf(object, PLACEHOLDER_FOR_ANNOTATION) !== undefined;

/** During a move, the record has all members of a set. */
function membersOfSet(set: AnySet): number[] {
  const record = moveRecordOf(set);
  return typeof record === 'object' ? membersOf(record) : ordinalsOf(set);
}

const claimsOfSet = (set: AnySet) => [
  ...membersOfSet(set).flatMap((ordinal) => claimNames(set, ordinal)),
  ...podTemplatesOf(set).flatMap(({ spec }) => [
    ...podReferences({ metadata: {}, spec } as Pod).claims,
  ]),
];

/** `carrier` is the ConfigMap of the group in that cluster. */
export function contentOf(
  objects: readonly KubernetesObject[],
  carrier: KubernetesObject | undefined,
): Content {
  const sets = objects.filter(isSet).filter((set) => !controllerOf(set));
  const isIdle = (set: AnySet) => membersOfSet(set).length === 0 && !isPlaceholder(set);
  const claimsOfSets = new Set(sets.filter((set) => !isIdle(set)).flatMap(claimsOfSet));
  const budgets = sets.map(drainBudgetNameOf);
  const isEarly = (object: KubernetesObject) => EARLY.test(groupKindOf(object));
  const own = objects.filter((object) => !controllerOf(object));
  const workloads = own.filter(isWorkload).filter((one) => !isGated(one));
  const mounted = new Set(workloads.flatMap(claimsOfPodsOf));
  const shared =
    (isPlaceholder(carrier) && annotationOf(carrier, SHARED_STORAGE)?.split(',')) || [];
  const isLeftBehind = (claim: PersistentVolumeClaim) =>
    !mounted.has(nameOf(claim)) &&
    (annotationOf(claim, COPY_OF_ANNOTATION) !== undefined || shared.includes(nameOf(claim)));
  // A controller creates its own objects again, but pods may need its Secrets before it does.
  const isPortable = (object: KubernetesObject) =>
    /^(Secret|ConfigMap)$/.test(object.kind) ||
    !(controllerOf(object) || budgets.includes(nameOf(object)));
  // An apply during or after a move creates such PVCs, and so does the set when it needs them.
  const isEmptyOfSet = ({ metadata, spec }: PersistentVolumeClaim) =>
    !spec?.volumeName &&
    !mounted.has(metadata.name!) &&
    sets.some((set) => isClaimOfSet(set, metadata.name!));
  const isJob = (object: KubernetesObject) => groupKindOf(object) === 'batch/Job';
  const isRest = (object: KubernetesObject) =>
    isSet(object)
      ? isIdle(object)
      : ![isEarly, isWorkload, isClaim, isJob].some((is) => is(object)) &&
        hookEventsOf(object).length === 0;
  return {
    early: objects.filter(isEarly).filter(isPortable),
    rest: own.filter(isRest),
    workloads,
    claims: objects
      .filter(isClaim)
      .filter(
        (claim) => !claimsOfSets.has(nameOf(claim)) && !isLeftBehind(claim) && !isEmptyOfSet(claim),
      ),
    claimsOfSets,
    jobs: own.filter(isJob),
  };
}

/** Whether this cluster has a group to move. The `rest` stays behind after a move. */
export const hasGroupContent = (content: Content, carrier: KubernetesObject | undefined) =>
  content.workloads.length + content.claims.length > 0 ||
  (content.rest.length > 0 && !isPlaceholder(carrier));
