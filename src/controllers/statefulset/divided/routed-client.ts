// A client for the pods and claims of one set, wherever they are: each request goes to the cluster
// that has the ordinal in the name of its object.
import { type KubernetesObject, nameOf } from '../../../api/meta/object.ts';
import type { Client } from '../../../client/client.ts';
import { createClient } from '../../../client/create-client.ts';
import { withOwner } from '../plan/divided/plan-members.ts';
import { parsePodName } from '../plan/identity.ts';

export interface Route {
  readonly client: Client;
  /** The uid of the set in its home, and that of the object which stands for it there. */
  readonly owner: { readonly home: string; readonly there: string };
}

const NAME_IN_PATH = /\/namespaces\/[^/]+\/[^/]+\/([^/]+)/;

/** `routeOf` throws for an ordinal that can't be reached. */
export function routedClient(routeOf: (ordinal: number) => Route): Client {
  return createClient({
    async request(request) {
      const body = request.body as Partial<KubernetesObject> | undefined;
      const name = NAME_IN_PATH.exec(request.path)?.[1] ?? nameOf(body ?? {});
      const { client, owner } = routeOf(parsePodName(name).ordinal);
      const sent = body?.metadata && withOwner(body as KubernetesObject, owner.home, owner.there);
      return await client.transport.request(sent ? { ...request, body: sent } : request);
    },
    watch: () => Promise.reject(new Error('members in several clusters are not watched')),
    close: () => Promise.resolve(),
  });
}
