// Applies the move's timeout to each request. Otherwise a connection that stops responding would
// block the command until the client and its retries give up.
import { humanDuration } from '../../core/api/meta/duration.ts';
import type { Clock } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { Client } from '../../core/client/client.ts';
import { createClient } from '../../core/client/create-client.ts';
import type { TransportRequest } from '../../core/client/transport.ts';

/**
 * The shorter time limit of requests after a time-out, so that the cleanup does not wait the full
 * time for each request.
 */
const AFTER_SILENCE_MS = 2000;

export interface RequestTimeoutOptions {
  /** The cluster's name, for the error message. */
  readonly name: string;
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** Receives OrdinalError `ORD_TIMEOUT`, also for requests that are made in the background. */
  readonly onSilence: (error: OrdinalError) => void;
}

export function withRequestTimeout({ transport }: Client, patience: RequestTimeoutOptions): Client {
  const { name, clock, timeoutMs, onSilence } = patience;
  let isSilent = false;
  const request = async (asked: TransportRequest) => {
    const deadline = new AbortController();
    const timer = clock.schedule(
      Math.min(timeoutMs, isSilent ? AFTER_SILENCE_MS : Infinity),
      () => {
        const message = `timed out after ${humanDuration(timeoutMs)} waiting for an answer from ${name}`;
        const action = 'check the connection; the same command resumes the move';
        const error = new OrdinalError('ORD_TIMEOUT', message, { action });
        isSilent = true;
        deadline.abort(error);
        onSilence(error);
      },
    );
    const signal = AbortSignal.any([deadline.signal, ...(asked.signal ? [asked.signal] : [])]);
    try {
      const answer = await transport.request({ ...asked, signal });
      isSilent = false;
      return answer;
    } catch (error) {
      deadline.signal.throwIfAborted();
      throw error;
    } finally {
      timer.cancel();
    }
  };
  return createClient({
    request,
    watch: (asked, handler) => transport.watch(asked, handler),
    close: () => transport.close(),
  });
}
