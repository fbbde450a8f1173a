// Which pod is at which address, for policies.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { namespaceOf, uidOf } from '../../../../core/api/meta/object.ts';
import { addressNumber } from './address-ranges.ts';
import type { Member } from './plan-policies.ts';
import { hasOwnNetwork, type Party } from './policy-meaning.ts';

/**
 * `given`: by address, the pod that a node has last given it to; a status reports that only later,
 * and keeps reporting it when the address is another pod's.
 */
export function policyMembers(
  pods: readonly Pod[],
  given: ReadonlyMap<string, Pod>,
  labelsOf: (namespace: string) => Party['namespaceLabels'],
): Member[] {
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
      // A node's address is the first of its network, which has 256.
      nodeAddress: address.replace(/\d+$/, '1'),
    }));
}

/** One that has not ended comes first, then the younger. */
function rank({ metadata, status }: Pod): string {
  const hasEnded = status?.phase === 'Succeeded' || status?.phase === 'Failed';
  return `${hasEnded ? 0 : 1} ${metadata.creationTimestamp}`;
}
