// Decides whether the checked application is ready, from one snapshot of its objects.
import type { Container, Deployment, Job, Pod } from '../../api/generated/types.ts';
import { findCondition, isConditionTrue, type ConditionLike } from '../../api/meta/conditions.ts';
import {
  controllerOf,
  isControlledBy,
  nameOf,
  uidOf,
  type KubernetesObject,
} from '../../api/meta/object.ts';
import type { AnySet } from '../../api/ordinal/any-set.ts';
import { isRunningReady, isTerminal, isTerminating } from '../../workload/plan/pod-state.ts';

/** The custom resource for which an operator has created a set. */
export interface Owner extends KubernetesObject {
  readonly spec?: Readonly<Record<string, unknown>>;
  readonly status?: { readonly conditions?: readonly (ConditionLike & { message?: string })[] };
}

export interface ApplicationState {
  readonly sets: readonly AnySet[];
  readonly owners: readonly Owner[];
  readonly deployments: readonly Deployment[];
  readonly jobs: readonly Job[];
  /** All pods of the cluster. */
  readonly pods: readonly Pod[];
}

export const labelOf = (object: KubernetesObject): string =>
  `${object.kind.toLowerCase()}/${nameOf(object)}`;

export const replicasOf = (set: AnySet): number => set.spec?.replicas ?? 1;

const byOrdinal = (left: Pod, right: Pod) =>
  nameOf(left).localeCompare(nameOf(right), 'en', { numeric: true });

export function membersOf(set: AnySet, { pods }: ApplicationState): Pod[] {
  return pods.filter((pod) => isControlledBy(pod, set)).sort(byOrdinal);
}

export function allMembers(state: ApplicationState): Pod[] {
  return state.sets.flatMap((set) => membersOf(set, state));
}

export const isServing = (pod: Pod): boolean => isRunningReady(pod) && !isTerminating(pod);

export const isUnschedulable = (pod: Pod): boolean =>
  findCondition(pod.status?.conditions, 'PodScheduled')?.reason === 'Unschedulable';

export const restartsOf = (pod: Pod): number =>
  (pod.status?.containerStatuses ?? []).reduce((sum, { restartCount }) => sum + restartCount, 0);

/** The container that kubectl would choose, or else the first one that mounts a PVC. */
export function mainContainerOf(pod: Pod): Container | undefined {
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

/** One sentence for each object that is not ready. Sets are not required to exist. */
export function whatIsNotReady(state: ApplicationState): string[] {
  return [
    ...state.sets.flatMap((set) => setWaits(set, state)),
    ...state.owners.flatMap(ownerWaits),
    ...state.deployments.flatMap(deploymentWaits),
    ...state.jobs.filter(isRunningJob).map((job) => `${labelOf(job)} has not finished`),
  ];
}

function setWaits(set: AnySet, state: ApplicationState): string[] {
  const members = membersOf(set, state);
  const [ready, wanted] = [members.filter(isServing).length, replicasOf(set)];
  if (ready !== wanted || members.length !== wanted) {
    return [`${labelOf(set)} has ${ready} of ${wanted} members ready`];
  }
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {};
  const toUpdate = type === 'OnDelete' ? 0 : wanted - (rollingUpdate?.partition ?? 0);
  const isObserved = (set.status?.observedGeneration ?? 0) >= (set.metadata.generation ?? 0);
  const isUpdated = isObserved && (set.status?.updatedReplicas ?? 0) >= toUpdate;
  return isUpdated ? [] : [`${labelOf(set)} has not finished its rollout`];
}

function ownerWaits(owner: Owner): string[] {
  const conditions = owner.status?.conditions;
  const ready = Array.isArray(conditions) ? conditions.find(({ type }) => type === 'Ready') : null;
  if (!ready || ready.status === 'True') return [];
  return [`${labelOf(owner)} is not ready${ready.message ? `: ${ready.message}` : ''}`];
}

function deploymentWaits(deployment: Deployment): string[] {
  const wanted = deployment.spec?.replicas ?? 1;
  const { readyReplicas = 0, updatedReplicas = 0 } = deployment.status ?? {};
  if (Math.min(readyReplicas, updatedReplicas) >= wanted) return [];
  return [`${labelOf(deployment)} has ${readyReplicas} of ${wanted} pods ready`];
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
    .map((pod) => `${uidOf(pod)}:${restartsOf(pod)}`)
    .join();
}

const HOPELESS = /^(ErrImage.*|ImagePullBackOff|InvalidImageName|CreateContainer.*Error)$/;
const CRASH_LOOP_RESTARTS = 5;

/** Whether nothing is still starting: each pod that is not ready fails again and again. */
export function isStuck({ pods }: ApplicationState): boolean {
  const fails = (pod: Pod) => {
    const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
    return [...initContainerStatuses, ...containerStatuses].some(
      ({ state, restartCount }) =>
        restartCount >= CRASH_LOOP_RESTARTS || HOPELESS.test(state?.waiting?.reason ?? ''),
    );
  };
  return pods.every(
    (pod) => fails(pod) || isUnschedulable(pod) || isServing(pod) || isTerminal(pod),
  );
}

/** The time that the pods' own probes allow for a start. */
export function declaredStartMs({ pods }: ApplicationState): number {
  const containers = pods.filter((pod) => !isServing(pod)).flatMap((pod) => pod.spec?.containers);
  const seconds = containers.map((container) => {
    const { startupProbe, readinessProbe } = container ?? {};
    const startup = (startupProbe?.periodSeconds ?? 0) * (startupProbe?.failureThreshold ?? 0);
    const delay = startupProbe?.initialDelaySeconds ?? readinessProbe?.initialDelaySeconds ?? 0;
    return delay + startup;
  });
  return 1000 * Math.max(0, ...seconds);
}

/** Whether a change of the template restarts every member. An operator would undo that change. */
export function restartsByTemplate(set: AnySet): boolean {
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {};
  const rollsAllMembers = type !== 'OnDelete' && !rollingUpdate?.partition && !set.spec?.paused;
  return rollsAllMembers && !controllerOf(set);
}
