// What a move reads from a Deployment or a CronJob, and the patches that stop and start it. Zero
// replicas alone would not keep it stopped, because `helm upgrade` sets them again.
import { podReferences } from '../../../../core/api/core/pod/pod-references.ts';
import { podTemplateOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type { CronJob, Deployment, Job, Pod } from '../../../../core/api/generated/types.ts';
import { groupKindOf } from '../../../../core/api/meta/group-kind.ts';
import {
  controllerOf,
  isControlledBy,
  isObserved,
  nameOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import type { GroupWorkload } from '../../../../core/api/ordinal/move-group.ts';
import {
  annotationOf,
  hasMovedGate,
  MOVED_GATE,
  PLACEHOLDER_FOR_ANNOTATION,
} from '../../../../core/api/ordinal/move-record.ts';
import { hashOf } from '../updates.ts';
import type { GroupView, Workload } from '../view.ts';

export const isWorkload = (object: KubernetesObject): object is Workload =>
  ['apps/Deployment', 'batch/CronJob'].includes(groupKindOf(object));

export const isCronJob = (workload: Workload): workload is CronJob => workload.kind === 'CronJob';

export const isGated = (object: KubernetesObject) => hasMovedGate(podTemplateOf(object)?.spec);

export const claimsOfPodsOf = (object: KubernetesObject): string[] => [
  ...podReferences({ metadata: {}, spec: podTemplateOf(object)?.spec } as Pod).claims,
];

export const namesakeOf = <T extends KubernetesObject>(
  { kind, metadata }: KubernetesObject,
  others: readonly T[],
) => others.find((other) => other.kind === kind && nameOf(other) === metadata.name);

export const entryOf = (workload: Workload, entries: readonly GroupWorkload[]) =>
  entries.find(({ kind, name }) => kind === workload.kind && name === nameOf(workload));

export const scaleOf = (workload: Workload): GroupWorkload['own'] =>
  isCronJob(workload)
    ? { suspend: workload.spec?.suspend === true }
    : { replicas: workload.spec?.replicas ?? 1 };

export function isIdle(workload: Workload): boolean {
  const { replicas, suspend } = scaleOf(workload);
  return suspend === true || replicas === 0;
}

export const isStopped = (workload: Workload) => isIdle(workload) && isGated(workload);

/** A merge patch of the spec. Without `own`, it stops the workload. */
export function switchPatch(workload: Workload, own?: GroupWorkload['own']): object {
  const { schedulingGates: present = [] } = podTemplateOf(workload)?.spec ?? {};
  const others = present.filter(({ name }) => name !== MOVED_GATE);
  const gates = own ? others : [...others, { name: MOVED_GATE }];
  const template = { spec: { schedulingGates: gates.length > 0 ? gates : null } };
  return isCronJob(workload)
    ? { suspend: own ? own.suspend === true : true, jobTemplate: { spec: { template } } }
    : { replicas: own ? own.replicas : 0, template };
}

/** A copy with or without the gate. */
export function withGate<T extends Workload>(workload: T, hasGate: boolean): T {
  const copy = structuredClone(workload);
  const { spec } = podTemplateOf(copy) as { spec: { schedulingGates?: object[] } & object };
  const { schedulingGates: present = [] } = podTemplateOf(workload)?.spec ?? {};
  const others = present.filter(({ name }) => name !== MOVED_GATE);
  spec.schedulingGates = hasGate ? [...others, { name: MOVED_GATE }] : others;
  if (spec.schedulingGates.length === 0) delete spec.schedulingGates;
  return copy;
}

/** The value of PLACEHOLDER_FOR_ANNOTATION on the stopped namesake of this workload. */
export function referenceTo(workload: Workload): string {
  const spec = { ...withGate(workload, false).spec, replicas: undefined, suspend: undefined };
  return hashOf(spec);
}

/** True if `live` has changed since a move stopped or created its namesake. */
export function isOutdated(stopped: Workload, live: Workload): boolean {
  const mark = annotationOf(stopped, PLACEHOLDER_FOR_ANNOTATION);
  return mark !== undefined && mark !== referenceTo(live);
}

/** On a CronJob that a move has created: the last run of its namesake. */
export const LAST_RUN = 'ordinal.dev/last-run';

/** A CronJob makes up for the runs that it missed, also if the other cluster has done them. */
export function wouldRepeatRun(stopped: Workload, other: Workload | undefined): boolean {
  if (!other || !isCronJob(stopped) || !isCronJob(other)) return false;
  const last = other.status?.lastScheduleTime;
  const own = stopped.status?.lastScheduleTime ?? stopped.metadata.creationTimestamp ?? '';
  return last !== undefined && own < last && annotationOf(stopped, LAST_RUN) !== last;
}

const mayRunPods = (job: Job) =>
  !job.spec?.suspend &&
  !isGated(job) &&
  !job.status?.conditions?.some(
    ({ type, status }) => status === 'True' && (type === 'Complete' || type === 'Failed'),
  );

export const mayWrite = ({ pods, jobs }: GroupView) => pods.length > 0 || jobs.some(mayRunPods);

/** By the name of its owner, which may have been created after the owners were listed. */
export function isPodOfAny(pod: Pod, workloads: readonly Workload[]): boolean {
  const { kind, name = '' } = controllerOf(pod) ?? {};
  const hash = pod.metadata.labels?.['pod-template-hash'];
  return workloads.some((one) =>
    isCronJob(one)
      ? kind === 'Job' && /^(.+)-\d{8,}$/.exec(name)?.[1] === nameOf(one)
      : kind === 'ReplicaSet' && name === `${nameOf(one)}-${hash}`,
  );
}

export function podsOfWorkload(group: GroupView, workload: Workload): Pod[] {
  const makers = [...group.replicaSets, ...group.jobs].filter((one) =>
    isControlledBy(one, workload),
  );
  return group.pods.filter((pod) =>
    makers.some((one) => controllerOf(pod)?.uid === one.metadata.uid),
  );
}

/** What has to happen until these stopped workloads can run no pod. Undefined if nothing has. */
export function pendingStopOf(
  group: GroupView,
  workloads: readonly Workload[],
): string | undefined {
  for (const workload of workloads) {
    const job = group.jobs.find((one) => isControlledBy(one, workload) && mayRunPods(one));
    if (job) return `the Job ${nameOf(job)} has finished`;
    const [pod] = podsOfWorkload(group, workload);
    if (pod) return `pod ${nameOf(pod)} has stopped`;
    if (isCronJob(workload)) continue;
    // Until then, a controller may still create a pod from an older spec.
    const own = group.replicaSets.filter((one) => isControlledBy(one, workload));
    const isSeen = [workload, ...own].every((one) => isObserved(one));
    if (!isSeen || own.some((one) => one.spec?.replicas !== 0))
      return `the Deployment ${nameOf(workload)} has been scaled down`;
  }
  return undefined;
}

export const isDown = (group: GroupView) =>
  group.workloads.every(isStopped) &&
  group.pods.length === 0 &&
  pendingStopOf(group, group.workloads) === undefined;

export function isAvailableWorkload(workload: Workload): boolean {
  if (isCronJob(workload)) return true;
  const { spec, status }: Deployment = workload;
  const ready = Math.min(status?.availableReplicas ?? 0, status?.updatedReplicas ?? 0);
  return isObserved(workload) && ready >= (spec?.replicas ?? 1);
}
