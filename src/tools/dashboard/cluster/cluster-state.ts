// The dashboard server's state for a cluster: cached objects, recorded history and measured usage.
import type { Pod } from '../../../core/api/generated/types.ts';
import type { Clock } from '../../../core/base/clock.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { Ref } from '../protocol.ts';
import { ClusterCache } from './cluster-cache.ts';
import { CrashLogs } from './crash-logs.ts';
import { EventHistory } from './event-history.ts';
import { TimelineRecorder } from './timeline-recorder.ts';
import { UsageHistory } from './usage-history.ts';
import type { WatchOptions } from './watched-kind.ts';
import { findWorkload, type NonApiFacts, type Workload } from './workloads.ts';

export class ClusterState implements Runnable {
  readonly clock: Clock;
  readonly cache: ClusterCache;
  readonly usage: UsageHistory;
  readonly film = new TimelineRecorder();
  readonly eventHistory: EventHistory;
  readonly #crashLogs: CrashLogs;
  readonly #crashLogListeners: ((pod: Pod) => void)[] = [];
  readonly #stopping = new AbortController();

  constructor(options: WatchOptions) {
    const { client, clock } = options;
    this.clock = clock;
    this.cache = new ClusterCache(options);
    this.usage = new UsageHistory({ client, clock, cache: this.cache });
    this.#crashLogs = new CrashLogs(client, (pod) => {
      for (const listener of this.#crashLogListeners) listener(pod);
      this.cache.changed();
    });
    this.eventHistory = new EventHistory(this.cache, () => this.circumstances());
    const { pods } = this.cache.kinds;
    pods.listen(({ object: pod, isGone }) => {
      this.film.note(pod, { isGone, atMs: pods.isSettled ? clock.now() : undefined });
      if (isGone) this.#crashLogs.forget(pod);
    });
  }

  /** Throws when the server does not answer. */
  async start(): Promise<void> {
    await this.cache.start();
    void this.usage.run(this.#stopping.signal);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.cache.stop();
  }

  onChange(listener: () => void): () => void {
    return this.cache.onChange(listener);
  }

  /** Calls the listener when a crashed pod's log has been read. */
  onCrashLogRead(listener: (pod: Pod) => void): void {
    this.#crashLogListeners.push(listener);
  }

  circumstances(): NonApiFacts {
    return { nowMs: this.clock.now(), logs: this.#crashLogs.logs, fills: this.usage.fills };
  }

  workload(ref: Ref): Workload | undefined {
    const workload = findWorkload(this.cache, ref, this.circumstances());
    for (const pod of workload?.pods ?? []) this.#crashLogs.want(pod);
    return workload;
  }
}
