// The metrics of a controller. They have the names of controller-runtime, so that its dashboards
// and alerts work for them.
import { monotonicMs, type Clock } from '../../core/base/clock.ts';
import type { Histogram, Metric, MetricSink } from '../../core/base/metric-registry.ts';
import {
  TerminalError,
  type Controller,
  type Reconcile,
} from '../../core/client/controller-context.ts';

const counter = (name: string, help: string): Metric => ({ name, type: 'counter', help });
const gauge = (name: string, help: string): Metric => ({ name, type: 'gauge', help });

const ERRORS = counter(
  'controller_runtime_reconcile_errors_total',
  'Total number of reconciliations that threw an error',
);
const TERMINAL = counter(
  'controller_runtime_terminal_reconcile_errors_total',
  'Total number of reconciliations that threw a TerminalError',
);
const RETRIES = counter(
  'workqueue_retries_total',
  'Total number of keys that were requeued after a failure',
);
const ACTIVE = gauge('controller_runtime_active_workers', 'Number of reconciliations in progress');
const WORKERS = gauge(
  'controller_runtime_max_concurrent_reconciles',
  'Maximum number of concurrent reconciliations',
);
const DEPTH = gauge('workqueue_depth', 'Number of keys waiting for a worker');
const LONGEST = gauge(
  'workqueue_longest_running_processor_seconds',
  'Seconds for which the oldest reconciliation in progress has been running',
);
const TIME: Histogram = {
  name: 'controller_runtime_reconcile_time_seconds',
  type: 'histogram',
  help: 'Duration of reconciliations in seconds',
  buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60],
};

interface Measuring {
  readonly name: string;
  readonly metrics: MetricSink;
  readonly clock: Clock;
  readonly workers: number;
}

export function withReconcileMetrics(reconcile: Reconcile, options: Measuring): Reconcile {
  const { name, metrics, clock, workers } = options;
  const labels = { controller: name };
  const queue = { ...labels, name };
  const begunMs = new Map<string, number>();
  const secondsSince = (ms: number) => (monotonicMs(clock) - ms) / 1000;
  // Prometheus' `rate` needs a zero sample before the first error.
  for (const metric of [ERRORS, TERMINAL]) metrics.set(metric, labels, 0);
  metrics.set(RETRIES, queue, 0);
  metrics.set(WORKERS, labels, workers);
  metrics.beforeReading?.(() => {
    metrics.set(ACTIVE, labels, begunMs.size);
    metrics.set(LONGEST, queue, Math.max(0, ...[...begunMs.values()].map(secondsSince)));
  });
  return async (key, signal) => {
    const startMs = monotonicMs(clock);
    begunMs.set(key, startMs);
    try {
      return await reconcile(key, signal);
    } catch (error) {
      metrics.count(ERRORS, labels);
      if (error instanceof TerminalError) metrics.count(TERMINAL, labels);
      else metrics.count(RETRIES, queue);
      throw error;
    } finally {
      begunMs.delete(key);
      metrics.observe?.(TIME, labels, secondsSince(startMs));
    }
  };
}

export function publishQueueDepth(controller: Controller, name: string, metrics: MetricSink): void {
  metrics.beforeReading?.(() => metrics.set(DEPTH, { controller: name, name }, controller.depth()));
}
