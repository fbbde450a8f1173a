// Gives each run a cluster of its own, several at a time, and keeps or deletes it afterwards.
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import type { CheckOptions } from '../check-options.ts';
import type { ClusterSource } from '../checked-cluster.ts';
import type { Installer } from '../cluster/installers.ts';
import { ClusterPreparer, stopCluster, type ClusterHolder } from '../cluster/prepare-cluster.ts';
import { ownClusterObstacle } from '../faults/inject.ts';
import { skippedHistory, type History } from '../plan/history.ts';
import type { ApplicationLayout } from '../plan/layout.ts';
import type { RunName } from '../plan/report.ts';
import { findFailures } from '../plan/rules/find-failures.ts';
import type { Schedule } from '../plan/schedules/schedule.ts';
import type { EvidenceGap } from '../plan/unverified.ts';
import { runSchedule } from './run-schedule.ts';
import { secretRedactor } from './run.ts';

export interface ScenarioTask {
  readonly name: RunName;
  readonly plan: (layout: ApplicationLayout) => Schedule | { readonly skip: string };
  /** Default: the current version. */
  readonly installer?: Installer | undefined;
  /** With `--keep`, its cluster is kept even if it passes. */
  readonly isLast?: boolean;
}

export class Runner {
  readonly options: CheckOptions;
  /** The layout of the first installation. */
  layout: ApplicationLayout | undefined;
  readonly #preparer: ClusterPreparer;
  readonly #deafGroups = new Set<string>();
  /** The stores that have already been reported to the user as unverifiable. */
  readonly #announced = new Set<string>();
  #isConfined = false;
  #kept: string | undefined;
  /** Resolves when the first cluster is prepared, and with it the checkpoint. */
  readonly #firstPrepared: Promise<void>;
  #onPrepared = () => {};

  constructor(
    source: ClusterSource,
    options: CheckOptions,
    { isRepeated }: { isRepeated: boolean },
  ) {
    this.options = options;
    this.#preparer = new ClusterPreparer(source, options, { isRepeated });
    this.#firstPrepared = new Promise((resolve) => (this.#onPrepared = resolve));
  }

  get notes(): string[] {
    const hide = secretRedactor(this.options.secrets);
    return [
      ...[...this.#preparer.notes].map(hide),
      ...(this.#kept === undefined ? [] : [this.#kept]),
    ];
  }

  /**
   * Runs as many copies of `lane` in parallel as the machine allows. The other copies start once
   * the first has its cluster, and all have ended when this returns.
   */
  async inLanes(lane: () => Promise<void>): Promise<void> {
    const first = lane();
    await Promise.race([first, this.#firstPrepared]);
    const count = this.options.keep ? 1 : this.options.clustersFor(this.#preparer.firstStartMs);
    const results = await Promise.allSettled([first, ...Array.from({ length: count - 1 }, lane)]);
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  }

  /** Throws OrdinalError if the application does not work even in the first cluster. */
  async run(task: ScenarioTask): Promise<History> {
    const { signal, secrets } = this.options;
    signal.throwIfAborted();
    const known = this.layout && this.#planOf(task, this.layout);
    if (known && 'skip' in known)
      return skippedHistory(task.name, { cause: known.skip, isError: false });
    const slot: ClusterHolder = {};
    try {
      const history = await this.#runIn(slot, task);
      if (task.isLast || findFailures(history).length > 0) await this.#keep(slot);
      return history;
    } catch (error) {
      signal.throwIfAborted();
      const cause = secretRedactor(secrets)(errorMessage(error));
      if (this.layout) return skippedHistory(task.name, { cause, isError: true });
      await this.#keep(slot);
      if (!(error instanceof OrdinalError)) throw error;
      // The text about a kept cluster ends with a command, so the error code gets its own line.
      const message = this.#kept ? `${cause}\n${this.#kept}\n` : cause;
      throw new OrdinalError(
        error.code,
        message,
        error.action ? { action: secretRedactor(secrets)(error.action) } : {},
      );
    } finally {
      await stopCluster(slot);
    }
  }

  #planOf({ plan }: ScenarioTask, layout: ApplicationLayout) {
    const schedule = plan(layout);
    const obstacle = this.#isConfined && !('skip' in schedule) && ownClusterObstacle(schedule);
    return obstacle ? { skip: obstacle } : schedule;
  }

  async #runIn(slot: ClusterHolder, task: ScenarioTask): Promise<History> {
    const { name, installer = this.options.installer } = task;
    const prepared = await this.#preparer.prepare(slot, installer);
    try {
      this.#isConfined = prepared.application.cluster.namespace !== undefined;
      this.layout ??= prepared.layout;
      this.#onPrepared();
      const schedule = this.#planOf(task, prepared.layout);
      if ('skip' in schedule) return skippedHistory(name, { cause: schedule.skip, isError: false });
      const timeoutMs = this.#preparer.recoveryMs;
      return await runSchedule(
        {
          ...prepared,
          name,
          schedule,
          options: this.options,
          timeoutMs,
          deafGroups: this.#deafGroups,
        },
        (gaps) => this.#announce(gaps),
      );
    } finally {
      // A cluster that is kept should not be written to any more.
      if (this.options.keep)
        await Promise.allSettled(prepared.workloads.map((workload) => workload.stop()));
      for (const workload of prepared.workloads) workload.close();
    }
  }

  async #announce(gaps: readonly EvidenceGap[]): Promise<void> {
    const fresh = gaps.filter(({ store }) => !this.#announced.has(store));
    for (const { store } of fresh) this.#announced.add(store);
    if (fresh.length > 0) await this.options.onGaps?.(fresh);
  }

  async #keep(slot: ClusterHolder): Promise<void> {
    if (!this.options.keep || this.#kept !== undefined || this.options.signal.aborted) return;
    this.#kept = await slot.cluster?.keep?.();
    if (this.#kept !== undefined) slot.cluster = undefined;
  }
}
