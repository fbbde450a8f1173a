// Stops a leader's writes as soon as its lease may be lost, so that none arrives in the next
// leader's term. Pending requests are aborted. Each write also checks the clock, in case the whole
// process was paused.
import type { Clock } from '../base/clock.ts';
import { OrdinalError } from '../base/errors.ts';
import type { Transport, TransportRequest } from './transport.ts';

export interface WriteFence {
  /** The fenced transport. Reads always pass, and writes pass only while the lease is held. */
  readonly transport: Transport;
  /** Applies the same fence to the transport of another cluster. */
  around(other: Transport): Transport;
  /**
   * Allows writes for `limitMs` after the clock time `sinceMs`, which is how long the lease is
   * known to be ours.
   */
  extend(sinceMs: number, limitMs: number): void;
  close(): void;
}

/** Creates a fence that blocks all writes until `extend` is first called. */
export function createWriteFence(transport: Transport, clock: Clock): WriteFence {
  const waiting = new Set<AbortController>();
  let sinceMs = 0;
  let limitMs = 0;

  // If the clock was set back, the fence stays closed until the next renewal.
  const isOpen = () => {
    const ageMs = clock.now() - sinceMs;
    return ageMs >= 0 && ageMs < limitMs;
  };
  const write = async (to: Transport, request: TransportRequest) => {
    if (!isOpen()) throw lost();
    const { signal } = request;
    const controller = new AbortController();
    const abort = () => controller.abort(signal?.reason);
    if (signal?.aborted) abort();
    signal?.addEventListener('abort', abort, { once: true });
    waiting.add(controller);
    try {
      return await to.request({ ...request, signal: controller.signal });
    } finally {
      waiting.delete(controller);
      signal?.removeEventListener('abort', abort);
    }
  };
  const around = (to: Transport): Transport => ({
    request: (request) => (request.method === 'GET' ? to.request(request) : write(to, request)),
    watch: (request, handler) => to.watch(request, handler),
    close: () => to.close(),
  });
  return {
    transport: around(transport),
    around,
    extend(newSinceMs, newLimitMs) {
      sinceMs = newSinceMs;
      limitMs = newLimitMs;
    },
    close() {
      limitMs = 0;
      for (const controller of waiting) controller.abort(lost());
    },
  };
}

function lost(): OrdinalError {
  return new OrdinalError(
    'ORD_LEADERSHIP_LOST',
    'cannot write without holding the leader election Lease',
  );
}
