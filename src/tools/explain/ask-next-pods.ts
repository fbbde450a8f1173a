// Asks the API server whether it would admit the next pods of workloads that run now.
import { claimNames } from '../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { reportedStall } from '../../core/api/ordinal/accepted-spec.ts';
import { isSet, type AnySet } from '../../core/api/ordinal/any-set.ts';
import { memberTemplate } from '../../core/api/ordinal/overrides.ts';
import { ordinalOf } from '../../core/api/ordinal/pod-identity.ts';
import { mapInLanes } from '../../core/base/all-or-first-error.ts';
import type { Client } from '../../core/client/client.ts';
import { isUp } from '../../core/workload/plan/working-pods.ts';
import { refusalOfNextPod } from '../stops/ask-admission.ts';
import { nextPodOfMember, podFrom } from '../stops/plan/next-admission.ts';
import type { ClusterFacts } from './plan/facts.ts';
import { podsOf } from './plan/pods/owned-pods.ts';

/** Each takes a dry run through all webhooks, so a large overview asks about no more. */
const WORKLOADS_MAX = 100;
const ASKED_AT_ONCE = 8;

/**
 * For `why`: the server's objections by the UID of the workload. One that lacks a pod has the
 * refusal in its events, and a Deployment without a PVC keeps its pods until new ones run.
 */
export async function readRefusedPods(
  client: Client,
  workloads: readonly AnySet[],
  facts: ClusterFacts,
): Promise<Map<string, string>> {
  const asked = workloads.flatMap((workload) => {
    const pods = podsOf(workload, facts).filter(
      (pod) => namespaceOf(pod) === namespaceOf(workload),
    );
    const pod = pods.findLast(isUp);
    const isWhole = pods.length >= (workload.spec?.replicas ?? 1) && !reportedStall(workload);
    const matters = pod && isWhole && (isSet(workload) || claimNames(pod).length > 0);
    return matters ? { workload, pod, pods } : [];
  });
  const refusals = new Map<string, string>();
  await mapInLanes(asked.slice(0, WORKLOADS_MAX), ASKED_AT_ONCE, async (one) => {
    const { workload, pod, pods } = one;
    const planned = isSet(workload) ? nextPodOfMember(workload, pod, { ...facts, pods }) : null;
    const next = planned === null ? successorOf(pod, workload) : planned;
    const refusal = next && (await refusalOfNextPod(client, next, pod).catch(() => undefined));
    if (refusal !== undefined) refusals.set(uidOf(workload), refusal);
  });
  return refusals;
}

/** The pod that replaces this one once it has the workload's template. */
export function successorOf(pod: Pod, workload: AnySet): Pod {
  const template = workload.spec?.template ?? {};
  return podFrom(
    isSet(workload) ? memberTemplate(workload, ordinalOf(pod), template) : template,
    pod,
  );
}

/** Each of these may change the answer, and an apply creates them before the pod. */
const OF_ADMISSION =
  /^(Namespace|LimitRange|ResourceQuota|\w+WebhookConfiguration|\w+AdmissionPolicy(Binding)?)$/;

/** For `plan`: the server's objection to the pod that a change puts in the place of this one. */
export async function refusalAfterChange(
  client: Client,
  { pod, wanted }: { pod: Pod; wanted: KubernetesObject },
  manifests: readonly KubernetesObject[],
): Promise<string | undefined> {
  const refusal = await refusalOfNextPod(client, successorOf(pod, wanted), pod);
  const mayRemove = (manifest: KubernetesObject) => {
    const { kind } = manifest;
    if (/^(ServiceAccount|PriorityClass|RuntimeClass)$/.test(kind))
      return (
        refusal?.toLowerCase().includes(kind.toLowerCase()) && refusal.includes(nameOf(manifest))
      );
    return OF_ADMISSION.test(kind) && (kind !== 'Namespace' || refusal?.includes('PodSecurity'));
  };
  return manifests.some(mayRemove) ? undefined : refusal;
}
