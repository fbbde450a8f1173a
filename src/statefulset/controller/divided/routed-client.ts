// A client for the pods and PVCs of a multi-cluster set. It takes the ordinal from the object's
// name, and sends the request to the cluster that this ordinal is assigned to.
import type { DeleteOptions, Pod } from '../../../core/api/generated/types.ts';
import { type KubernetesObject, nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { parsePodName } from '../../../core/api/ordinal/pod-identity.ts';
import type { Client } from '../../../core/client/client.ts';
import { createClient } from '../../../core/client/create-client.ts';
import { withOwner } from '../plan/divided/plan-members.ts';

export interface Route {
  readonly client: Client;
  /** The pods that this sync observed in the cluster. */
  readonly pods: readonly Pod[];
  /** The UIDs of the set in its home cluster and of its copy in this cluster. */
  readonly owner: { readonly home: string; readonly there: string };
}

const NAME_IN_PATH = /\/namespaces\/[^/]+\/[^/]+\/([^/]+)/;

/** `routeOf` throws for an ordinal that can't be reached. */
export function routedClient(routeOf: (ordinal: number) => Route): Client {
  return createClient({
    async request(request) {
      const body = request.body as Partial<KubernetesObject> | undefined;
      const name = NAME_IN_PATH.exec(request.path)?.[1] ?? nameOf(body ?? {});
      const { client, owner, pods } = routeOf(parsePodName(name).ordinal);
      if (request.method === 'DELETE') {
        return await client.transport.request({ ...request, body: asSeen(body ?? {}, pods) });
      }
      const sent = body?.metadata && withOwner(body as KubernetesObject, owner.home, owner.there);
      return await client.transport.request(sent ? { ...request, body: sent } : request);
    },
    watch: () => Promise.reject(new Error('members in several clusters are not watched')),
    close: () => Promise.resolve(),
  });
}

/**
 * Adds the observed resourceVersion as a precondition of a delete. A pod that looked broken may be
 * ready by now, and a PDB may already count it as healthy.
 */
function asSeen(options: DeleteOptions, pods: readonly Pod[]): DeleteOptions {
  const seen = pods.find((pod) => uidOf(pod) === options.preconditions?.uid);
  if (!seen) return options;
  const { uid, resourceVersion } = seen.metadata;
  return { ...options, preconditions: { uid, resourceVersion } };
}
