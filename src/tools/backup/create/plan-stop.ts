// What a backup without snapshots needs to know to stop a member and to keep it stopped. Pure.
import type {
  Pod,
  PodDisruptionBudget,
  PersistentVolumeClaim,
  PodTemplateSpec,
} from '../../../core/api/generated/types.ts';
import { matches } from '../../../core/api/meta/labels.ts';
import { isControlledBy, keyOf, nameOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { MemberBlueprint } from '../../../core/volume-copy/plan/member.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import { isUp, MIN_READY_MS } from '../../../core/workload/plan/working-pods.ts';
import { othersOf, selectsPod, staysUnready } from '../../stops/plan/other-members.ts';
import { reasonsAgainstStop } from '../../stops/plan/stop-reasons.ts';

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

/** Throws OrdinalError `ORD_BACKUP_STOP` if no wait would make it safe to stop the member. */
export function refuseUnstoppable(set: AnySet, { name, template, pod }: MemberBlueprint): void {
  const refuse = (reason: string, action: string) => {
    const message = `cannot stop ${name} of ${set.kind} ${keyOf(set)} for the backup: ${reason}`;
    throw new OrdinalError('ORD_BACKUP_STOP', message, { action });
  };
  if (template.spec?.nodeName) {
    refuse(
      'its template sets nodeName, so it would start again during the copy',
      'use a nodeSelector instead of nodeName',
    );
  }
  const isOutdated = pod && reasonsAgainstStop({ set, pod }, ['outdated-template']).length > 0;
  if (isOutdated && set.spec?.updateStrategy?.type === 'OnDelete') {
    refuse(
      'with the OnDelete strategy it would return with the new template',
      'finish the update first, or revert the template',
    );
  }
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
 * because `reasonsAgainstStop` applies their rules.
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
    reasonsAgainstStop(view, ['other-members']).length > 0 ||
    budgets.some((budget) => forbidsStopping(budget, [pod]));
  const names = isBlocked ? othersOf(view).unready : [];
  return {
    names,
    isLasting: pods.some(
      (candidate) => names.includes(nameOf(candidate)) && staysUnready(candidate, nowMs),
    ),
  };
}
