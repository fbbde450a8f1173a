// Decides whether the checked application is ready, from one snapshot of its objects.
import type { Container, Deployment, Job, Pod } from '../../../core/api/generated/types.ts';
import {
  findCondition,
  isConditionTrue,
  type ConditionLike,
} from '../../../core/api/meta/conditions.ts';
import {
  controllerOf,
  isObserved,
  isTerminating,
  nameOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { hasUpdatedAllInReach } from '../../../core/api/ordinal/update-reach.ts';
import { isTerminal } from '../../../core/workload/plan/pod-state.ts';
import { containerStatusesOf, isUp } from '../../../core/workload/plan/working-pods.ts';
import {
  claimsOf,
  isSet,
  kindAndNameOf,
  type CheckedMember,
  type PodGroup,
  type CheckedApplication,
} from './subject.ts';

/** The custom resource for which an operator has created a set or pods. */
export interface Owner extends KubernetesObject {
  readonly spec?: Readonly<Record<string, unknown>>;
  readonly status?: { readonly conditions?: readonly (ConditionLike & { message?: string })[] };
}

export interface ApplicationState extends CheckedApplication {
  readonly owners: readonly Owner[];
  readonly jobs: readonly Job[];
  /** All pods of the application, also those that are no members. */
  readonly pods: readonly Pod[];
}

export const allMembers = ({ groups }: CheckedApplication): CheckedMember[] =>
  groups.flatMap(({ members }) => members);

export const isUnschedulable = (pod: Pod): boolean =>
  findCondition(pod.status?.conditions, 'PodScheduled')?.reason === 'Unschedulable';

export const restartsOf = (pod: Pod): number =>
  (pod.status?.containerStatuses ?? []).reduce((sum, { restartCount }) => sum + restartCount, 0);

/** The container that kubectl would choose, or else the first one that mounts a PVC. */
export function mainContainerOf(pod: Pick<Pod, 'metadata' | 'spec'>): Container | undefined {
  const { containers = [], volumes = [] } = pod.spec ?? {};
  const named = pod.metadata.annotations?.['kubectl.kubernetes.io/default-container'];
  const claims = volumes.filter((volume) => volume.persistentVolumeClaim).map(({ name }) => name);
  return (
    containers.find(({ name }) => name === named) ??
    containers.find(({ volumeMounts }) =>
      volumeMounts?.some(({ name }) => claims.includes(name)),
    ) ??
    containers[0]
  );
}

/** One sentence for each object that is not ready. */
export function whatIsNotReady(state: ApplicationState): string[] {
  return [
    ...state.groups.flatMap(groupWaits),
    ...state.owners.flatMap(ownerWaits),
    ...state.jobs.filter(isRunningJob).map((job) => `${kindAndNameOf(job)} has not finished`),
  ];
}

/**
 * A larger `minReadySeconds` is not waited for at all. Such values only pace rollouts, and waiting
 * for them after each fault would take hours.
 */
const MIN_READY_SECONDS_MAX = 30;

function groupWaits({ object, members, replicas, controller }: PodGroup): string[] {
  const ready = members.filter(({ pod }) => isUp(pod)).length;
  if (ready < replicas) return [`${object} has ${ready} of ${replicas} members ready`];
  const isDone = members.length === replicas && (!controller || isRolledOut(controller, replicas));
  if (!isDone) return [`${object} has not finished its rollout`];
  const seconds = controller?.spec?.minReadySeconds ?? 0;
  const isWaitedFor = seconds > 0 && seconds <= MIN_READY_SECONDS_MAX;
  const isAvailable = (controller?.status?.availableReplicas ?? 0) >= replicas;
  return isWaitedFor && !isAvailable
    ? [`${object} has not been ready for its minReadySeconds`]
    : [];
}

function isRolledOut(controller: AnySet | Deployment, replicas: number): boolean {
  if (!isObserved(controller)) return false;
  if (isSet(controller)) return hasUpdatedAllInReach(controller as AnySet);
  return (controller.status?.updatedReplicas ?? 0) >= replicas;
}

function ownerWaits(owner: Owner): string[] {
  const conditions = owner.status?.conditions;
  const ready = Array.isArray(conditions) ? conditions.find(({ type }) => type === 'Ready') : null;
  if (!ready || ready.status === 'True') return [];
  return [`${kindAndNameOf(owner)} is not ready${ready.message ? `: ${ready.message}` : ''}`];
}

function isRunningJob(job: Job): boolean {
  const hasEnded = ['Complete', 'Failed'].some((type) =>
    isConditionTrue(job.status?.conditions, type),
  );
  return !hasEnded && !job.spec?.suspend && controllerOf(job) === undefined;
}

/** Changes when a member is replaced or restarts. */
export function fingerprintOf(state: ApplicationState): string {
  return allMembers(state)
    .map(({ pod }) => `${uidOf(pod)}:${restartsOf(pod)}`)
    .join();
}

const NO_IMAGE = /^(ErrImage.*|ImagePullBackOff|InvalidImageName)$/;
const CRASH_LOOP_RESTARTS = 5;

const PODS_REPORTED = 3;

/** Describes the state of the first few pods that are not ready. */
export function podWaits(pods: readonly Pod[]): string[] {
  return pods
    .filter((pod) => !isUp(pod) && !isTerminal(pod))
    .slice(0, PODS_REPORTED)
    .map((pod) => `pod ${nameOf(pod)} ${podWait(pod)}`);
}

function podWait(pod: Pod): string {
  if (isTerminating(pod)) return 'is terminating';
  if (!pod.spec?.nodeName) {
    const { message } = findCondition(pod.status?.conditions, 'PodScheduled') ?? {};
    return `is not scheduled${message ? `: ${message}` : ''}`;
  }
  const status = containerStatusesOf(pod).find(({ ready }) => !ready);
  if (!status) return 'is not ready';
  const isInit = pod.status?.initContainerStatuses?.includes(status) === true;
  const { waiting, terminated } = status.state ?? {};
  const running = isInit ? 'still running' : 'running but not ready';
  const state = waiting?.reason ?? (terminated ? `exit code ${terminated.exitCode}` : running);
  return `waits for its ${isInit ? 'init ' : ''}container ${status.name} (${state})`;
}

/** A sentence for each image that a pod cannot get. */
export function missingImages(pods: readonly Pod[]): string[] {
  const lines = pods.flatMap((pod) =>
    containerStatusesOf(pod).flatMap(({ image, state }) => {
      const { reason = '', message = reason } = state?.waiting ?? {};
      return NO_IMAGE.test(reason)
        ? [
            [
              image,
              `the image ${image} of pod ${nameOf(pod)} cannot be pulled: ${message}`,
            ] as const,
          ]
        : [];
    }),
  );
  return [...new Map(lines).values()];
}

/**
 * For a pod that has not started, returns the ready pod on another node that uses one of the same
 * PVCs.
 */
export function volumeHolderOf(pod: Pod, pods: readonly Pod[]): Pod | undefined {
  if (
    pod.status?.phase !== 'Pending' ||
    !containerStatusesOf(pod).every(({ state }) => state?.waiting)
  )
    return undefined;
  return pods.find(
    (other) =>
      isUp(other) &&
      other.spec?.nodeName !== pod.spec?.nodeName &&
      claimsOf(other).some((claim) => claimsOf(pod).includes(claim)),
  );
}

/**
 * Whether every pod that is not ready keeps failing or cannot be placed, so that waiting longer is
 * useless. On a user's own cluster, placement does not count, because a pod may wait minutes for an
 * autoscaler to add a node, or for a disk to move.
 */
export function isStuck({ pods }: ApplicationState, { isOwnCluster = false } = {}): boolean {
  const fails = (pod: Pod) =>
    containerStatusesOf(pod).some(
      ({ state, restartCount }) =>
        restartCount >= CRASH_LOOP_RESTARTS ||
        /^CreateContainer.*Error$/.test(state?.waiting?.reason ?? ''),
    );
  const cannotBePlaced = (pod: Pod) =>
    !isOwnCluster && (isUnschedulable(pod) || volumeHolderOf(pod, pods) !== undefined);
  const starting = pods.filter((pod) => !isUp(pod) && !isTerminal(pod));
  return starting.length > 0 && starting.every((pod) => fails(pod) || cannotBePlaced(pod));
}

/** The time that the pods' own probes allow for a start. */
export function declaredStartMs({ pods }: ApplicationState): number {
  const containers = pods.filter((pod) => !isUp(pod)).flatMap((pod) => pod.spec?.containers);
  const seconds = containers.map((container) => {
    const { startupProbe, readinessProbe } = container ?? {};
    const startup = (startupProbe?.periodSeconds ?? 0) * (startupProbe?.failureThreshold ?? 0);
    const delay = startupProbe?.initialDelaySeconds ?? readinessProbe?.initialDelaySeconds ?? 0;
    return delay + startup;
  });
  return 1000 * Math.max(0, ...seconds);
}

/**
 * Whether changing the pod template restarts every member. False if an operator owns the workload,
 * because it would undo the change.
 */
export function restartsByTemplate(controller: AnySet | Deployment): boolean {
  const strategy = isSet(controller) ? (controller as AnySet).spec?.updateStrategy : undefined;
  const rollsAllMembers = strategy?.type !== 'OnDelete' && !strategy?.rollingUpdate?.partition;
  return rollsAllMembers && !controller.spec?.paused && !controllerOf(controller);
}
