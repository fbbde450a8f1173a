// What every controller is given, and the shapes of the tools it builds on.
// Each controller exports `createXxxController(context: ControllerContext, options?): Runnable`.
import type { KubernetesObject } from '../api/meta/object.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { MetricSink } from '../base/metric-registry.ts';
import type { Random } from '../base/random.ts';
import type { Runnable } from '../base/runnable.ts';
import type { Client } from './client.ts';
import type { InformerFactory } from './informer.ts';

export interface ControllerContext {
  readonly client: Client;
  /**
   * The shared informer factory. Its creator starts it after all controllers have requested their
   * informers.
   */
  readonly informers: InformerFactory;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Receives the metrics. If it is absent, they are dropped. */
  readonly metrics?: MetricSink;
}

/** The resources of aggregated API servers. */
export interface AggregatedApiResources {
  /** The resources of the servers that are currently available. */
  resources(): readonly ResourceDefinition[];
  /** The group versions whose discovery is failing, such as `wardle.example.com/v1alpha1`. */
  silent(): readonly string[];
  /** Reports changes of discovery. Returns a function that unsubscribes. */
  subscribe(listener: () => void): () => void;
}

export interface ReconcileResult {
  /** Call again after this many milliseconds, even without an event. */
  requeueAfterMs?: number;
}

/**
 * One call handles one key (`namespace/name`). Throwing means: try again with back-off (SS-837).
 * Throwing TerminalError means: do not try again before the next event.
 */
export type Reconcile = (key: string, signal: AbortSignal) => Promise<ReconcileResult | void>;

/**
 * A work queue with workers: keys are de-duplicated, one key is never handled twice at once
 * (SS-806, SS-836). `start()` waits for the informers, so start those first; `stop()` aborts the
 * signal of running calls and waits for them.
 */
export interface Controller extends Runnable {
  enqueue(key: string): void;
  /** Adds the key after a delay in milliseconds; the earliest of several wins. */
  enqueueAfter(key: string, delayMs: number): void;
  /** Adds the key after a delay, unless it is handled earlier. This batches low-priority work. */
  enqueueWithin(key: string, delayMs: number): void;
  /** How many keys wait for a worker. */
  depth(): number;
}

/** A source of events that enqueues keys (watches.ts). It stops with the controller. */
export interface Watch {
  readonly informer: { synced(): Promise<void> };
  /** Returns a function that unsubscribes. */
  subscribe(queue: Pick<Controller, 'enqueue' | 'enqueueAfter'>): () => void;
}

export interface ControllerOptions {
  readonly name: string;
  readonly reconcile: Reconcile;
  readonly watches?: readonly Watch[];
  /**
   * Additional informers that must sync before the first reconcile. The informers of `watches` are
   * always awaited (SS-811).
   */
  readonly informers?: readonly { synced(): Promise<void> }[];
  /** Keys handled at once; default 5. */
  readonly workers?: number;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Receives the reconcile counts, if set. */
  readonly metrics?: MetricSink | undefined;
  /** Logs a stack trace for every error. By default, API errors have none. */
  readonly tracesAll?: boolean;
  /** Limits the back-off of a key that keeps failing. Default: 1000 seconds (SS-837). */
  readonly retryMsMax?: number | undefined;
}

/** Stops the retries of a key until its next event. */
export class TerminalError extends Error {
  override name = 'TerminalError';
}

/**
 * An error that is expected to resolve itself. The key is retried with its usual back-off, but the
 * error is logged only at debug level, and the retry does not count against the rate limit that all
 * keys share.
 */
export class TransientError extends Error {
  override name = 'TransientError';
}

export interface EventRecorder {
  /**
   * Records an event about `object`, without throwing or blocking. A repeated event increments the
   * count of the existing one.
   */
  event(
    object: KubernetesObject,
    type: 'Normal' | 'Warning',
    /** `fieldPath` names a part of the object: `spec.containers{main}`. */
    { reason, message, fieldPath }: { reason: string; message: string; fieldPath?: string },
  ): void;
}

/**
 * The signature of `createEventRecorder` (event-recorder.ts). Events recorded before start() are
 * buffered and written after it. stop() tries once to write each remaining event, for at most one
 * second in total.
 */
export type CreateEventRecorder = (options: {
  client: Client;
  clock: Clock;
  random: Random;
  logger: Logger;
  /** `source.component`: `statefulset-controller`, `kubelet`. */
  component: string;
  /** `source.host`, for kubelets. */
  host?: string;
}) => EventRecorder & Runnable;
