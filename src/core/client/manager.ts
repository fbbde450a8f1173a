// Runs a group of controllers over shared informers. With leader election, they run only while this
// process is the leader, and it is the leader only while its caches are usable.
import { errorMessage } from '../base/errors.ts';
import { inSequence, stopAll, type Runnable } from '../base/runnable.ts';
import { aborted } from './abort.ts';
import { untilCachesUsable, whileCachesUsable } from './cache-health.ts';
import type { InformerFactory } from './informer.ts';
import { createLeaderElector, type LeaderElectionOptions } from './leader-election.ts';

export interface ManagerOptions {
  readonly informers: InformerFactory;
  /** Components such as event recorders, which start first and run regardless of leadership. */
  readonly background?: readonly Runnable[];
  /**
   * The controllers, which must already be constructed so that their informers are known. With
   * leader election, they run only while this process leads.
   */
  readonly controllers: readonly Runnable[];
  readonly leaderElection?: Omit<
    LeaderElectionOptions,
    'onStartedLeading' | 'onStoppedLeading' | 'untilAble'
  > & {
    /**
     * Called after the controllers have stopped because leadership ended without a call of stop().
     * The process should then exit. To exit without waiting for the controllers, use `onLeaseLost`.
     * It is also called in a standby that does not trust the API server's certificate.
     */
    readonly onLost: () => void;
  };
}

/**
 * Starts the background components, the informers and the controllers in this order, and stops them
 * in reverse. `start()` resolves when the controllers are running or, with leader election, when
 * the informers have started. The campaign begins once they have synced. If a part fails to start,
 * the started parts are stopped and the error is thrown.
 */
export function createManager(options: ManagerOptions): Runnable {
  const { informers, background = [], controllers, leaderElection } = options;
  const workers: Runnable[] =
    leaderElection === undefined ? [group(controllers)] : [candidate(options, leaderElection)];
  return inSequence([...background, informers, ...workers]);
}

/**
 * Combines controllers into one Runnable. They start concurrently, because each waits for its
 * informers to sync.
 */
function group(controllers: readonly Runnable[]): Runnable {
  return {
    async start() {
      await Promise.all(controllers.map((controller) => controller.start()));
    },
    stop: () => stopAll(controllers.toReversed()),
  };
}

function candidate(
  { controllers, informers }: ManagerOptions,
  { onLost, ...election }: NonNullable<ManagerOptions['leaderElection']>,
): Runnable {
  const work = group(controllers);
  return createLeaderElector({
    ...election,
    untilAble: (signal) =>
      untilCachesUsable(informers, election, signal).catch((error: unknown) => {
        election.logger.error("this replica must restart to read the cluster's CA again", {
          error: errorMessage(error),
        });
        onLost();
        return aborted(signal);
      }),
    async onStartedLeading(signal) {
      const ended = whileCachesUsable(informers, election.clock, signal);
      // Do not simply await the start, because leadership may end while the start still waits for
      // the informers.
      const started = work.start();
      try {
        await Promise.race([started, ended]);
        await ended;
      } finally {
        await work.stop();
      }
      await started;
    },
    onStoppedLeading(why) {
      if (why !== 'stopped') onLost();
    },
  });
}
