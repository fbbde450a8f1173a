// Runs a reconcile function over a work queue. All waiting is done on the given clock, everything
// else in microtasks, so that a run under simulated time is repeatable.
import type { Metric } from '../base/metric-registry.ts';
import { aborted } from './abort.ts';
import {
  TerminalError,
  TransientError,
  type Controller,
  type ControllerOptions,
} from './controller-context.ts';
import { createFailureLog } from './failure-log.ts';
import { StopSignals } from './stop-signals.ts';
import { WorkQueue } from './workqueue.ts';

/** Has the same name and result labels as in controller-runtime. */
const CALLS: Metric = {
  name: 'controller_runtime_reconcile_total',
  type: 'counter',
  help: 'Total number of reconciliations per controller',
};
/** Upstream's default (SS-806). */
export const WORKERS = 5;
/** A worker replaces its signal after this many calls. One for each call would cost more. */
const CALLS_FOR_SIGNAL = 8;

export interface QueueController extends Controller {
  /** Drops the pending requeue of an object that is gone, which may be hours away. */
  cancelDelayed(key: string): void;
}

/**
 * `start()` resolves once the informers have synced and the workers run (SS-811), so start the
 * informers first. `stop()` aborts the signal of running calls and waits for them. Keys may be
 * added at any time; those before the start are kept, those after the stop are dropped.
 */
export function createController(options: ControllerOptions): Controller {
  return createQueueController(options);
}

/** Its further method is not public, so that users' own controllers need not have it. */
export function createQueueController(options: ControllerOptions): QueueController {
  const { name, reconcile, watches = [], workers = WORKERS, clock } = options;
  const queue = new WorkQueue({ clock });
  const log = createFailureLog(options.logger.child({ controller: name }), options.tracesAll);
  const stopping = new StopSignals();
  let running: Promise<unknown> = Promise.resolve();
  let started: Promise<void> | undefined;
  const count = (result: 'success' | 'requeue_after' | 'error') =>
    options.metrics?.count(CALLS, { controller: name, result });

  const handle = async (key: string, signal: AbortSignal) => {
    try {
      const result = await reconcile(key, signal);
      queue.forget(key);
      log.succeeded(key);
      const afterMs = result?.requeueAfterMs;
      if (afterMs !== undefined) queue.addAfter(key, afterMs);
      count(afterMs === undefined ? 'success' : 'requeue_after');
    } catch (error) {
      if (signal.aborted) return;
      count('error');
      if (error instanceof TerminalError) {
        queue.forget(key);
        return log.gaveUp(key, error);
      }
      if (error instanceof TransientError) queue.addBackedOff(key);
      else queue.addRateLimited(key);
      if (options.retryMsMax !== undefined) queue.addAfter(key, options.retryMsMax);
      log.failed(key, error, queue.failures(key));
    }
  };

  const work = async () => {
    let signal = stopping.take();
    let calls = 0;
    for (let key = await queue.take(); key !== undefined; key = await queue.take()) {
      await handle(key, signal);
      queue.done(key);
      if (++calls % CALLS_FOR_SIGNAL === 0) signal = stopping.replace(signal);
    }
  };

  const begin = async () => {
    const informers = [...(options.informers ?? []), ...watches.map(({ informer }) => informer)];
    const synced = Promise.all(informers.map((informer) => informer.synced()));
    const signal = stopping.take();
    await Promise.race([synced, aborted(signal)]);
    if (!signal.aborted) running = Promise.all(Array.from({ length: workers }, work));
  };

  const adding = {
    enqueue: (key: string) => queue.add(key),
    enqueueAfter: (key: string, delayMs: number) => queue.addAfter(key, delayMs),
  };
  const subscriptions = watches.map((watch) => watch.subscribe(adding));
  return {
    ...adding,
    enqueueWithin: (key, delayMs) => queue.addWithin(key, delayMs),
    cancelDelayed: (key) => queue.cancelDelayed(key),
    depth: () => queue.length,
    start: () => (started ??= begin()),
    async stop() {
      for (const unsubscribe of subscriptions) unsubscribe();
      stopping.abort();
      queue.shutDown();
      await started;
      await running;
    },
  };
}
