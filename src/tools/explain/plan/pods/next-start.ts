// Warns of pods that run now, but lack a Secret, a ConfigMap or a key for their next start.
import type { Pod } from '../../../../core/api/generated/types.ts';
import {
  isTerminating,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { reportedStall } from '../../../../core/api/ordinal/accepted-spec.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { objectArguments, type Command } from '../command.ts';
import { neededObjectKey, type ClusterFacts, type NeededObject } from '../facts.ts';
import { makeReason, type DerivedExplanation, type Reason } from '../reason.ts';
import { explainRefusal } from '../sets/explain-creation.ts';
import { lacksAmong, lackText, neededBy, type Lack } from './lacking-config.ts';
import { podsOf } from './owned-pods.ts';

/** Kubernetes itself recreates this ConfigMap, which nearly all pods mount. */
const ROOT_CA = 'kube-root-ca.crt';

const runs = (pod: Pod) => pod.status?.phase === 'Running' && !isTerminating(pod);

/** A pod that waits for such an object reports that itself. */
const isUnstarted = ({ status }: Pod) =>
  [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].some(
    ({ state, lastState }) => state?.waiting && !lastState?.terminated,
  );

/** What the running pods of a workload need when they restart or are replaced. */
export function neededAtNextStart(object: KubernetesObject, facts: ClusterFacts): NeededObject[] {
  const own = object.kind === 'Pod' ? [object as Pod] : podsOf(object, facts);
  const namespace = namespaceOf(object);
  const pods = own.filter((pod) => namespaceOf(pod) === namespace);
  if (!pods.some(runs)) return [];
  const workload: AnySet = object;
  const template = reportedStall(workload) ? undefined : workload.spec?.template;
  // A rollout replaces the outdated pods, and its apply may have pruned what only those need.
  const staying = pods.filter((pod) => runs(pod) && (!template || stays(pod, workload)));
  const reported = new Set(
    pods
      .filter(isUnstarted)
      .flatMap(({ spec }) => neededBy(spec, namespace))
      .map(neededObjectKey),
  );
  return [...(template ? [template] : []), ...staying]
    .flatMap(({ spec }) => neededBy(spec, namespace))
    .filter((needed) => needed.name !== ROOT_CA && !reported.has(neededObjectKey(needed)));
}

function stays(pod: Pod, { spec, status }: AnySet): boolean {
  const { type, rollingUpdate } = spec?.updateStrategy ?? {};
  if (type === 'OnDelete' || rollingUpdate?.partition || Object(spec).paused) return true;
  const revision = pod.metadata.labels?.['controller-revision-hash'];
  return revision !== undefined && revision === status?.updateRevision;
}

export function explainNextStart(object: KubernetesObject, facts: ClusterFacts): Reason[] {
  const lacks = facts.exists ? lacksAmong(neededAtNextStart(object, facts), facts) : [];
  const refusal = facts.refusedPods?.get(uidOf(object));
  return [...lacks.map(reasonFor), ...(refusal ? [explainRefusedPod(object, refusal)] : [])];
}

/** The remedies are those of a pod that has been refused, but there is no event to look at yet. */
function explainRefusedPod(workload: KubernetesObject, refusal: string): Reason {
  const { reason, opens } = explainRefusal(workload, refusal, undefined);
  const hasCommands = reason !== 'CreationRefused';
  return makeReason('NextStartFails', {
    message: `a pod that stops cannot start again, because the API server would not admit its next pod: ${refusal}`,
    opens: `restart no pod until you have corrected that in the namespace or in the template${hasCommands ? ':' : ''}`,
    commands: hasCommands ? opens.flatMap(({ commands }) => commands) : [],
  });
}

/** Whether a running pod has started with the missing values, and may have their last copy. */
export const isHeldByRunningPod = (lack: Lack, { pods }: ClusterFacts) =>
  pods.some(
    (pod) =>
      runs(pod) &&
      !isUnstarted(pod) &&
      neededBy(pod.spec, namespaceOf(pod)).some(
        (needed) =>
          neededObjectKey(needed) === neededObjectKey(lack) &&
          (lack.key === undefined || needed.keys?.includes(lack.key)),
      ),
  );

/** A backup restores only whole objects. */
export function restoreCommands({ kind, name, namespace, key }: Lack): Command[] {
  const target = objectArguments({ apiVersion: 'v1', kind, metadata: { name, namespace } });
  return key === undefined ? [{ program: 'ordinal', args: ['restore', 'SOURCE', ...target] }] : [];
}

function reasonFor(lack: Lack): Reason {
  const { kind, key } = lack;
  const same = kind === 'Secret' ? ', with the values that the running pods still use' : '';
  return makeReason('NextStartFails', {
    message: `${lackText(lack)}, so a pod that stops cannot start again`,
    opens: `restart no pod until you ${key === undefined ? `create it again${same}, or restore it from a backup:` : `add that key${same}`}`,
    commands: restoreCommands(lack),
  });
}

/** Adds these reasons to the explanation of a workload that is no set, or of a pod without one. */
export function withNextStart<T extends KubernetesObject>(
  explain: (object: T, facts: ClusterFacts) => DerivedExplanation,
) {
  return (object: T, facts: ClusterFacts): DerivedExplanation => {
    const explained = explain(object, facts);
    const reasons = explainNextStart(object, facts);
    if (reasons.length === 0) return explained;
    const severity = explained.severity === 'down' ? 'down' : 'degraded';
    return { ...explained, severity, waits: [...reasons, ...explained.waits] };
  };
}
