// Reports the events of a cluster live.
import { StatusError } from '../../core/api/meta/status-error.ts';
import { sleep, monotonicMs, type Clock } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Random } from '../../core/base/random.ts';
import { unlessAborted } from '../../core/client/abort.ts';
import type { Client } from '../../core/client/client.ts';
import { EventReporter } from './event-reporter.ts';
import type { ClusterEvent } from './plan/events/cluster-event.ts';
import { readServerFacts } from './read-facts.ts';

export interface WatchOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Absent for all namespaces. */
  readonly namespace?: string;
  /** Stops the watch. */
  readonly signal: AbortSignal;
  /** Called once the watches are established. `unread` lists the forbidden resources. */
  readonly begun?: (unread: readonly string[]) => void;
  /** Called for each event, in the order of observation. */
  readonly tell: (clusterEvent: ClusterEvent, atMs: number) => void;
}

/** The interval between checks of waits and of the cluster's reachability. */
const PERIOD_MS = 1000;
/** The maximum share of time spent on these checks, which are slow with ten thousand pods. */
const SHARE = 0.1;
const ANSWER_MS = 10_000;

/**
 * Reports events until `signal` aborts, and resolves once all are reported. At the start it throws
 * StatusError if pods may not be read, or the transport's error. A connection that is lost later is
 * reported and retried.
 */
export async function watch(client: Client, options: WatchOptions): Promise<void> {
  const { clock, signal } = options;
  const server = await readServerFacts(client);
  const reporter = new EventReporter({ ...options, client, server });
  try {
    const unread = await unlessAborted(reporter.start(), signal);
    options.begun?.(unread ?? []);
    let isLost = false;
    while (!signal.aborted) {
      const startMs = monotonicMs(clock);
      if (!isLost) reporter.look();
      await sleep(clock, Math.max(PERIOD_MS, (monotonicMs(clock) - startMs) / SHARE), signal);
      const fault = await faultOf(client, signal);
      if (signal.aborted || isLost === (fault !== undefined)) continue;
      isLost = !isLost;
      reporter.say(connectionNews(fault));
      if (!isLost) await reporter.reconnect();
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    await reporter.stop();
  }
}

/** Why the cluster is unreachable, or undefined if it responds. */
async function faultOf(client: Client, signal: AbortSignal): Promise<string | undefined> {
  try {
    const request = { method: 'GET', path: '/version' } as const;
    const answer = client.transport.request({ ...request, signal: AbortSignal.timeout(ANSWER_MS) });
    await unlessAborted(answer, signal);
    return undefined;
  } catch (error) {
    const isAnswer = error instanceof StatusError && error.code < 500 && error.code !== 401;
    return isAnswer ? undefined : errorMessage(error);
  }
}

function connectionNews(fault: string | undefined): ClusterEvent {
  return {
    object: '',
    namespace: '',
    owners: [],
    reason: fault === undefined ? 'ConnectionBack' : 'ConnectionLost',
    message:
      fault === undefined
        ? 'the cluster is reachable again; the changes since the connection was lost follow'
        : `the connection to the cluster was lost, retrying: ${fault}`,
    isTrouble: fault !== undefined,
  };
}
