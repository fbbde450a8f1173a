// Recognizes a member whose old template can no longer start, for example because its Secret was
// pruned or its image removed. That it has worked earlier then says nothing (OS-302).
import type { Pod, PodSpec } from '../../../../core/api/generated/types.ts';
import { findCondition, isConditionTrue } from '../../../../core/api/meta/conditions.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { SYNC_FAILED } from '../../../../core/api/ordinal/condition-names.ts';
import { memberTemplate } from '../../../../core/api/ordinal/overrides.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import {
  brokenFromMs,
  hasStarted,
  isRefusedByKubelet,
} from '../../../../core/workload/plan/pod-health.ts';
import { isPending } from '../../../../core/workload/plan/pod-state.ts';
import type { Member } from '../member.ts';
import type { Snapshot } from '../snapshot.ts';

export function cannotStart({ set, nowMs }: Snapshot, { pod, podName }: Member): boolean {
  if (!pod) {
    // Admission refuses the pod, as when its ServiceAccount is gone.
    const { message = '' } = findCondition(set.status?.conditions, SYNC_FAILED) ?? {};
    return message.includes(`"${podName}" is forbidden`) && !message.includes('exceeded quota');
  }
  if (brokenFromMs(pod, nowMs) > nowMs) return false;
  return isRefusedByKubelet(pod) || waitsForDroppedVolume(set, pod);
}

/**
 * A pod's status does not say which volume it waits for. So this suspects a Secret or a ConfigMap
 * that the new template no longer mounts.
 */
export function waitsForDroppedVolume(set: AnySet, pod: Pod): boolean {
  if (!isPending(pod) || !pod.spec?.nodeName || hasStarted(pod)) return false;
  // The kubelet creates the sandbox after it has mounted all volumes.
  if (isConditionTrue(pod.status?.conditions, 'PodReadyToStartContainers')) return false;
  const kept = mountedObjects(memberTemplate(set, ordinalOf(pod), set.spec?.template ?? {}).spec);
  return mountedObjects(pod.spec).some((name) => name !== ROOT_CA && !kept.includes(name));
}

/** Admission adds this ConfigMap to every pod. */
const ROOT_CA = 'ConfigMap/kube-root-ca.crt';

function mountedObjects(spec: PodSpec | undefined): string[] {
  return (spec?.volumes ?? []).flatMap(({ secret, configMap, projected }) => {
    const sources = [
      { secret: secret && { name: secret.secretName }, configMap },
      ...(projected?.sources ?? []),
    ];
    return sources.flatMap((source) => [
      ...(source.secret ? [`Secret/${source.secret.name}`] : []),
      ...(source.configMap ? [`ConfigMap/${source.configMap.name}`] : []),
    ]);
  });
}
