// Bounds the requests that controllers have in flight. Without a bound, a few large sets open
// hundreds of connections, and an overloaded API server answers the Lease's renewal too late.
import type { Transport } from './transport.ts';

/** With a round trip of 20 ms, this still allows 1,000 requests a second. */
export const REQUESTS_AT_ONCE = 20;

/** Further requests wait in the order of their calls. Watches do not count. */
export function limitRequests(transport: Transport): Transport {
  const waiting = new Set<() => void>();
  let free = REQUESTS_AT_ONCE;
  const turn = (signal: AbortSignal | undefined) =>
    new Promise<void>((resolve, reject) => {
      signal?.throwIfAborted();
      const onAbort = () => {
        waiting.delete(admit);
        reject(signal?.reason as Error);
      };
      const admit = () => {
        waiting.delete(admit);
        signal?.removeEventListener('abort', onAbort);
        resolve();
      };
      waiting.add(admit);
      signal?.addEventListener('abort', onAbort, { once: true });
    });
  return {
    async request(request) {
      if (free > 0) free--;
      else await turn(request.signal);
      try {
        return await transport.request(request);
      } finally {
        const [next] = waiting;
        if (next) next();
        else free++;
      }
    },
    watch: (request, handler) => transport.watch(request, handler),
    close: () => transport.close(),
  };
}
