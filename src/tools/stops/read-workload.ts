// Finds the workload whose template a pod has.
import type { Pod } from '../../core/api/generated/types.ts';
import { controllerOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import { daemonSets } from '../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { deployments, replicaSets, statefulSets } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';

export const WORKLOADS: readonly ResourceDefinition[] = [
  statefulSets,
  ordinalSets,
  deployments,
  daemonSets,
  replicaSets,
];

/** The pod's controller, or the Deployment of its ReplicaSet. */
export function workloadNameOf(pod: Pod): { kind: string; name: string } | undefined {
  const owner = controllerOf(pod);
  const suffix = `-${pod.metadata.labels?.['pod-template-hash']}`;
  return owner?.kind === 'ReplicaSet' && owner.name.endsWith(suffix)
    ? { kind: 'Deployment', name: owner.name.slice(0, -suffix.length) }
    : owner;
}

/** Undefined for another kind, and if the user may not read it. */
export async function readWorkload(
  client: Client,
  pod: Pod,
): Promise<KubernetesObject | undefined> {
  const { kind, name = '' } = workloadNameOf(pod) ?? {};
  const resource = WORKLOADS.find((workload) => workload.kind === kind);
  const reading = resource && client.resource(resource).get({ namespace: namespaceOf(pod), name });
  return await reading?.catch(ignoring(isNotFoundOrForbidden));
}
