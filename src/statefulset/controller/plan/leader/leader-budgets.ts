// Decides the writes that give the leader a PodDisruptionBudget (PDB) of its own (OS-329). A label
// moves a pod from the followers' PDB to the leader's in one write, so no pod ever has two or none.
// But a PDB's status stays valid after a label has moved, and would allow one eviction too many. So
// the label moves only while the followers' PDB requires the whole quorum, and that PDB is lowered
// only when its status counts the followers alone.
import type {
  LabelSelector,
  Pod,
  PodDisruptionBudget,
} from '../../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals, podNameOf } from '../../../../core/api/ordinal/members.ts';
import { POD_NAME_LABEL } from '../../../../core/api/ordinal/pod-identity.ts';
import { isReady } from '../../../../core/workload/plan/pod-state.ts';
import { selectorMatchesAll } from '../cache/pod-facts.ts';
import { isBudgetOf } from '../membership/other-budgets.ts';
import type { Plan } from '../snapshot.ts';

/** On the pod that the leader's PDB selects. The value is the name of the set. */
export const PROTECTED_LEADER = 'apps.ordinal.dev/protected-leader';

export interface BudgetSpec {
  readonly minAvailable: number;
  readonly selector: LabelSelector | undefined;
}

/** Each write is made only if the previous one has succeeded. No `spec` means no PDB. */
export type BudgetWrite =
  | { readonly type: 'members' | 'leader'; readonly spec: BudgetSpec | undefined }
  | { readonly type: 'label' | 'unlabel'; readonly pod: Pod };

export interface BudgetWritesInput {
  readonly set: AnySet;
  readonly pods: readonly Pod[];
  readonly ofMembers: PodDisruptionBudget | undefined;
  readonly ofLeader: PodDisruptionBudget | undefined;
}

export function budgetWrites(
  { set, pods, ofMembers, ofLeader }: BudgetWritesInput,
  { minAvailable, protectedLeader }: Pick<Plan, 'minAvailable' | 'protectedLeader'>,
): BudgetWrite[] {
  const members = (selector: () => LabelSelector | undefined, less = 0): BudgetWrite => ({
    type: 'members',
    spec:
      minAvailable === undefined
        ? undefined
        : { minAvailable: Math.max(minAvailable - less, 0), selector: selector() },
  });
  const all = () => membersOf(set, pods);
  const mayHaveLabel = ofLeader !== undefined || set.spec?.leader !== undefined;
  const labelled = mayHaveLabel ? pods.filter((pod) => hasLabel(set, pod)) : [];
  const wanted = pods.find((pod) => nameOf(pod) === protectedLeader);
  // An early build selected the leader by its name. That pod gets the label first.
  const { selector: ofOwn } = (ofLeader && isBudgetOf(set, ofLeader) && ofLeader.spec) || {};
  const earlier = ofOwn?.matchLabels?.[POD_NAME_LABEL];
  const named = pods.filter((pod) => nameOf(pod) === earlier && !labelled.includes(pod));
  if (!wanted && labelled.length + named.length === 0) {
    return [members(all), { type: 'leader', spec: undefined }];
  }

  const followers = () => followersOf(set, pods);
  const selector = { matchLabels: { [PROTECTED_LEADER]: nameOf(set) } };
  const leader: BudgetWrite = { type: 'leader', spec: { minAvailable: 1, selector } };
  // If the leader's PDB was deleted, the label waits until that PDB is back.
  const stays = ofOwn ? wanted : undefined;
  const isInPlace = wanted && labelled.length === 1 && labelled[0] === stays && !earlier;
  if (isInPlace) {
    const mayLower = countsOnlyFollowers(ofMembers, {
      pods,
      wanted,
      minAvailable,
      selector: followers(),
    });
    return [leader, members(followers, mayLower ? 1 : 0)];
  }
  const former = [...labelled, ...named].filter((pod) => pod !== stays);
  const isLabelled = stays && [...labelled, ...named].includes(stays);
  const last: BudgetWrite[] = wanted
    ? [leader, ...(isLabelled ? [] : [{ type: 'label', pod: wanted } as const])]
    : [{ type: 'leader', spec: undefined }];
  return [
    ...named.map((pod) => ({ type: 'label', pod }) as const),
    members(followers),
    ...(earlier === undefined ? [] : [leader]),
    ...former.map((pod) => ({ type: 'unlabel', pod }) as const),
    ...last,
  ];
}

const hasLabel = (set: AnySet, { metadata }: Pod) =>
  metadata.labels?.[PROTECTED_LEADER] === nameOf(set);

/** True if the followers' PDB is lowered already, or has counted without the leader. */
function countsOnlyFollowers(
  budget: PodDisruptionBudget | undefined,
  known: {
    pods: readonly Pod[];
    wanted: Pod;
    minAvailable: number | undefined;
    selector: LabelSelector;
  },
): boolean {
  const { metadata, spec, status } = budget ?? {};
  if (!semanticEqual(spec?.selector, known.selector)) return false;
  if (Number(spec?.minAvailable) < (known.minAvailable ?? 0)) return true;
  const followers = known.pods.filter((pod) => pod !== known.wanted);
  const healthy = followers.filter((pod) => isReady(pod) && !isTerminating(pod));
  return (
    status !== undefined &&
    status.observedGeneration === metadata?.generation &&
    (status.expectedPods ?? 0) <= followers.length &&
    (status.currentHealthy ?? 0) <= healthy.length
  );
}

/** Only members, so that the pods of a Job with the same labels do not spoil the counts. */
function followersOf(set: AnySet, pods: readonly Pod[]): LabelSelector {
  const all = membersOf(set, pods);
  return {
    ...all,
    matchExpressions: [
      ...(all?.matchExpressions ?? []),
      { key: POD_NAME_LABEL, operator: 'Exists' },
      { key: PROTECTED_LEADER, operator: 'NotIn', values: [nameOf(set)] },
    ],
  };
}

/**
 * The selector for the set's PDB. While a changed `spec.selector` does not match all members yet,
 * the PDB selects them by pod name (OS-103).
 */
function membersOf(set: AnySet, pods: readonly Pod[]): LabelSelector | undefined {
  if (selectorMatchesAll(set, pods)) return set.spec?.selector;
  const { count, ordinalAt } = desiredOrdinals(set);
  const names = Array.from({ length: count }, (_, index) => podNameOf(set, ordinalAt(index)));
  const values = [...new Set([...names, ...pods.map(nameOf)])].toSorted();
  return { matchExpressions: [{ key: POD_NAME_LABEL, operator: 'In', values }] };
}
