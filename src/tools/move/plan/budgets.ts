// Whether a member may stop, by the quorum and the disruption budgets of its set: counted over the
// pods of both clusters.
import type { Pod, PodDisruptionBudget } from '../../../core/api/generated/types.ts';
import { controllerOf, nameOf } from '../../../core/api/meta/object.ts';
import { quorumSize } from '../../../core/api/meta/share.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { podNameOf } from '../../../core/api/ordinal/members.ts';
import {
  isOfflineMember,
  membersOf,
  type MoveRecord,
} from '../../../core/api/ordinal/move-record.ts';
import { requiredReadyCount } from '../../../core/api/policy/required-ready-count.ts';
import { PLACED_AS_MEMBER_LABEL } from '../../../core/volume-copy/plan/placement.ts';
import { budgetSelectsLabels } from '../../../core/workload/plan/budgets.ts';
import { isTerminal } from '../../../core/workload/plan/pod-state.ts';
import { isUp } from '../../../core/workload/plan/working-pods.ts';

/** The name of the PodDisruptionBudget with which a move blocks drains in both clusters. */
export const drainBudgetNameOf = (set: AnySet) => `${nameOf(set)}-ordinal-move`;

type Labels = Readonly<Record<string, string>> | undefined;

/** The user's own PDBs that select a pod with these labels. */
export function budgetsFor(set: AnySet, all: readonly PodDisruptionBudget[], labels: Labels) {
  const isUserDefined = (budget: PodDisruptionBudget) =>
    nameOf(budget) !== drainBudgetNameOf(set) && controllerOf(budget)?.kind !== set.kind;
  return all.filter((budget) => isUserDefined(budget) && budgetSelectsLabels(budget, labels));
}

/** An availability rule with its current counts. */
export interface AvailabilityCount {
  readonly rule: string;
  readonly needed: number;
  readonly ready: number;
  /** The highest possible number of ready pods. */
  readonly most: number;
}

export interface BudgetCountInput {
  readonly set: AnySet;
  readonly record: Pick<MoveRecord, 'own'>;
  /** The pods of both clusters. */
  readonly pods: readonly Pod[];
  readonly budgets: readonly PodDisruptionBudget[];
}

/**
 * The quorum and the budgets that count a member with these labels.
 *
 * For example, five members have a PDB with `maxUnavailable: 1`. Three are still in the source
 * cluster, one is ready in the target, and one has no pod while its volume is copied. The source's
 * PDB sees 3 ready pods of 3, and would allow a second member to stop. Counted over both clusters,
 * 4 of 5 are ready and 4 are needed, so the move waits.
 */
export function budgetCountsFor(
  { set, record, pods, budgets }: BudgetCountInput,
  labels: Labels,
): AvailabilityCount[] {
  const members = membersOf(record);
  const names = new Set(
    members
      .filter((member) => !isOfflineMember(record, member))
      .map((member) => podNameOf(set, member)),
  );
  const isMember = (pod: Pod) => names.has(nameOf(pod));
  // Our helper has the labels of the member whose place it holds, and never becomes ready.
  const counted = pods.filter(({ metadata }) => !metadata.labels?.[PLACED_AS_MEMBER_LABEL]);
  const counts = budgetsFor(set, budgets, labels).map((budget): AvailabilityCount => {
    const chosen = counted.filter(
      (pod) => budgetSelectsLabels(budget, pod.metadata.labels) && !isTerminal(pod),
    );
    // If the PDB covers all members, those without a pod count as unavailable.
    const isForAll = budgetSelectsLabels(budget, set.spec?.template.metadata?.labels);
    const most = isForAll
      ? names.size + chosen.filter((pod) => !isMember(pod)).length
      : chosen.length;
    const needed = requiredReadyCount(budget, most);
    const rule = `PodDisruptionBudget ${nameOf(budget)}`;
    return { rule, needed, most, ready: chosen.filter(isUp).length };
  });
  const { minAvailable } = record.own;
  const ready = pods.filter((pod) => isMember(pod) && isUp(pod)).length;
  const own = { ready, most: names.size };
  if (minAvailable !== undefined) {
    return [
      { rule: 'minAvailable', needed: quorumSize(minAvailable, members.length), ...own },
      ...counts,
    ];
  }
  // Without a PDB for all members, one member may be down at a time, as in a rolling update.
  const oneByOne = { rule: 'a move of one member at a time', needed: names.size - 1, ...own };
  const isCovered = budgetsFor(set, budgets, set.spec?.template.metadata?.labels).length > 0;
  return isCovered ? counts : [oneByOne, ...counts];
}
