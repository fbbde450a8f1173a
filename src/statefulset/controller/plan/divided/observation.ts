// The state that one sync of a multi-cluster set observed in each cluster.
import type {
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
} from '../../../../core/api/generated/types.ts';
import { matches } from '../../../../core/api/meta/labels.ts';
import { controllerOf, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { parsedSelector } from '../../../../core/workload/plan/selector.ts';
import { type BudgetReport, otherBudgets } from '../membership/other-budgets.ts';

/** One cluster's objects, read directly from its API server. */
export interface ObjectsInCluster {
  /** The stored set of this name, if the cluster has one. */
  readonly set: AnySet | undefined;
  /** All pods with a member's name, regardless of owner. */
  readonly pods: readonly Pod[];
  readonly claims: readonly PersistentVolumeClaim[];
  /** The PDB that is named after the set. `budgets` has all PDBs of the namespace. */
  readonly budget: PodDisruptionBudget | undefined;
  readonly budgets?: readonly PodDisruptionBudget[];
}

export interface UnreachableCluster {
  /**
   * `Refuses`: the cluster responds but denies access. Only a `Lost` cluster is fenced by a hook.
   */
  readonly cause: 'Lost' | 'Refuses' | 'NotLinked';
  readonly message: string;
  readonly forMs: number;
}

export interface ClusterObservation {
  /** The name of the local cluster. */
  readonly self: string;
  /** The local set, with defaults. */
  readonly set: AnySet;
  /** The reachable clusters by name, including the local one. */
  readonly seen: ReadonlyMap<string, ObjectsInCluster>;
  readonly silent: ReadonlyMap<string, UnreachableCluster>;
  /** Clusters for which the hook `fence` has succeeded since they last answered. */
  readonly fencedByHook: ReadonlySet<string>;
  readonly nowMs: number;
}

/** The pods of a cluster that are the set's, or are about to be adopted. */
export function membersIn({ set, seen }: ClusterObservation, context: string): Pod[] {
  const { set: owner, pods = [] } = seen.get(context) ?? {};
  const selector = parsedSelector(set.spec?.selector);
  return pods.filter((pod) => {
    const controller = controllerOf(pod);
    if (controller) return owner !== undefined && controller.uid === uidOf(owner);
    return selector !== undefined && matches(selector, pod.metadata.labels);
  });
}

/** OS-333: the other PDBs that replace the set's own in this cluster. */
export function otherBudgetsIn(
  observation: ClusterObservation,
  context: string,
): PodDisruptionBudget[] {
  const { set, budgets } = observation.seen.get(context) ?? {};
  return set ? otherBudgets({ set, pods: membersIn(observation, context), budgets }) : [];
}

/**
 * Reports the third-party PDBs that select members in any cluster. A PDB counts only the pods of
 * its own cluster, so it cannot protect a quorum that spans several.
 */
export function reportOnAllBudgets(observation: ClusterObservation): BudgetReport | undefined {
  if (observation.set.spec?.minAvailable === undefined) return undefined;
  const names = [...observation.seen.keys()]
    .toSorted()
    .flatMap((context) =>
      otherBudgetsIn(observation, context).map((budget) => `${nameOf(budget)} in ${context}`),
    );
  if (names.length === 0) return undefined;
  const message = `the set has no PodDisruptionBudget of its own beside ${names.join(' and ')}; a budget counts only the members of its cluster, so a drain can take the quorum`;
  return { reason: 'ProtectsLess', message };
}

export const podsWithOrdinal = (pods: readonly Pod[], ordinal: number) =>
  pods.filter((pod) => ordinalOf(pod) === ordinal);
