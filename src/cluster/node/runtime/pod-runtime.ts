// The core of the container runtime. It keeps pods and containers as records and directories under
// its state directory, and leaves their isolation to a driver (sandbox/ or process/).
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Duplex } from 'node:stream';
import { sleep, monotonicMs, type Clock } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { assertDefined } from '../../../core/base/pure/assert.ts';
import type { Random } from '../../../core/base/random.ts';
import { applyLatestOnly } from './apply-latest-only.ts';
import type { OutputListener } from './container-log.ts';
import { Container, LIVENESS_CHECK_MS, startErrorOutcome } from './container.ts';
import { writeRecord } from './disk-record.ts';
import { searchPath } from './environment.ts';
import { writeExecCalls, writeResizeCalls } from './exec-calls.ts';
import { ExecPipes } from './exec-pipes.ts';
import {
  attachSession,
  runSessionToCompletion,
  execSession,
  openContainerStdin,
  type TerminalSize,
} from './exec-session.ts';
import { findExecutable } from './find-executable.ts';
import { descendantPids, processStat, residentBytes } from './process-identity.ts';
import { readContainerMetrics } from './read-container-metrics.ts';
import {
  containerDirectory,
  podDirectory,
  readContainerRecord,
  readPodRecord,
  shortId,
  recordStop,
  type ContainerRecord,
  type PodRecord,
} from './records.ts';
import { RootView } from './root-view.ts';
import type { RuntimeDriver } from './runtime-driver.ts';
import type {
  ContainerListener,
  ContainerConfig,
  ContainerLimits,
  ContainerRuntime,
  ContainerStats,
  ContainerStatus,
  ExecOptions,
  ExecResult,
  ExecSession,
  PodSandbox,
  PodSandboxConfig,
  RuntimeAbilities,
} from './runtime.ts';
import { Ticker } from './ticker.ts';

/** Linux counts CPU time of processes in hundredths of a second (USER_HZ) on every architecture. */
const NANOSECONDS_PER_TICK = 10_000_000;
/** The directory for exec pipes and call lists. */
const EXEC_DIRECTORY = 'x';
/**
 * How long a resize waits for the terminal, because a client sends the size before the terminal
 * exists. On a busy machine, that can take seconds.
 */
const TERMINAL_WAIT_MS_MAX = 20_000;
const TERMINAL_POLL_MS = 5;

export interface PodRuntimeOptions {
  /** Directory for everything the runtime keeps; only this runtime may use it. */
  readonly stateDir: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export class PodRuntime implements ContainerRuntime {
  readonly name: ContainerRuntime['name'];
  readonly abilities: RuntimeAbilities;
  readonly #options: PodRuntimeOptions;
  readonly #driver: RuntimeDriver;
  readonly #pods = new Map<string, PodRecord>();
  /** Sandbox IDs by pod UID. */
  readonly #ofPod = new Map<string, Set<string>>();
  readonly #live = new Set<string>();
  readonly #containers = new Map<string, Container>();
  readonly #bySandbox = new Map<string, Set<Container>>();
  readonly #listeners = new Set<ContainerListener>();
  readonly #ticker: Ticker;
  #pipes: ExecPipes | undefined;
  /** The program that makes system calls. */
  #caller = '';
  #callLists = 0;

  constructor(options: PodRuntimeOptions, driver: RuntimeDriver) {
    this.#options = options;
    this.#driver = driver;
    this.#ticker = new Ticker(options.clock, LIVENESS_CHECK_MS);
    this.name = driver.name;
    this.abilities = driver.abilities;
  }

  async start(): Promise<void> {
    const { stateDir } = this.#options;
    for (const kind of ['p', 'c']) {
      // Searchable but not listable, so that plain processes of other users can reach their
      // volumes.
      mkdirSync(join(stateDir, kind), { recursive: true, mode: 0o711 });
    }
    this.#pipes = new ExecPipes(join(stateDir, EXEC_DIRECTORY), this.#driver.runner);
    this.#caller = await this.#driver.start();
    for (const id of readdirSync(join(stateDir, 'p'))) this.#loadPod(id);
    const live = await this.#driver.livePods([...this.#pods.values()]);
    for (const id of live) this.#live.add(id);
    for (const id of readdirSync(join(stateDir, 'c'))) await this.#loadContainer(id);
    for (const pod of this.#pods.values()) {
      if (pod.phase === 'creating') await this.removePodSandbox(pod.id);
    }
  }

  async stop(): Promise<void> {
    for (const container of this.#containers.values()) container.release();
    this.#containers.clear();
    this.#bySandbox.clear();
    this.#pods.clear();
    this.#ofPod.clear();
    this.#live.clear();
    this.#listeners.clear();
  }

  async runPodSandbox(config: PodSandboxConfig): Promise<PodSandbox> {
    const { clock } = this.#options;
    const alive = () =>
      this.listPodSandboxes().flatMap(({ id, ready }) => (ready ? this.#pod(id) : []));
    const nodeNetwork = config.hostNetwork ? await this.#driver.nodeNetwork?.(alive()) : undefined;
    const inUse = [...this.#pods.values()].filter((pod) => pod.phase !== 'stopped');
    const addresses = new Set(inUse.map((pod) => pod.ip));
    const ip = this.#driver.allocateAddress(addresses, config.hostNetwork);
    const id = shortId(this.#newId());
    mkdirSync(podDirectory(this.#options.stateDir, id), { mode: 0o711 });
    this.#savePod({ id, config, ip, nodeNetwork, createdAtMs: clock.now(), phase: 'creating' });
    const pod = this.#pod(id);
    try {
      await this.#driver.setUpPod(pod);
    } catch (error) {
      await this.removePodSandbox(id);
      throw error;
    }
    this.#live.add(id);
    this.#savePod({ ...pod, phase: 'ready' });
    return this.#sandbox(this.#pod(id));
  }

  async stopPodSandbox(sandboxId: string): Promise<void> {
    const pod = this.#pods.get(sandboxId);
    if (!pod || pod.phase === 'stopped') return;
    await Promise.all(this.#containersOf(sandboxId).map((container) => container.stop(0)));
    await this.#driver.tearDownPod(pod);
    this.#live.delete(sandboxId);
    recordStop(podDirectory(this.#options.stateDir, sandboxId));
    this.#pods.set(sandboxId, { ...pod, phase: 'stopped' });
  }

  async removePodSandbox(sandboxId: string): Promise<void> {
    await this.stopPodSandbox(sandboxId);
    for (const container of this.#containersOf(sandboxId)) {
      await this.removeContainer(container.record.id);
    }
    await rm(podDirectory(this.#options.stateDir, sandboxId), { recursive: true, force: true });
    const uid = this.#pods.get(sandboxId)?.config.uid ?? '';
    this.#pods.delete(sandboxId);
    this.#ofPod.get(uid)?.delete(sandboxId);
    if (this.#ofPod.get(uid)?.size === 0) this.#ofPod.delete(uid);
  }

  listPodSandboxes(podUid?: string): PodSandbox[] {
    const ids = podUid === undefined ? this.#pods.keys() : (this.#ofPod.get(podUid) ?? []);
    return Array.from(ids, (id) => this.#sandbox(this.#pod(id)));
  }

  findPodSandbox(sandboxId: string): PodSandbox | undefined {
    const pod = this.#pods.get(sandboxId);
    return pod && this.#sandbox(pod);
  }

  async startContainer(sandboxId: string, config: ContainerConfig): Promise<ContainerStatus> {
    const pod = this.#pod(sandboxId);
    if (!this.#sandbox(pod).ready) {
      throw new OrdinalError('ORD_SANDBOX_NOT_READY', `pod sandbox ${sandboxId} is not ready`);
    }
    const id = this.#newId();
    const dir = containerDirectory(this.#options.stateDir, id);
    mkdirSync(dir, { mode: 0o711 });
    const createdAtMs = this.#options.clock.now();
    const container = this.#follow({
      id,
      sandboxId,
      config,
      createdAtMs,
      cgroups: [],
      outcome: undefined,
    });
    try {
      await container.launch(pod);
    } catch (error) {
      await this.removeContainer(id);
      throw error;
    }
    this.#notify(id);
    return container.status();
  }

  async failContainer(
    sandboxId: string,
    config: ContainerConfig,
    message: string,
  ): Promise<ContainerStatus> {
    const id = this.#newId();
    const dir = containerDirectory(this.#options.stateDir, id);
    const createdAtMs = this.#options.clock.now();
    const outcome = startErrorOutcome(message, createdAtMs);
    const record: ContainerRecord = { id, sandboxId, config, createdAtMs, cgroups: [], outcome };
    mkdirSync(dir, { mode: 0o711 });
    writeRecord(join(dir, 'container.json'), record);
    // Create an empty log, so that `kubectl logs` does not fail.
    mkdirSync(dirname(config.logPath), { recursive: true });
    writeFileSync(config.logPath, '', { flag: 'a' });
    const container = this.#follow(record);
    container.adopt();
    this.#notify(id);
    return container.status();
  }

  async stopContainer(containerId: string, graceSeconds: number): Promise<void> {
    await this.#containers.get(containerId)?.stop(graceSeconds);
  }

  async removeContainer(containerId: string): Promise<void> {
    const container = this.#containers.get(containerId);
    if (!container) return;
    await container.stop(0);
    container.release();
    await this.#driver.cleanUpContainer(container.record);
    await this.#deleteContainerFiles(containerId);
    this.#containers.delete(containerId);
    const { sandboxId } = container.record;
    this.#bySandbox.get(sandboxId)?.delete(container);
    if (this.#bySandbox.get(sandboxId)?.size === 0) this.#bySandbox.delete(sandboxId);
    this.#notify(containerId);
  }

  async #removeNeverRun(containerId: string): Promise<void> {
    const sandboxId = this.#containers.get(containerId)?.record.sandboxId;
    try {
      await this.removeContainer(containerId);
      // Notify listeners, so that the container is started again.
      this.#notify(containerId, sandboxId);
    } catch (error) {
      const { logger } = this.#options;
      logger.error('cannot remove the container', { id: containerId, error: errorMessage(error) });
    }
  }

  async updateContainer(containerId: string, limits: ContainerLimits): Promise<void> {
    this.#container(containerId).update(limits);
  }

  async freezeContainer(containerId: string, isFrozen: boolean): Promise<void> {
    this.#container(containerId).freeze(isFrozen);
  }

  listContainers(podUid?: string): ContainerStatus[] {
    const wanted =
      podUid === undefined
        ? [...this.#containers.values()]
        : this.listPodSandboxes(podUid).flatMap(({ id }) => this.#containersOf(id));
    return wanted.map((container) => container.status());
  }

  findContainer(containerId: string): ContainerStatus | undefined {
    return this.#containers.get(containerId)?.status();
  }

  ownFiles(containerId: string): string {
    return this.#container(containerId).dir;
  }

  async containerStats(containerId: string): Promise<ContainerStats> {
    const container = this.#container(containerId);
    const pids = this.#driver.containerPids(container.record, container.init);
    const sum = (values: number[]) => values.reduce((total, value) => total + value, 0);
    const ticks = sum(pids.map((pid) => processStat(pid)?.cpuTicks ?? 0));
    const counted = this.#driver.cgroupMemoryBytes(container.record);
    const { cgroups, config, sandboxId } = container.record;
    const hasOwnNetwork = this.name === 'sandbox' && !this.#pod(sandboxId).config.hostNetwork;
    const memoryLimitBytes = config.limits.memoryBytes;
    return {
      cpuNanoseconds: ticks * NANOSECONDS_PER_TICK,
      memoryBytes: counted ?? sum(pids.map(residentBytes)),
      details: readContainerMetrics({ pids, cgroups, memoryLimitBytes, hasOwnNetwork }),
    };
  }

  async exec(containerId: string, options: ExecOptions): Promise<ExecSession> {
    const container = this.#container(containerId);
    const { argv, stdin, tty } = options;
    const { init, record, dir } = container;
    if (record.frozen) {
      const message = `the processes of container ${record.config.name} are frozen`;
      throw new OrdinalError('ORD_CONTAINER_FROZEN', message);
    }
    if (argv.length === 0) throw new OrdinalError('ORD_EXEC', 'exec needs a command');
    const view = new RootView();
    view.add({ at: '/', writable: undefined, lowers: [this.#driver.rootPath(init)] });
    const pod = this.#pod(record.sandboxId);
    const config = { ...this.#driver.programConfig({ pod, container: record, dir }, argv), tty };
    const { workingDir: cwd = '/', user } = config;
    const path = findExecutable(view, config.argv[0] ?? '', { path: searchPath(config), cwd });
    const plan = this.#driver.planExec({ pod, container: record, dir, init, path, config });
    const list = this.#newCallList();
    writeExecCalls(list, { plan, stdin, tty, uid: user.uid });
    const command = [this.#caller, list];
    const resize = this.#resizer(container, tty);
    const { runner } = this.#driver;
    const pipes = assertDefined(this.#pipes, 'the pipes of a started runtime');
    return execSession({ runner, pipes, command, stdin, tty, resize });
  }

  async execSync(
    containerId: string,
    argv: readonly string[],
    timeoutMs: number,
  ): Promise<ExecResult> {
    if (this.#container(containerId).record.frozen) {
      // Simulates a timeout, because in a frozen container the command would hang too.
      await sleep(this.#options.clock, timeoutMs);
      return { exitCode: 137, stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), timedOut: true };
    }
    const session = await this.exec(containerId, { argv, stdin: false, tty: false });
    return runSessionToCompletion(session, this.#options.clock, timeoutMs);
  }

  dial(sandboxId: string, port: number): Promise<Duplex> {
    return this.#driver.dial(this.#pod(sandboxId), port);
  }

  async attach(containerId: string, options: { readonly stdin: boolean }): Promise<ExecSession> {
    const container = this.#container(containerId);
    const { init, dir, ended } = container;
    const { stdin: hasStdin, stdinOnce, tty } = container.record.config;
    const stdin =
      options.stdin && hasStdin ? await openContainerStdin(dir, this.#options.clock) : undefined;
    const follow = (listener: OutputListener) => container.follow(listener);
    const resizeTerminal = this.#resizer(container, tty);
    const resize = (width: number, height: number) => resizeTerminal(init.pid, { width, height });
    // As in containerd: a container whose stdin stays open keeps running without its client.
    const endsWithInput = !stdinOnce || tty;
    return attachSession({ follow, ended, stdin, endsWithInput, tty, resize });
  }

  onContainerChange(listener: ContainerListener): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  #loadPod(id: string): void {
    const pod = readPodRecord(podDirectory(this.#options.stateDir, id));
    if (pod) this.#keep(pod);
    else rmSync(podDirectory(this.#options.stateDir, id), { recursive: true, force: true });
  }

  async #loadContainer(id: string): Promise<void> {
    const dir = containerDirectory(this.#options.stateDir, id);
    const record = readContainerRecord(dir);
    // A directory without a record is deleted: its container was never started, or was being
    // removed.
    if (!record) return this.#deleteContainerFiles(id);
    this.#follow(record).adopt();
  }

  #follow(record: ContainerRecord): Container {
    const { clock, logger, stateDir } = this.#options;
    const container = new Container({
      record,
      dir: containerDirectory(stateDir, record.id),
      driver: this.#driver,
      caller: this.#caller,
      clock,
      ticker: this.#ticker,
      logger: logger.child({ container: record.config.name, id: record.id }),
      onChange: (id) => this.#notify(id),
      // Remove it, so that it is started again even with `restartPolicy: Never`.
      onNeverRun: (id) => void this.#removeNeverRun(id),
    });
    this.#containers.set(record.id, container);
    const others = this.#bySandbox.get(record.sandboxId) ?? new Set<Container>();
    this.#bySandbox.set(record.sandboxId, others.add(container));
    return container;
  }

  async #deleteContainerFiles(id: string): Promise<void> {
    const dir = containerDirectory(this.#options.stateDir, id);
    await rm(join(dir, 'container.json'), { force: true });
    try {
      await rm(dir, { recursive: true, force: true });
    } catch {
      // Deleting files with other owners or modes (from overlayfs or the pod's programs) may need
      // the privileges of the cluster namespace.
      await this.#driver.runner.run(['rm', '-rf', '--', dir]);
    }
  }

  /** Waits until `rootPid` or one of its descendants has a terminal, and sets its size. */
  async #resize(container: Container, rootPid: number, size: TerminalSize): Promise<void> {
    const { clock, logger } = this.#options;
    const deadlineMs = monotonicMs(clock) + TERMINAL_WAIT_MS_MAX;
    let number = terminalOf(rootPid);
    while (number === undefined && processStat(rootPid) && monotonicMs(clock) < deadlineMs) {
      await sleep(clock, TERMINAL_POLL_MS);
      number = terminalOf(rootPid);
    }
    if (number === undefined || container.record.outcome) return;
    const terminal = `${this.#driver.rootPath(container.init)}/dev/pts/${number}`;
    const list = this.#newCallList();
    writeResizeCalls(list, { terminal, size });
    const result = await this.#driver.runner.run([this.#caller, list]);
    if (result.exitCode !== 0) logger.debug('cannot resize the terminal', { error: result.stderr });
  }

  /**
   * Returns a resize function that never fails, since the terminal may be gone. Resizes run in
   * order, because an attaching client sends a wrong size to force a redraw, and the right one
   * immediately afterwards.
   */
  #resizer(container: Container, tty: boolean): (pid: number, size: TerminalSize) => void {
    const resize = applyLatestOnly(([pid, size]: readonly [number, TerminalSize]) =>
      this.#resize(container, pid, size).catch((error: unknown) => {
        this.#options.logger.debug('cannot resize the terminal', { error: errorMessage(error) });
      }),
    );
    return (pid, size) => {
      if (tty) resize([pid, size]);
    };
  }

  #newCallList(): string {
    return join(this.#options.stateDir, EXEC_DIRECTORY, `calls-${++this.#callLists}`);
  }

  /** Generates an ID of 64 hex digits, which log collectors expect in the names of log files. */
  #newId(): string {
    const { random } = this.#options;
    return (random.uuid() + random.uuid()).replaceAll('-', '');
  }

  #savePod(pod: PodRecord): void {
    writeRecord(join(podDirectory(this.#options.stateDir, pod.id), 'pod.json'), pod);
    this.#keep(pod);
  }

  #keep(pod: PodRecord): void {
    this.#pods.set(pod.id, pod);
    const ids = this.#ofPod.get(pod.config.uid) ?? new Set<string>();
    this.#ofPod.set(pod.config.uid, ids.add(pod.id));
  }

  #sandbox(pod: PodRecord): PodSandbox {
    const { id, config, ip, createdAtMs, phase } = pod;
    const { namespace, name, uid } = config;
    const ready = phase === 'ready' && this.#live.has(id);
    const users = config.ownUsers ? { hasOwnUsers: this.#driver.hasOwnUsers(pod) } : {};
    return { id, namespace, name, uid, ip, createdAtMs, ready, ...users };
  }

  #pod(id: string): PodRecord {
    const pod = this.#pods.get(id);
    if (pod) return pod;
    throw new OrdinalError('ORD_RUNTIME_NOT_FOUND', `pod sandbox ${id} does not exist`);
  }

  #container(id: string): Container {
    const container = this.#containers.get(id);
    if (container) return container;
    throw new OrdinalError('ORD_RUNTIME_NOT_FOUND', `container ${id} does not exist`);
  }

  #containersOf(sandboxId: string): Container[] {
    return [...(this.#bySandbox.get(sandboxId) ?? [])];
  }

  #notify(containerId: string, sandboxId?: string): void {
    for (const listener of this.#listeners) listener(containerId, sandboxId);
  }
}

/** Number of the terminal of `rootPid` or of one of its descendants. */
function terminalOf(rootPid: number): number | undefined {
  const pids = [rootPid, ...descendantPids(rootPid)];
  return pids.map((pid) => processStat(pid)?.terminal).find((number) => number !== undefined);
}
