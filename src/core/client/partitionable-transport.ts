// A transport that simulates a network partition. While it is cut, requests hang and watches are
// silent, as with dropped packets. They resume when it is plugged in again.
import type { Clock } from '../base/clock.ts';
import type { Transport, TransportRequest, WatchHandler, WatchStream } from './transport.ts';

export interface PartitionableTransport {
  readonly transport: Transport;
  readonly isCut: boolean;
  cut(): void;
  plugIn(): void;
  /** Fails all pending and future waits, because the client is shutting down. */
  end(): void;
}

/** A kubelet's request timeout. */
const TIMEOUT_MS = 10_000;
/**
 * The delay that is reported to a watch while the cable is cut, so that the wait to open the watch
 * does not trigger its idle timeout.
 */
const FOREVER_MS = 1e12;

export function createPartitionableTransport(
  inner: Transport,
  clock: Clock,
): PartitionableTransport {
  return new CuttableCable(inner, clock);
}

class CuttableCable implements PartitionableTransport {
  readonly transport: Transport;
  readonly #inner: Transport;
  readonly #clock: Clock;
  #isCut = false;
  #isEnded = false;
  readonly #waiting = new Set<(error?: Error) => void>();
  /** Called when the cable is plugged in again: ends watches that have missed something. */
  readonly #watches = new Set<() => void>();

  constructor(inner: Transport, clock: Clock) {
    this.#inner = inner;
    this.#clock = clock;
    this.transport = {
      request: async (request) => {
        if (this.#isCut) await this.#wait(request.signal, TIMEOUT_MS);
        return await inner.request(request);
      },
      watch: async (request, handler) => {
        if (this.#isCut) {
          handler.wait?.(FOREVER_MS);
          await this.#wait(request.signal);
        }
        return await this.#watch(request, handler);
      },
      close: () => inner.close(),
    };
  }

  get isCut(): boolean {
    return this.#isCut;
  }

  cut(): void {
    this.#isCut = true;
  }

  plugIn(): void {
    this.#isCut = false;
    for (const look of this.#watches) look();
    for (const settle of this.#waiting) settle();
  }

  end(): void {
    this.#isEnded = true;
    for (const settle of this.#waiting) settle(noAnswer());
  }

  /** Resolves when the cable is plugged in. */
  #wait(signal: AbortSignal | undefined, patienceMs?: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const settle = (error?: Error) => {
        this.#waiting.delete(settle);
        timer?.cancel();
        signal?.removeEventListener('abort', onAbort);
        if (error) reject(error);
        else resolve();
      };
      const onAbort = () => settle(signal?.reason as Error);
      const giveUp = () => settle(noAnswer());
      const timer = patienceMs ? this.#clock.schedule(patienceMs, giveUp) : undefined;
      this.#waiting.add(settle);
      signal?.addEventListener('abort', onAbort, { once: true });
      if (signal?.aborted) onAbort();
      else if (this.#isEnded) giveUp();
    });
  }

  async #watch(request: TransportRequest, handler: WatchHandler): Promise<WatchStream> {
    let hasMissed = false;
    let isOver = false;
    let stream: WatchStream | undefined;
    const stop = () => {
      isOver = true;
      this.#watches.delete(look);
      stream?.stop();
    };
    const look = () => {
      if (!hasMissed || isOver || request.signal?.aborted) return;
      stop();
      handler.end(Object.assign(new Error('the connection was lost'), { code: 'ECONNRESET' }));
    };
    this.#watches.add(look);
    const heard = (tell: () => void) => {
      hasMissed ||= this.#isCut;
      if (!hasMissed) tell();
    };
    const end = (error?: Error) => {
      stop();
      handler.end(error);
    };
    try {
      stream = await this.#inner.watch(request, {
        wait: (delayMs) => handler.wait?.(delayMs),
        event: (event) => heard(() => handler.event(event)),
        end: (error) => heard(() => end(error)),
      });
    } catch (error) {
      stop();
      throw error;
    }
    if (isOver) stream.stop();
    return { stop };
  }
}

function noAnswer(): Error {
  return Object.assign(new Error('the API server does not respond'), { code: 'ETIMEDOUT' });
}
