// Explains an object of any supported kind, or all problems in a namespace.
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { Job, Pod } from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  isControlledBy,
  nameOf,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { ordinalSets, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { NEVER_READY_GATE } from '../../../core/api/ordinal/restore-marks.ts';
import * as others from '../../../core/api/other-resources.ts';
import * as resources from '../../../core/api/resources.ts';
import { explainClaimObject, explainLonePod, explainMemberOf, setOfPod } from './explain-object.ts';
import type { ClusterFacts } from './facts.ts';
import { withHelmRemedies } from './helm-remedies.ts';
import { explainAutoscaler } from './kinds/explain-autoscaler.ts';
import { explainCronJob } from './kinds/explain-cronjob.ts';
import { explainDaemonSet } from './kinds/explain-daemonset.ts';
import { explainCrd } from './kinds/explain-definition.ts';
import { explainDeployment } from './kinds/explain-deployment.ts';
import { explainIngress } from './kinds/explain-ingress.ts';
import { explainJob } from './kinds/explain-job.ts';
import { explainNodeObject } from './kinds/explain-node-object.ts';
import { explainService } from './kinds/explain-service.ts';
import { explainOtherPods } from './pods/explain-others.ts';
import { withNextStart } from './pods/next-start.ts';
import { withNotesOnMachine } from './pods/plain-processes.ts';
import { isConcern, SEVERITIES, type DerivedExplanation } from './reason.ts';
import { explainSet } from './sets/explain-set.ts';

/**
 * Causes come before their effects. Objects with equally bad problems are reported in this order.
 */
export const EXPLAINED_KINDS = {
  Node: resources.nodes,
  CustomResourceDefinition: others.customResourceDefinitions,
  StatefulSet: resources.statefulSets,
  OrdinalSet: ordinalSets,
  Deployment: resources.deployments,
  DaemonSet: others.daemonSets,
  CronJob: others.cronJobs,
  Job: others.jobs,
  Pod: resources.pods,
  PersistentVolumeClaim: resources.persistentVolumeClaims,
  Service: resources.services,
  Ingress: others.ingresses,
  HorizontalPodAutoscaler: others.horizontalPodAutoscalers,
} as const;

export type ExplainedKind = keyof typeof EXPLAINED_KINDS;

interface KindRow {
  objects(facts: ClusterFacts): readonly KubernetesObject[] | undefined;
  explain(object: KubernetesObject, facts: ClusterFacts): DerivedExplanation;
}

const row = <T extends KubernetesObject>(
  objects: (facts: ClusterFacts) => readonly T[] | undefined,
  explain: (object: T, facts: ClusterFacts) => DerivedExplanation,
): KindRow => ({
  objects,
  explain: (object: T, facts) =>
    withHelmRemedies(object, withNotesOnMachine(object, explain(object, facts), facts)),
});

const setRow = (kind: AnySet['kind']) =>
  row(({ sets }) => sets?.filter((set) => set.kind === kind), explainSet);

const ROWS: Readonly<Record<ExplainedKind, KindRow>> = {
  Node: row(({ nodes }) => nodes, explainNodeObject),
  CustomResourceDefinition: row(({ definitions }) => definitions, explainCrd),
  StatefulSet: setRow('StatefulSet'),
  OrdinalSet: setRow('OrdinalSet'),
  Deployment: row(({ deployments }) => deployments, withNextStart(explainDeployment)),
  DaemonSet: row(({ daemonSets }) => daemonSets, withNextStart(explainDaemonSet)),
  CronJob: row(({ cronJobs }) => cronJobs, explainCronJob),
  Job: row(({ jobs }) => jobs, explainJob),
  Pod: row(({ pods }) => pods, explainAnyPod),
  PersistentVolumeClaim: row(({ claims }) => claims, explainClaimObject),
  Service: row(({ services }) => services, explainService),
  Ingress: row(({ ingresses }) => ingresses, explainIngress),
  HorizontalPodAutoscaler: row(({ autoscalers }) => autoscalers, explainAutoscaler),
};

function explainAnyPod(pod: Pod, facts: ClusterFacts): DerivedExplanation {
  const set = setOfPod(nameOf(pod), { sets: facts.sets ?? [], pod });
  return set ? explainMemberOf(set, nameOf(pod), facts) : withNextStart(explainLonePod)(pod, facts);
}

export function objectsOfKind(
  kind: ExplainedKind,
  facts: ClusterFacts,
): readonly KubernetesObject[] {
  return ROWS[kind].objects(facts) ?? [];
}

/** `facts` must cover the object's namespace. Returns undefined for an unsupported kind. */
export function explainObject(
  object: KubernetesObject,
  facts: ClusterFacts,
): DerivedExplanation | undefined {
  if (!Object.hasOwn(ROWS, object.kind)) return undefined;
  return ROWS[object.kind as ExplainedKind].explain(object, facts);
}

/** Explains all sets and all other unhealthy objects of a namespace, reporting each cause once. */
export function explainNamespace(facts: ClusterFacts): DerivedExplanation[] {
  const all = (kind: ExplainedKind, isOwn = (_object: KubernetesObject) => true) =>
    objectsOfKind(kind, facts)
      .filter(isOwn)
      .map((object) => ROWS[kind].explain(object, facts));
  const cronJobs = new Set(facts.cronJobs?.map(uidOf));
  const used = new Set(facts.pods.flatMap((pod) => claimNames(pod)));
  // Reasons about pods are dropped from Services and Ingresses, because they are reported with the
  // workloads.
  const ways = [...all('Service'), ...all('Ingress')].map((explanation) => ({
    ...explanation,
    waits: explanation.waits.filter(({ about }) => !about?.startsWith('Pod/')),
  }));
  const rest = [
    ...all('Deployment'),
    ...all('DaemonSet'),
    ...all('CronJob'),
    ...all(
      'Job',
      (job) => !cronJobs.has(controllerOf(job)?.uid ?? '') && !isSoundHelper(job, facts),
    ),
    ...explainOtherPods(facts),
    ...all('PersistentVolumeClaim', (claim) => !used.has(nameOf(claim))),
    ...ways,
    ...all('HorizontalPodAutoscaler'),
  ];
  const needsAttention = (explanation: DerivedExplanation) =>
    hasProblem(explanation) || explanation.notes?.some(isConcern);
  return [...all('StatefulSet'), ...all('OrdinalSet'), ...rest.filter(needsAttention)];
}

/**
 * Whether the Job is a healthy helper of a backup or restore. Such a Job's pods are never ready by
 * design, and a Job that only serves as a lock has no pods.
 */
function isSoundHelper(job: Job, { pods }: ClusterFacts): boolean {
  const { parallelism, template } = job.spec ?? {};
  const gates = template?.spec?.readinessGates ?? [];
  if (!gates.some(({ conditionType }) => conditionType === NEVER_READY_GATE.conditionType))
    return false;
  const runs = (pod: Pod) => isControlledBy(pod, job) && pod.status?.phase === 'Running';
  return parallelism === 0 || pods.some(runs);
}

export const hasProblem = ({ severity }: DerivedExplanation): boolean => severity !== 'well';

const KIND_ORDER = Object.keys(EXPLAINED_KINDS);

/** Sorts by severity, then by kind, and otherwise keeps the given order. */
export function worstFirst<T extends Pick<DerivedExplanation, 'object' | 'severity'>>(
  all: readonly T[],
): T[] {
  const rank = ({ severity, object }: T) =>
    SEVERITIES.indexOf(severity) * KIND_ORDER.length +
    KIND_ORDER.indexOf(object.split('/')[0] ?? '');
  return all.toSorted((left, right) => rank(left) - rank(right));
}
