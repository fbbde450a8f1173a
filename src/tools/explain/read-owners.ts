// Reads the operators' custom resources that control sets.
import { define } from '../../core/api/define-resource.ts';
import {
  controllerOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { ignoring, isHidden } from '../../core/api/meta/status-error.ts';
import type { Client } from '../../core/client/client.ts';
import { KindFinder } from '../../core/client/kind-finder.ts';

/** Reads each owner once, and skips those that the user may not read. */
export async function readOwners(
  client: Client,
  sets: readonly KubernetesObject[],
): Promise<KubernetesObject[]> {
  const kinds = new KindFinder(client);
  const byOwner = new Map(sets.map((set) => [controllerOf(set)?.uid, set]));
  const reads = [...byOwner.values()].map(async (set) => {
    const owner = controllerOf(set);
    const served = owner && (await kinds.find({ ...owner, metadata: {} }));
    if (!owner || !served?.namespaced) return [];
    const api = client.resource(define(owner.apiVersion, [served.name, owner.kind]));
    const object = await api.get({ namespace: namespaceOf(set), name: owner.name });
    return uidOf(object) === owner.uid ? [object] : [];
  });
  const unseen = ignoring(isHidden);
  return (await Promise.all(reads.map((read) => read.catch(unseen)))).flatMap((one) => one ?? []);
}
