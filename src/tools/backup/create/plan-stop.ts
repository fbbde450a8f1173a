// Decides whether a member may be stopped for a backup without snapshots. Pure.
import type {
  Pod,
  PodDisruptionBudget,
  PersistentVolumeClaim,
  PodTemplateSpec,
  Deployment,
} from '../../../core/api/generated/types.ts';
import { matches } from '../../../core/api/meta/labels.ts';
import { isControlledBy, keyOf, nameOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf, ordinalsOf } from '../../../core/api/ordinal/members.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { Member } from '../../../core/volume-copy/plan/member.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import { quorumSize } from '../../../core/api/meta/share.ts';
import { isUp, MIN_READY_MS } from '../../../core/workload/plan/working-pods.ts';

/** Without a readiness probe, a pod in a crash loop is ready for a moment after each restart. */
export const isSteadilyReady = (pod: Pod, nowMs: number) =>
  isUp(pod) &&
  !pod.status?.containerStatuses?.some(
    ({ restartCount, state }) =>
      restartCount > 1 && nowMs - Date.parse(state?.running?.startedAt ?? '') < MIN_READY_MS,
  );

export function selectsPod({ spec }: Deployment | PodDisruptionBudget, { metadata }: Pod): boolean {
  const selector = parsedSelector(spec?.selector);
  return selector !== undefined && matches(selector, metadata.labels);
}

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
        !used?.readOnly && claims.some((one) => nameOf(one) === used?.claimName),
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

export interface StopInput {
  readonly set: AnySet;
  readonly pod: Pod;
  readonly isLeader: boolean;
  /** All pods of the namespace. */
  readonly pods: readonly Pod[];
  readonly budgets: readonly PodDisruptionBudget[];
}

export interface StopVerdict {
  /** What has to change before the member may stop. The eviction itself checks the budgets. */
  readonly obstacle: string | undefined;
  /** True if every other member is ready, so that waiting is unlikely to help. */
  readonly areOthersReady: boolean;
}

/** The other members that should run, and those of them that are not ready. */
function othersOf({ set, pod, pods }: StopInput) {
  const all = runningOrdinalsOf(set).map((ordinal) => `${nameOf(set)}-${ordinal}`);
  const others = all.filter((name) => name !== nameOf(pod));
  const ready = new Set(pods.filter(isUp).map(nameOf));
  const unready = others.filter((name) => !ready.has(name));
  const unreadyBefore = unready.filter((name) => all.indexOf(name) < all.indexOf(nameOf(pod)));
  return { unready, unreadyBefore, readyCount: others.length - unready.length };
}

export function stopVerdict(view: StopInput): StopVerdict {
  const { set, pod, isLeader, budgets } = view;
  const { unready, unreadyBefore, readyCount } = othersOf(view);
  const verdict = { areOthersReady: unready.length === 0 };
  // An `OrderedReady` set would not recreate the pod while a member with a lower ordinal is
  // unready.
  if (unreadyBefore.length > 0 && set.spec?.podManagementPolicy !== 'Parallel')
    return { ...verdict, obstacle: `${unreadyBefore.join(', ')} must be ready first` };
  if (!isUp(pod)) return { ...verdict, obstacle: undefined };
  const { minAvailable } = set.spec ?? {};
  const needed = quorumSize(minAvailable, ordinalsOf(set).length);
  if (readyCount < needed) {
    const obstacle = `minAvailable needs ${needed} other ready members, and there are ${readyCount}`;
    return { ...verdict, obstacle };
  }
  const hasBudget = budgets.some(
    (budget) => !isControlledBy(budget, set) && selectsPod(budget, pod),
  );
  // A set with neither `minAvailable` nor a PodDisruptionBudget may have only one member down at a
  // time, as in a rolling update.
  const hasRule = minAvailable !== undefined || hasBudget;
  const isBlocked = unready.length > 0 && (!hasRule || (isLeader && readyCount === 0));
  return {
    ...verdict,
    obstacle: isBlocked ? `${unready.join(', ')} must be ready first` : undefined,
  };
}

/**
 * True if a PodDisruptionBudget forbids the eviction and its status is up to date. Any other
 * refusal means only that the budget's controller lags behind. The set's own budgets are ignored,
 * because `stopVerdict` applies their rules.
 */
export function isRefusalFinal({ set, pod, pods, budgets }: StopInput): boolean {
  return budgets.some((budget) => {
    const { status, metadata } = budget;
    if (!status || !selectsPod(budget, pod) || isControlledBy(budget, set)) return false;
    return (
      !status.disruptionsAllowed &&
      status.observedGeneration === metadata.generation &&
      Object.keys(status.disruptedPods ?? {}).length === 0 &&
      status.currentHealthy === pods.filter((one) => selectsPod(budget, one) && isUp(one)).length
    );
  });
}

/** A member that restarts, or that a rollout replaces, is usually back within this time. */
export const UNREADY_MS_MAX = 120_000;

/**
 * Returns the unready members that keep this member from stopping, and whether any of them is
 * likely to stay unready.
 */
export function unreadyObstacles(view: StopInput, nowMs: number) {
  const { pod, pods, budgets } = view;
  const isBlocked =
    stopVerdict(view).obstacle !== undefined || budgets.some((one) => forbidsStopping(one, [pod]));
  const names = isBlocked ? othersOf(view).unready : [];
  const staysUnready = ({ status, metadata }: Pod) => {
    const since = status?.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime;
    if (
      status?.containerStatuses?.some(({ state }) => state?.waiting?.reason === 'CrashLoopBackOff')
    )
      return true;
    return (
      nowMs - Date.parse(metadata.deletionTimestamp ?? since ?? metadata.creationTimestamp ?? '') >
      UNREADY_MS_MAX
    );
  };
  return { names, isLasting: pods.some((one) => names.includes(nameOf(one)) && staysUnready(one)) };
}
