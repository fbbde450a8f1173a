// Decides whether a member may be stopped for a backup without snapshots. Pure.
import type { Pod, PodDisruptionBudget } from '../../../core/api/generated/types.ts';
import { matches } from '../../../core/api/meta/labels.ts';
import { isControlledBy, keyOf, nameOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { ordinalsOf } from '../../../core/api/ordinal/chosen-ordinals.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { Member } from '../../../core/volume-copy/plan/member.ts';
import { isRunningReady, isTerminating } from '../../../core/workload/plan/pod-state.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import { quorumSize } from '../../../core/api/meta/share.ts';
import { activeOrdinalsOf } from '../objects/claim-users.ts';

export const works = (pod: Pod) => isRunningReady(pod) && !isTerminating(pod);

export function leads({ spec }: AnySet, { metadata }: Pod): boolean {
  const selector = parsedSelector(spec?.leader?.selector);
  return selector !== undefined && matches(selector, metadata.labels);
}

/** Throws OrdinalError `ORD_BACKUP_STOP` if no wait would make it safe to stop the member. */
export function refuseUnstoppable(set: AnySet, { name, template, pod }: Member): void {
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
  const { updateRevision } = set.status ?? {};
  const revision = pod?.metadata.labels?.['controller-revision-hash'] ?? updateRevision;
  if (set.spec?.updateStrategy?.type === 'OnDelete' && revision !== updateRevision) {
    refuse(
      'with the OnDelete strategy it would return with the new template',
      'finish the update first, or revert the template',
    );
  }
}

export interface StopView {
  readonly set: AnySet;
  readonly pod: Pod;
  readonly isLeader: boolean;
  /** Of the namespace. */
  readonly pods: readonly Pod[];
  readonly budgets: readonly PodDisruptionBudget[];
}

export interface StopVerdict {
  /** What has to change before the member may stop. The eviction itself checks the budgets. */
  readonly obstacle: string | undefined;
  /** True if every other member is ready, so that waiting is unlikely to help. */
  readonly areOthersReady: boolean;
}

export function stopVerdict({ set, pod, isLeader, pods, budgets }: StopView): StopVerdict {
  const others = activeOrdinalsOf(set)
    .map((ordinal) => `${nameOf(set)}-${ordinal}`)
    .filter((name) => name !== nameOf(pod));
  const ready = new Set(pods.filter(works).map(nameOf));
  const unready = others.filter((name) => !ready.has(name));
  const readyCount = others.length - unready.length;
  const verdict = { areOthersReady: unready.length === 0 };
  if (!works(pod)) return { ...verdict, obstacle: undefined };
  const { minAvailable } = set.spec ?? {};
  const needed = quorumSize(minAvailable, ordinalsOf(set).length);
  if (readyCount < needed) {
    const obstacle = `minAvailable needs ${needed} other ready members, and there are ${readyCount}`;
    return { ...verdict, obstacle };
  }
  const hasBudget = budgets.some((budget) => {
    const selector = parsedSelector(budget.spec?.selector);
    return (
      !isControlledBy(budget, set) &&
      selector !== undefined &&
      matches(selector, pod.metadata.labels)
    );
  });
  // Without any rule of its own, a set loses one member at a time, as in a rolling update.
  const hasRule = minAvailable !== undefined || hasBudget;
  const isBlocked = unready.length > 0 && (!hasRule || (isLeader && readyCount === 0));
  return {
    ...verdict,
    obstacle: isBlocked ? `${unready.join(', ')} must be ready first` : undefined,
  };
}

/**
 * True if a budget forbids the eviction although its status counts every ready pod. Any other
 * refusal comes from a controller that is late. The set's own budgets follow `stopVerdict`.
 */
export function isRefusalFinal({ set, pod, pods, budgets }: StopView): boolean {
  return budgets.some((budget) => {
    const selector = parsedSelector(budget.spec?.selector);
    const selects = ({ metadata }: Pod) => !!selector && matches(selector, metadata.labels);
    const { status, metadata } = budget;
    if (!status || !selects(pod) || isControlledBy(budget, set)) return false;
    return (
      !status.disruptionsAllowed &&
      status.observedGeneration === metadata.generation &&
      Object.keys(status.disruptedPods ?? {}).length === 0 &&
      status.currentHealthy === pods.filter(selects).filter(works).length
    );
  });
}
