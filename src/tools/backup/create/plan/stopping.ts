// What a backup without snapshots needs to know to stop a member and to keep it stopped. Pure.
import type {
  Pod,
  PodDisruptionBudget,
  PersistentVolumeClaim,
  PodTemplateSpec,
} from '../../../../core/api/generated/types.ts';
import { matches } from '../../../../core/api/meta/labels.ts';
import { isControlledBy, nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { parsedSelector } from '../../../../core/workload/plan/selector.ts';
import { isUp, MIN_READY_MS } from '../../../../core/workload/plan/working-pods.ts';
import {
  otherMembers,
  othersOf,
  selectsPod,
  staysUnready,
} from '../../../stops/plan/other-members.ts';

/** Without a readiness probe, a pod in a crash loop is ready for a moment after each restart. */
export const isReadyWithoutCrashLoop = (pod: Pod, nowMs: number) =>
  isUp(pod) &&
  !pod.status?.containerStatuses?.some(
    ({ restartCount, state }) =>
      restartCount > 1 && nowMs - Date.parse(state?.running?.startedAt ?? '') < MIN_READY_MS,
  );

export const forbidsStopping = (budget: PodDisruptionBudget, pods: readonly Pod[]) =>
  pods.filter((pod) => isUp(pod) && selectsPod(budget, pod)).length >
  (budget.status?.disruptionsAllowed ?? 0);

/** False if the pod mounts none of the PVCs, or mounts them read-only. */
export function writesTo(
  claims: readonly PersistentVolumeClaim[],
  { spec }: PodTemplateSpec,
): boolean {
  const names = (spec?.volumes ?? [])
    .filter(
      ({ persistentVolumeClaim: used }) =>
        !used?.readOnly && claims.some((claim) => nameOf(claim) === used?.claimName),
    )
    .map(({ name }) => name);
  return [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
    .flatMap(({ volumeMounts = [], volumeDevices = [] }) => [
      ...volumeMounts.filter(({ readOnly }) => !readOnly),
      ...volumeDevices,
    ])
    .some(({ name }) => names.includes(name));
}

export function isLeaderPod({ spec }: AnySet, { metadata }: Pod): boolean {
  const selector = parsedSelector(spec?.leader?.selector);
  return selector !== undefined && matches(selector, metadata.labels);
}

export interface StopInput {
  readonly set: AnySet;
  readonly pod: Pod;
  readonly isLeader: boolean;
  /** All pods of the namespace. */
  readonly pods: readonly Pod[];
  readonly budgets: readonly PodDisruptionBudget[];
}

/**
 * True if a PodDisruptionBudget forbids the eviction and its status is up to date. Any other
 * refusal means only that the budget's controller lags behind. The set's own budgets are ignored,
 * because `otherMembers` applies their rules.
 */
export function isRefusalFinal({ set, pod, pods, budgets }: StopInput): boolean {
  return budgets.some((budget) => {
    const { status, metadata } = budget;
    if (!status || !selectsPod(budget, pod) || isControlledBy(budget, set)) return false;
    return (
      !status.disruptionsAllowed &&
      status.observedGeneration === metadata.generation &&
      Object.keys(status.disruptedPods ?? {}).length === 0 &&
      status.currentHealthy ===
        pods.filter((candidate) => selectsPod(budget, candidate) && isUp(candidate)).length
    );
  });
}

/**
 * Returns the unready members that keep this member from stopping, and whether any of them is
 * likely to stay unready.
 */
export function unreadyObstacles(view: StopInput, nowMs: number) {
  const { pod, pods, budgets } = view;
  const isBlocked =
    otherMembers(view) !== undefined || budgets.some((budget) => forbidsStopping(budget, [pod]));
  const names = isBlocked ? othersOf(view).unready : [];
  return {
    names,
    isLasting: pods.some(
      (candidate) => names.includes(nameOf(candidate)) && staysUnready(candidate, nowMs),
    ),
  };
}
