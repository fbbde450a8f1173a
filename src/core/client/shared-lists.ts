// Lets a phase that only reads list each collection once, however many sets it examines.
import { isNotFoundOrForbidden } from '../api/meta/status-error.ts';
import type { Client } from './client.ts';
import type { OpenCluster } from './open-cluster.ts';

/**
 * Each read is requested once, unless the server gives no answer. Never keep the result across a
 * write, or use it for the last check before one.
 */
export function withSharedLists(client: Client): Client {
  const replies = new Map<string, Promise<unknown>>();
  const shared = <T>(key: string, read: () => Promise<T>): Promise<T> => {
    const reply = (replies.get(key) as Promise<T> | undefined) ?? read();
    replies.set(key, reply);
    reply.catch((error: unknown) => isNotFoundOrForbidden(error) || replies.delete(key));
    return reply;
  };
  const { transport } = client;
  return {
    transport: {
      request(asked) {
        const { method, path, query, accept, trimItem } = asked;
        const send = () => transport.request(asked);
        if (method === 'GET') return (query ?? accept ?? trimItem) ? send() : shared(path, send);
        // After a dry run has met a conflict, its caller needs the newer object.
        return send().catch((error: unknown) => {
          replies.delete(path);
          throw error;
        });
      },
      watch: (asked, handler) => transport.watch(asked, handler),
      close: () => transport.close(),
    },
    resource(definition) {
      const api = client.resource(definition);
      const { group, version, resource } = definition;
      const list: typeof api.list = (selection, options) => {
        const read = () => api.list(selection, options);
        // Another caller may need what this one trims away.
        if (options?.trimItem) return read();
        return shared(JSON.stringify([group, version, resource, selection]), read);
      };
      const get: typeof api.get = (name, options) =>
        shared(JSON.stringify(['get', group, version, resource, name]), () =>
          api.get(name, options),
        );
      return { ...api, list, get };
    },
  };
}

/** For a forecast and the rules of `lint` after it, which then judge the same objects. */
export const inSharedPhase = (cluster: OpenCluster): OpenCluster => ({
  ...cluster,
  client: withSharedLists(cluster.client),
});
