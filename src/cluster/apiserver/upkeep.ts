// Runs the API server's periodic background tasks.
import type { Clock, Timer } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import type { Runnable } from '../../core/base/runnable.ts';

export interface PeriodicTask {
  /** The task's name in log messages. */
  readonly name: string;
  /** The pause between runs, and before the first one. */
  readonly everyMs: number;
  run(): Promise<void>;
}

export interface PeriodicTasksOptions {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Runs each task periodically. A failed task, as on a full disk, is retried at its next run. */
export function createPeriodicTasks(
  tasks: readonly PeriodicTask[],
  options: PeriodicTasksOptions,
): Runnable {
  const runners = tasks.map((task) => new TaskRunner(task, options));
  return {
    async start() {
      for (const runner of runners) runner.schedule();
    },
    async stop() {
      await Promise.all(runners.map((runner) => runner.stop()));
    },
  };
}

class TaskRunner {
  readonly #task: PeriodicTask;
  readonly #options: PeriodicTasksOptions;
  #timer: Timer | undefined;
  #running: Promise<void> = Promise.resolve();
  #isStopped = false;

  constructor(task: PeriodicTask, options: PeriodicTasksOptions) {
    this.#task = task;
    this.#options = options;
  }

  schedule(): void {
    if (this.#isStopped) return;
    this.#timer = this.#options.clock.schedule(this.#task.everyMs, () => {
      this.#running = this.#run();
    });
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    return this.#running;
  }

  async #run(): Promise<void> {
    try {
      await this.#task.run();
    } catch (error) {
      const fields = { task: this.#task.name, error: errorMessage(error) };
      if (!this.#isStopped)
        this.#options.logger.warn('a periodic maintenance task of the API server failed', fields);
    }
    this.schedule();
  }
}
