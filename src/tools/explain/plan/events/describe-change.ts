// Describes the change between two versions of an object.
import type * as types from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import {
  isTerminating,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { isStoppedObject } from '../../../../core/api/ordinal/stopped-objects.ts';
import { countWithNoun } from '../../../../core/base/pure/text.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { finalJobCondition } from '../../../../core/workload/plan/job-end.ts';
import { isReady, isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { containerStatusesOf } from '../../../../core/workload/plan/working-pods.ts';
import type { ClusterFacts } from '../facts.ts';
import { howItEnded, lastLinesOf } from '../pods/explain-crash.ts';
import { ownersOf, objectDisplayName, type ClusterEvent } from './cluster-event.ts';

/** `text` follows the name of the object. */
interface Change extends Pick<ClusterEvent, 'reason' | 'lastLines'> {
  readonly text: string;
  readonly isTrouble?: boolean;
}

/**
 * `before` is undefined for an object that is new, `after` for one that is gone. `facts` adds
 * details where available: the logs of crashes, events of probes, the sets that claims belong to.
 */
export function describeChange<T extends KubernetesObject>(
  before: T | undefined,
  after: T | undefined,
  facts: ClusterFacts,
): ClusterEvent[] {
  const object = after ?? before;
  const teller = object && DESCRIBERS.get(object.kind);
  if (!teller) return [];
  if (before && after && uidOf(before) !== uidOf(after)) {
    return [
      ...describeChange(before, undefined, facts),
      ...describeChange(undefined, after, facts),
    ];
  }
  const name = `${object.kind}/${nameOf(object)}`;
  const told: Change[] = after
    ? [
        ...(before ? [] : [{ reason: 'Made', text: 'was created' }]),
        ...tellDeletion(before, after),
        ...teller(before, after, facts),
      ]
    : [{ reason: 'Gone', text: 'was deleted' }];
  return told.map(({ text, isTrouble = false, ...rest }) => ({
    object: name,
    uid: uidOf(object),
    namespace: namespaceOf(object),
    owners: ownersOf(object, facts),
    ...rest,
    message: `${objectDisplayName(name)} ${text}`,
    isTrouble,
  }));
}

const when = (isSo: boolean, reason: string, text: string, isTrouble = false): Change[] =>
  isSo ? [{ reason, text, isTrouble }] : [];

function tellDeletion(before: KubernetesObject | undefined, after: KubernetesObject): Change[] {
  const begins = isTerminating(after) && !(before && isTerminating(before));
  return when(begins, 'Stopping', after.kind === 'Pod' ? 'is terminating' : 'is being deleted');
}

function tellPod(before: types.Pod | undefined, pod: types.Pod, facts: ClusterFacts): Change[] {
  if (isTerminating(pod)) return [];
  const node = pod.spec?.nodeName ?? '';
  const was = before !== undefined && isReady(before);
  const is = isReady(pod);
  const { phase, message, podIP } = pod.status ?? {};
  const isNew = phase !== before?.status?.phase;
  const crashes = newCrashes(before, pod).map((status) => ({
    reason: 'Crashed',
    text: `has crashed: container ${status.name} ${howItEnded(pod, status, facts)}`,
    isTrouble: true,
    ...lastLinesOf(pod, status, facts),
  }));
  const restarted = containerStatusesOf(pod).filter(({ name, state, restartCount }) => {
    const old = statusNamed(before, name);
    return (
      old &&
      state?.running &&
      restartCount > 0 &&
      (!old.state?.running || old.restartCount < restartCount)
    );
  });
  return [
    ...when(node !== '' && !before?.spec?.nodeName, 'Placed', `was scheduled to node ${node}`),
    ...crashes,
    ...restarted.map(({ name }) => ({
      reason: 'Restarted',
      text: `has restarted container ${name}`,
    })),
    ...when(is && !was, 'Ready', `is ready${podIP ? `, at ${podIP}` : ''}`),
    ...when(
      was && !is && !isTerminal(pod) && crashes.length === 0,
      'NotReady',
      'is no longer ready',
      true,
    ),
    ...when(isNew && phase === 'Succeeded', 'Succeeded', 'has completed'),
    ...when(
      isNew && phase === 'Failed',
      'Failed',
      `has failed${message ? `: ${message}` : ''}`,
      true,
    ),
  ];
}

const statusNamed = (pod: types.Pod | undefined, name: string) =>
  pod && containerStatusesOf(pod).find((status) => status.name === name);

const lastEndOf = (status: types.ContainerStatus | undefined) =>
  status?.state?.terminated ?? status?.lastState?.terminated;

/** The containers that have exited unexpectedly since `before`, whose logs are worth reading. */
export function newCrashes(before: types.Pod | undefined, pod: types.Pod): types.ContainerStatus[] {
  if (isTerminating(pod)) return [];
  const isToStay = (status: types.ContainerStatus) =>
    (pod.spec?.restartPolicy ?? 'Always') === 'Always' &&
    pod.status?.containerStatuses?.includes(status);
  return containerStatusesOf(pod).filter((status) => {
    const end = lastEndOf(status);
    const known = lastEndOf(statusNamed(before, status.name));
    if (!end || (end.exitCode === 0 && !isToStay(status))) return false;
    if (endedWithSandbox(pod, end)) return false;
    return !known || end.containerID !== known.containerID || end.finishedAt !== known.finishedAt;
  });
}

/**
 * When a node or the embedded cluster stops, it ends the containers together with their sandbox.
 */
function endedWithSandbox(pod: types.Pod, end: types.ContainerStateTerminated): boolean {
  const changed = findCondition(pod.status?.conditions, 'PodReadyToStartContainers');
  const [changedMs, startMs, endMs] = [
    changed?.lastTransitionTime,
    end.startedAt,
    end.finishedAt,
  ].map(parseTime);
  if (changedMs === undefined || startMs === undefined || endMs === undefined) return false;
  return !isTerminal(pod) && startMs < changedMs && endMs <= changedMs;
}

function tellClaim(
  before: types.PersistentVolumeClaim | undefined,
  claim: types.PersistentVolumeClaim,
): Change[] {
  const [had, has] = [before, claim].map((pvc) => pvc?.status?.capacity?.['storage']);
  const isBound = claim.status?.phase === 'Bound' && before?.status?.phase !== 'Bound';
  return [
    ...when(isBound, 'Bound', `is bound to a volume${has ? ` of ${has}` : ''}`),
    ...when(
      !isBound && had !== undefined && has !== undefined && had !== has,
      'Grown',
      `was expanded to ${has}`,
    ),
  ];
}

/** What sets, Deployments and DaemonSets have in common. */
interface Workload extends KubernetesObject {
  readonly spec?: { readonly replicas?: number; readonly template?: types.PodTemplateSpec };
  readonly status?: Partial<types.StatefulSetStatus & types.DaemonSetStatus>;
}

function isOtherTemplate(before: Workload, workload: Workload): boolean {
  if (workload.kind !== 'OrdinalSet')
    return !semanticEqual(before.spec?.template, workload.spec?.template);
  // The API server fills in no defaults for this kind, so equal templates can look different.
  const [had, has] = [before, workload].map((set) => (set as AnySet).status?.updateRevision);
  return had !== undefined && had !== has;
}

function tellWorkload(before: Workload | undefined, workload: Workload): Change[] {
  const had = before?.spec?.replicas;
  const has = workload.spec?.replicas;
  const isChanged = before !== undefined && isOtherTemplate(before, workload);
  const count = doneWith(workload);
  const isDone =
    !isStoppedObject(workload) &&
    count !== undefined &&
    count > 0 &&
    count !== (before && doneWith(before));
  return [
    ...when(before !== undefined && had !== has, 'Scaled', `was scaled from ${had} to ${has}`),
    ...when(isChanged, 'NewTemplate', 'has a new template'),
    ...when(isDone, 'Settled', `has ${countWithNoun(count ?? 0, 'pod')} ready and up to date`),
  ];
}

/** The workload's pod count if its rollout is complete, otherwise undefined. */
function doneWith({ metadata, spec, status = {} }: Workload): number | undefined {
  const wanted = status.desiredNumberScheduled ?? spec?.replicas ?? 1;
  const counts = [
    status.currentNumberScheduled ?? status.replicas,
    status.numberReady ?? status.readyReplicas,
    status.updatedNumberScheduled ?? status.updatedReplicas,
  ];
  const isSeen = (status.observedGeneration ?? 0) >= (metadata.generation ?? 0);
  return isSeen && counts.every((count = 0) => count === wanted) ? wanted : undefined;
}

function tellJob(before: types.Job | undefined, job: types.Job): Change[] {
  const end = before && finalJobCondition(before) ? undefined : finalJobCondition(job);
  return [
    ...when(end?.type === 'Complete', 'Complete', 'is complete'),
    ...when(end?.type === 'Failed', 'Failed', `has failed: ${end?.message}`, true),
  ];
}

function tellNode(before: types.Node | undefined, node: types.Node): Change[] {
  const [was, is] = [before, node].map((one) => findCondition(one?.status?.conditions, 'Ready'));
  const state = was?.status === is?.status ? undefined : is?.status;
  const [wasClosed, isClosed] = [before, node].map((one) => one?.spec?.unschedulable === true);
  return [
    ...when(state === 'True', 'Ready', 'is ready'),
    ...when(state === 'False', 'NotReady', `is not ready: ${is?.message}`, true),
    ...when(state === 'Unknown', 'NodeLost', 'is unreachable', true),
    ...when(!wasClosed && isClosed === true, 'Cordoned', 'is cordoned, so it accepts no new pods'),
    ...when(wasClosed === true && !isClosed, 'Uncordoned', 'is schedulable again'),
  ];
}

type Describer = (
  before: KubernetesObject | undefined,
  after: KubernetesObject,
  facts: ClusterFacts,
) => Change[];

const DESCRIBERS = new Map<string, Describer>([
  ['Pod', tellPod as Describer],
  ['PersistentVolumeClaim', tellClaim as Describer],
  ['Job', tellJob as Describer],
  ['Node', tellNode as Describer],
  ...['StatefulSet', 'OrdinalSet', 'Deployment', 'DaemonSet'].map(
    (kind) => [kind, tellWorkload] as const,
  ),
  // For these, only creation and deletion are reported. Their explanations cover their problems.
  ...['Service', 'Ingress', 'CronJob', 'HorizontalPodAutoscaler', 'NetworkPolicy'].map(
    (kind) => [kind, () => []] as const,
  ),
]);
