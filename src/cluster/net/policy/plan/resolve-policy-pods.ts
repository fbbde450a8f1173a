// Which pod is at which address, for policies.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { namespaceOf, uidOf } from '../../../../core/api/meta/object.ts';
import { addressNumber } from './address-ranges.ts';
import type { PolicyPod } from './plan-policies.ts';
import { hasOwnNetwork, type ConnectionEnd } from './policy-meaning.ts';

/**
 * Finds the pod at each address. `given` maps an address to the pod that it was last assigned to,
 * and overrides pod status, which reports an address late and keeps it after reassignment.
 */
export function resolvePolicyPods(
  pods: readonly Pod[],
  given: ReadonlyMap<string, Pod>,
  labelsOf: (namespace: string) => ConnectionEnd['namespaceLabels'],
): PolicyPod[] {
  const holders = new Map<string, Pod>();
  for (const pod of pods.filter(hasOwnNetwork)) {
    const address = pod.status?.podIP ?? '';
    const rival = holders.get(address);
    if (!rival || rank(pod) > rank(rival)) holders.set(address, pod);
  }
  const current = new Map(pods.map((pod) => [uidOf(pod), pod]));
  for (const [address, pod] of given) holders.set(address, current.get(uidOf(pod)) ?? pod);
  return [...holders]
    .filter(([address]) => addressNumber(address) !== undefined)
    .map(([address, pod]) => ({
      address,
      pod,
      namespaceLabels: labelsOf(namespaceOf(pod)),
      // A node has the first address of its /24.
      nodeAddress: address.replace(/\d+$/, '1'),
    }));
}

/** Prefers a pod that has not terminated, then the newer pod. */
function rank({ metadata, status }: Pod): string {
  const hasEnded = status?.phase === 'Succeeded' || status?.phase === 'Failed';
  return `${hasEnded ? 0 : 1} ${metadata.creationTimestamp}`;
}
