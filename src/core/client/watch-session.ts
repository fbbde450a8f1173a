// Runs one watch as a promise, with an idle timeout.
import { monotonicMs, type Clock, type Timer } from '../base/clock.ts';
import type { WatchEvent, WatchHandler, WatchStream } from './transport.ts';

export interface WatchSessionOptions {
  open(handler: WatchHandler, signal: AbortSignal): Promise<WatchStream>;
  /** Handles one event; throwing ends the session with that error. */
  event(event: WatchEvent): void;
  /**
   * The longest allowed silence in milliseconds, read again for each wait. A delay that the server
   * asks for does not count.
   */
  silenceMs(): number;
  clock: Clock;
  /** Ends the session without an error. */
  signal: AbortSignal;
}

/** The server closed the watch normally, the idle timeout passed, or `signal` was aborted. */
export type WatchEnd = 'ended' | 'silent' | 'stopped';

/**
 * Runs one watch and resolves with the reason why it ended, or rejects with its error. Its timer
 * and stream are closed when the promise settles.
 */
export function runWatch(options: WatchSessionOptions): Promise<WatchEnd> {
  const { clock, signal } = options;
  return new Promise((resolve, reject) => {
    const connection = new AbortController();
    let over = false;
    let stream: WatchStream | undefined;
    let lastMs = monotonicMs(clock);
    const finish = (settle: () => void) => {
      if (over) return;
      over = true;
      timer.cancel();
      signal.removeEventListener('abort', onAbort);
      stream?.stop();
      connection.abort();
      settle();
    };
    const onAbort = () => finish(() => resolve('stopped'));
    const fail = (error: unknown) => finish(() => reject(error));
    // One timer checks the time of the last event, instead of being reset for each event.
    const checkSilence = () => {
      const remainingMs = lastMs + options.silenceMs() - monotonicMs(clock);
      if (remainingMs > 0) timer = clock.schedule(remainingMs, checkSilence);
      else finish(() => resolve('silent'));
    };
    let timer: Timer = clock.schedule(options.silenceMs(), checkSilence);
    const handler: WatchHandler = {
      wait: (delayMs) => (lastMs = Math.max(lastMs, monotonicMs(clock) + delayMs)),
      event: (event) => {
        if (over) return;
        lastMs = monotonicMs(clock);
        try {
          options.event(event);
        } catch (error) {
          fail(error);
        }
      },
      end: (error) => (error === undefined ? finish(() => resolve('ended')) : fail(error)),
    };
    signal.addEventListener('abort', onAbort, { once: true });
    if (signal.aborted) return onAbort();
    options.open(handler, connection.signal).then((opened) => {
      if (over) opened.stop();
      stream = opened;
    }, fail);
  });
}
