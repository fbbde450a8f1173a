// The lifecycle of one container. State is derived from the files that its shim writes, so a
// container from before a kubelet restart is tracked like any other.
import { existsSync, statSync, watch, type FSWatcher } from 'node:fs';
import { join } from 'node:path';
import { sleep, monotonicMs, type Clock, type Timer } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';
import { ContainerLog, type OutputListener } from './container-log.ts';
import { writeRecord } from './disk-record.ts';
import {
  openProcessHandle,
  isAlive,
  readIdentity,
  sendSignal,
  type ProcessHandle,
  type ProcessIdentity,
} from './process-identity.ts';
import {
  recordOutcome,
  type ContainerRecord,
  type ContainerOutcome,
  type PodRecord,
} from './records.ts';
import type { RuntimeDriver } from './runtime-driver.ts';
import type { ContainerLimits, ContainerStatus } from './runtime.ts';
import { cancelPreparedLaunch, launchShim, unblockStdinRelay, setupFailure } from './shim.ts';
import { stopSignalNumber } from './stop-signal.ts';
import type { Ticker } from './ticker.ts';

/** How often to check for a killed shim, which leaves its exit file empty. */
export const LIVENESS_CHECK_MS = 2000;
/** Every nth check also reads the shim's files, because the kernel may drop inotify events. */
const POLLS_PER_CHECK = 30;
/** The time allowed for the shim to write its first line on a busy machine. */
const SHIM_WAIT_MS_MAX = 2000;
const START_POLL_MS = 10;
/** The time allowed for a client such as `kubectl run -i` to attach to a new container. */
const FIRST_ATTACH_MS_MAX = 10_000;
const EXIT_CODE_KILLED = 137;
/** What containerd reports for a container whose program could not be started. */
const EXIT_CODE_NOT_STARTED = 128;

export interface ContainerOptions {
  readonly record: ContainerRecord;
  readonly dir: string;
  readonly driver: RuntimeDriver;
  /** The program that makes system calls. */
  readonly caller: string;
  readonly clock: Clock;
  /** The shared timer for liveness checks, whose period is LIVENESS_CHECK_MS. */
  readonly ticker: Ticker;
  readonly logger: Logger;
  readonly onChange: (containerId: string) => void;
  /** Called if an earlier kubelet exited before it could start the container's program. */
  readonly onNeverRun: (containerId: string) => void;
}

export class Container {
  readonly dir: string;
  readonly log: ContainerLog;
  /** Resolves with the exit code once the end has been recorded and the log is complete. */
  readonly ended: Promise<number>;
  readonly #options: ContainerOptions;
  #record: ContainerRecord;
  #init: ProcessIdentity | undefined;
  #startedAtMs: number | undefined;
  /** `new` until its processes exist, then `following` until it exits or is released. */
  #phase: 'new' | 'following' | 'ending' | 'released' = 'new';
  #isAdopted = false;
  #followedSinceMs = 0;
  #launching: Promise<void> | undefined;
  #forgetShim: () => void = () => {};
  #attached = false;
  #watcher: FSWatcher | undefined;
  #timer: Timer | undefined;
  #shim: ProcessHandle | undefined;
  #looks = 0;
  #resolveEnded: (exitCode: number) => void = () => {};

  constructor(options: ContainerOptions) {
    const { record, dir, clock, logger, driver } = options;
    this.#options = options;
    this.#record = record;
    this.dir = dir;
    const { logPath } = record.config;
    this.log = new ContainerLog({ dir, logPath, clock, logger, runner: driver.runner });
    this.ended = new Promise((resolve) => (this.#resolveEnded = resolve));
  }

  get record(): ContainerRecord {
    return this.#record;
  }

  /** First process of a running container; throws OrdinalError `ORD_CONTAINER_NOT_RUNNING`. */
  get init(): ProcessIdentity {
    if (this.#init && !this.#record.outcome) return this.#init;
    const message = `container ${this.#record.id} (${this.#record.config.name}) is not running`;
    throw new OrdinalError('ORD_CONTAINER_NOT_RUNNING', message);
  }

  /**
   * Starts the container in `pod`. On failure, throws OrdinalError and leaves no process running.
   */
  launch(pod: PodRecord): Promise<void> {
    this.#launching = this.#launch(pod);
    return this.#launching;
  }

  /** Adopts a container that an earlier kubelet started (or was about to start). */
  adopt(): void {
    if (this.#record.outcome) {
      this.#readStart();
      this.#resolveEnded(this.#record.outcome.exitCode);
      return;
    }
    // If the kubelet died mid-launch, prevent the container from starting late.
    if (!readIdentity(join(this.dir, 'shim'))) cancelPreparedLaunch(this.dir);
    this.#isAdopted = true;
    this.#follow();
  }

  /**
   * Sends SIGTERM or the container's stop signal, then SIGKILL after `graceSeconds`. Resolves when
   * the container has exited.
   */
  async stop(graceSeconds: number): Promise<void> {
    const init = await this.#startedOrEnded();
    if (this.#record.outcome || !init) return;
    const { clock, driver } = this.#options;
    const kill = () => driver.killContainer(this.#record, init);
    if (graceSeconds <= 0) kill();
    else sendSignal(init.pid, stopSignalNumber(this.#record.config.stopSignal));
    const timer = clock.schedule(graceSeconds * 1000, kill);
    await this.ended;
    timer.cancel();
  }

  /** Changes the limits of the running container. */
  update(limits: ContainerLimits): void {
    const { driver } = this.#options;
    const { memoryBytes = Infinity } = limits;
    const used = driver.cgroupMemoryBytes(this.#record) ?? 0;
    if (used > memoryBytes) {
      // With such a limit, the kernel would OOM-kill the container or reject the change.
      const message = `memory limit ${memoryBytes} is below the ${used} bytes in use`;
      throw new OrdinalError('ORD_CONTAINER_UPDATE', message);
    }
    const record = { ...this.#record, config: { ...this.#record.config, limits } };
    this.#save({ ...record, cgroups: driver.updateCgroups(record, this.init) });
  }

  /** Freezes or resumes all processes of the container, including any that are forked meanwhile. */
  freeze(isFrozen: boolean): void {
    const { driver } = this.#options;
    if (!isFrozen && !this.#record.frozen) return;
    if (isFrozen !== (this.#record.frozen ?? false))
      this.#save({ ...this.#record, frozen: isFrozen });
    const signal = isFrozen ? 'SIGSTOP' : 'SIGCONT';
    const known = new Set<number>();
    for (;;) {
      const fresh = driver.containerPids(this.#record, this.init).filter((pid) => !known.has(pid));
      if (fresh.length === 0) return;
      for (const pid of fresh) {
        known.add(pid);
        sendSignal(pid, signal);
      }
    }
  }

  status(): ContainerStatus {
    const { id, sandboxId, config, outcome, frozen } = this.#record;
    const running = this.#init !== undefined && outcome === undefined;
    return {
      id,
      ...(config.imageDigest === undefined ? {} : { imageDigest: config.imageDigest }),
      sandboxId,
      name: config.name,
      attempt: config.attempt,
      state: outcome ? 'exited' : running ? 'running' : 'created',
      pid: running ? this.#init?.pid : undefined,
      startedAtMs: this.#startedAtMs,
      finishedAtMs: outcome?.finishedAtMs,
      exitCode: outcome?.exitCode,
      signal: undefined,
      reason: outcome?.reason,
      message: outcome?.message,
      logPath: config.logPath,
      ...(running && frozen ? { frozen } : {}),
    };
  }

  /**
   * Subscribes a client to the output. The first client of a new container with stdin also gets
   * earlier output.
   */
  follow(listener: OutputListener): () => void {
    const ageMs = this.#options.clock.now() - (this.#startedAtMs ?? 0);
    const fromStart = this.#record.config.stdin && !this.#attached && ageMs < FIRST_ATTACH_MS_MAX;
    this.#attached = true;
    return this.log.subscribe(listener, { fromStart });
  }

  /** Stops tracking the container and leaves it running. */
  release(): void {
    this.#phase = 'released';
    this.#stopLooking();
    this.log.close();
  }

  #stopLooking(): void {
    this.#watcher?.close();
    this.#timer?.cancel();
    this.#shim?.release();
    this.#shim = undefined;
  }

  async #launch(pod: PodRecord): Promise<void> {
    const { driver } = this.#options;
    this.#save({ ...this.#record, cgroups: driver.createCgroups(this.#record) });
    const plan = driver.prepareContainer(pod, this.#record, this.dir);
    const { stdin: hasStdin, stdinOnce, tty, user } = this.#record.config;
    const stdin = !hasStdin ? 'none' : stdinOnce ? 'once' : 'always';
    const { dir } = this;
    const { caller } = this.#options;
    const { runner } = driver;
    const io = { stdin, tty, uid: user.uid } as const;
    this.#forgetShim = await launchShim({ runner, caller, dir, plan, ...io });
    this.#follow();
  }

  /** Waits for the container's first process. Undefined if it never started and never will. */
  async #startedOrEnded(): Promise<ProcessIdentity | undefined> {
    // The caller of `launch` handles a failure.
    await this.#launching?.catch(() => {});
    while (this.#phase === 'following' && !this.#init) {
      await sleep(this.#options.clock, START_POLL_MS);
      this.#check();
    }
    if (this.#phase === 'ending') await this.ended;
    return this.#init;
  }

  #follow(): void {
    this.#phase = 'following';
    this.#followedSinceMs = monotonicMs(this.#options.clock);
    this.#readStart();
    this.log.open();
    try {
      this.#watcher = watch(this.dir, { persistent: false }, (_event, file) => {
        if (file === 'out' || file === 'err') this.log.pump();
        else if (file === 'exit') this.#check();
      });
      this.#watcher.on('error', () => (this.#watcher = undefined));
    } catch (error) {
      // Out of inotify watches: the timer below still notices everything, only later.
      this.#options.logger.warn('cannot watch the container directory', { error: String(error) });
    }
    this.#timer = this.#options.ticker.every(() => this.#look());
    this.#check();
  }

  #look(): void {
    const isQuiet = this.#watcher && this.#init && this.#shim?.isAlive();
    if (!isQuiet || ++this.#looks % POLLS_PER_CHECK === 0) this.#check();
  }

  #readStart(): void {
    this.#init = readIdentity(join(this.dir, 'init'));
    if (this.#init) this.#startedAtMs = Math.round(statSync(join(this.dir, 'init')).mtimeMs);
  }

  #check(): void {
    if (this.#phase !== 'following' || this.#record.outcome) return;
    if (!this.#init) this.#readStart();
    this.log.pump();
    const outcome = this.#observe();
    if (outcome === 'never-run') {
      this.release();
      this.#options.driver.sweepContainer(this.#record);
      this.#options.onNeverRun(this.#record.id);
      return;
    }
    if (outcome) {
      const { logger } = this.#options;
      this.#end(outcome).catch((error: unknown) => {
        logger.error('cannot record the exit of the container', { error: errorMessage(error) });
      });
    }
  }

  /** How it ended, or undefined while it runs. */
  #observe(): ContainerOutcome | 'never-run' | undefined {
    // Checks the shim before the exit file, because the shim writes the exit code just before it
    // exits.
    const shim = readIdentity(join(this.dir, 'shim'));
    this.#shim ??= shim && openProcessHandle(shim);
    const shimAlive = isAlive(shim) || (!shim && this.#mayStillStart());
    const exit = readExit(join(this.dir, 'exit'));
    if (exit) return this.#outcome(exit);
    if (shimAlive) return undefined;
    return this.#lost();
  }

  /**
   * Whether the shim may still appear. An earlier kubelet may have launched it just before that
   * kubelet died.
   */
  #mayStillStart(): boolean {
    return monotonicMs(this.#options.clock) - this.#followedSinceMs < SHIM_WAIT_MS_MAX;
  }

  #outcome({
    exitCode,
    finishedAtMs,
  }: {
    exitCode: number;
    finishedAtMs: number;
  }): ContainerOutcome {
    const failure = setupFailure(this.dir);
    if (failure !== undefined) return startErrorOutcome(failure, finishedAtMs);
    const oomKilled = exitCode !== 0 && this.#options.driver.wasOomKilled(this.#record);
    const reason = oomKilled ? 'OOMKilled' : exitCode === 0 ? 'Completed' : 'Error';
    return { exitCode, reason, message: undefined, finishedAtMs };
  }

  #lost(): ContainerOutcome | 'never-run' {
    const finishedAtMs = this.#options.clock.now();
    if (!this.#init && this.#isAdopted) return 'never-run';
    if (!this.#init) return startErrorOutcome('it was killed while it was starting', finishedAtMs);
    if (isAlive(this.#init)) this.#options.driver.killContainer(this.#record, this.#init);
    return {
      exitCode: EXIT_CODE_KILLED,
      reason: 'ContainerStatusUnknown',
      message: 'The process that waited for the container was killed or the machine restarted',
      finishedAtMs,
    };
  }

  async #end(outcome: ContainerOutcome): Promise<void> {
    this.#phase = 'ending';
    this.#options.driver.sweepContainer(this.#record);
    unblockStdinRelay(this.dir);
    await this.log.finish();
    this.#stopLooking();
    this.#record = { ...this.#record, outcome };
    this.#saveOutcome(outcome);
    // Removes the cgroups now: the outcome already has everything that they report, and a stopped
    // server must leave none behind.
    await this.#options.driver.cleanUpContainer(this.#record);
    this.#forgetShim();
    this.#resolveEnded(outcome.exitCode);
    this.#options.onChange(this.#record.id);
  }

  /**
   * Writes the outcome, and retries after an error such as a full disk. Callers that wait for the
   * exit are notified regardless.
   */
  #saveOutcome(outcome: ContainerOutcome): void {
    try {
      recordOutcome(this.dir, outcome);
    } catch (error) {
      const { logger, clock } = this.#options;
      logger.error('cannot record the exit of the container', { error: errorMessage(error) });
      const isThere = existsSync(this.dir) && this.#phase === 'ending';
      if (isThere)
        this.#timer = clock.schedule(LIVENESS_CHECK_MS, () => this.#saveOutcome(outcome));
    }
  }

  #save(record: ContainerRecord): void {
    writeRecord(join(this.dir, 'container.json'), record);
    this.#record = record;
  }
}

/** The outcome of a container that never ran. */
export function startErrorOutcome(message: string, finishedAtMs: number): ContainerOutcome {
  return { exitCode: EXIT_CODE_NOT_STARTED, reason: 'StartError', message, finishedAtMs };
}

/**
 * Reads the exit code that the shim wrote, and takes the file's mtime as the finish time. Returns
 * undefined while the file is empty.
 */
function readExit(path: string): { exitCode: number; finishedAtMs: number } | undefined {
  const exitCode = Number.parseInt(readTextOrEmpty(path), 10);
  if (Number.isNaN(exitCode)) return undefined;
  return { exitCode, finishedAtMs: Math.round(statSync(path).mtimeMs) };
}
