// Measures the resource usage of a node and its containers, on demand. CPU usage is the mean since
// a measurement at least ten seconds old, or since the container or machine started.
import type { StatsFs } from 'node:fs';
import { statfs } from 'node:fs/promises';
import os from 'node:os';
import { monotonicMs, type Clock } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import type {
  ContainerUsage,
  NodeUsage,
  PodUsage,
  Usage,
  VolumeUsage,
} from '../../core/base/node-connection.ts';
import type { ContainerRuntime, ContainerStats, ContainerStatus } from './runtime/runtime.ts';

/** The shortest window for CPU usage, because shorter ones give noisy results. */
const WINDOW_MS_MIN = 10_000;
/** Metrics of this age are reused, because measuring reads all of /proc for each container. */
const REUSE_MS_MAX = 1000;
const NANOS_PER_MS = 1_000_000;
const MS_PER_SECOND = 1000;

/** A mounted PVC. */
export interface MountedClaimPath {
  /** The volume's name in the pod. */
  readonly name: string;
  readonly claim: string;
  readonly path: string;
}

export interface UsageMeterOptions {
  readonly runtime: ContainerRuntime;
  readonly clock: Clock;
  readonly logger: Logger;
  /** If absent, no PVCs are reported. */
  readonly claimsOf?: ((podUid: string) => readonly MountedClaimPath[]) | undefined;
}

interface Sample {
  /** Monotonic time. */
  readonly atMs: number;
  /** Cumulative CPU time. */
  readonly cpuNanoseconds: number;
}

/** Samples of one measurement by container id; that of the machine has the id ''. */
type Samples = ReadonlyMap<string, Sample>;

const MACHINE = '';

/**
 * Measures usage, and keeps two earlier measurements to compute CPU rates. Concurrent callers share
 * one measurement.
 */
export class UsageMeter {
  readonly #options: UsageMeterOptions;
  /** By container id: the last metrics, as they were read and as they were reported. */
  readonly #counted = new Map<string, Record<'read' | 'told', ContainerStats>>();
  #base: Samples = new Map();
  #latest: { readonly atMs: number; readonly samples: Samples } | undefined;
  #measuring: Promise<NodeUsage> | undefined;
  #last: { readonly atMs: number; readonly usage: NodeUsage } | undefined;

  constructor(options: UsageMeterOptions) {
    this.#options = options;
  }

  /** Metrics that are at most a second old. */
  async usage(): Promise<NodeUsage> {
    const nowMs = monotonicMs(this.#options.clock);
    if (this.#last && nowMs - this.#last.atMs < REUSE_MS_MAX) return this.#last.usage;
    this.#measuring ??= this.#measure(nowMs).finally(() => (this.#measuring = undefined));
    return this.#measuring;
  }

  async #measure(nowMs: number): Promise<NodeUsage> {
    const samples = new Map<string, Sample>();
    if (!this.#latest || nowMs - this.#latest.atMs >= WINDOW_MS_MIN) {
      this.#base = this.#latest?.samples ?? this.#base;
      this.#latest = { atMs: nowMs, samples };
    }
    const node = this.#figures(
      samples,
      { id: MACHINE, startedAtMs: this.#options.clock.now() - os.uptime() * 1000 },
      {
        cpuNanoseconds: machineCpuNanoseconds(),
        memoryBytes: os.totalmem() - os.freemem(),
      },
    );
    const pods = await this.#pods(samples);
    for (const id of this.#counted.keys()) if (!samples.has(id)) this.#counted.delete(id);
    const usage = { node, pods };
    this.#last = { atMs: nowMs, usage };
    return usage;
  }

  async #pods(samples: Map<string, Sample>): Promise<PodUsage[]> {
    const { runtime } = this.#options;
    const containers = runtime.listContainers().filter(({ state }) => state === 'running');
    const pods: PodUsage[] = [];
    for (const { id, namespace, name, uid, ready } of runtime.listPodSandboxes()) {
      if (!ready) continue;
      const figures = [];
      for (const container of containers) {
        if (container.sandboxId !== id) continue;
        const usage = await this.#container(samples, container);
        if (usage) figures.push(usage);
      }
      const claims = this.#options.claimsOf?.(uid) ?? [];
      const volumes = claims.length === 0 ? {} : { volumes: await this.#volumes(claims) };
      pods.push({ namespace, name, containers: figures, ...volumes });
    }
    return pods;
  }

  async #volumes(claims: readonly MountedClaimPath[]): Promise<VolumeUsage[]> {
    const found: VolumeUsage[] = [];
    for (const { name, claim, path } of claims) {
      const stats = await statfs(path).catch(() => undefined);
      if (!stats) continue; // unmounted meanwhile
      const { files: inodes, ffree: inodesFree } = stats;
      found.push({ name, claim, ...fileSystemUsageOf(stats), inodes, inodesFree });
    }
    return found;
  }

  /** Undefined when it has ended meanwhile. */
  async #container(
    samples: Map<string, Sample>,
    { id, name, startedAtMs }: ContainerStatus,
  ): Promise<ContainerUsage | undefined> {
    const { runtime, clock, logger } = this.#options;
    // Measuring a container takes a moment, so other work gets its turn in between.
    await new Promise<void>((resolve) => void setImmediate(resolve));
    try {
      const stats = this.#neverLess(id, await runtime.containerStats(id));
      const usage = this.#figures(samples, { id, startedAtMs: startedAtMs ?? clock.now() }, stats);
      return { name, id, ...usage, details: stats.details };
    } catch (error) {
      logger.debug('cannot measure the resource usage of the container', {
        container: id,
        error: errorMessage(error),
      });
      return undefined;
    }
  }

  /**
   * Keeps counters from decreasing. A sum over processes drops when one exits, which Prometheus
   * would read as a counter reset.
   */
  #neverLess(id: string, read: ContainerStats): ContainerStats {
    const before = this.#counted.get(id);
    const grown = (figure: (stats: ContainerStats) => number | undefined) => {
      const [now = 0, last = 0, told = 0] = [read, before?.read, before?.told].map(
        (stats) => stats && figure(stats),
      );
      return told + Math.max(now - last, 0);
    };
    const details = read.details && {
      ...read.details,
      readBytes: grown((stats) => stats.details?.readBytes),
      writtenBytes: grown((stats) => stats.details?.writtenBytes),
    };
    const cpuNanoseconds = grown((stats) => stats.cpuNanoseconds);
    const told = { ...read, cpuNanoseconds, ...(details && { details }) };
    this.#counted.set(id, { read, told });
    return told;
  }

  #figures(
    samples: Map<string, Sample>,
    { id, startedAtMs }: { id: string; startedAtMs: number },
    { cpuNanoseconds, memoryBytes }: { cpuNanoseconds: number; memoryBytes: number },
  ): Usage {
    const { clock } = this.#options;
    const atMs = clock.now();
    const nowMs = monotonicMs(clock);
    samples.set(id, { atMs: nowMs, cpuNanoseconds });
    const base = this.#base.get(id) ?? { atMs: nowMs - (atMs - startedAtMs), cpuNanoseconds: 0 };
    const windowMs = Math.max(Math.round(nowMs - base.atMs), 1);
    const used = Math.max(cpuNanoseconds - base.cpuNanoseconds, 0);
    const cpuNanoCores = Math.round((used / windowMs) * MS_PER_SECOND);
    return { atMs, windowMs, cpuNanoCores, cpuNanoseconds, startedAtMs, memoryBytes };
  }
}

/** Non-idle CPU time since boot. */
function machineCpuNanoseconds(): number {
  const busyMs = os
    .cpus()
    .map(({ times }) => times.user + times.nice + times.sys + times.irq)
    .reduce((sum, ms) => sum + ms, 0);
  return busyMs * NANOS_PER_MS;
}

/**
 * A file system's capacity and usage. A full xfs that has just grown has negative free space, which
 * the kernel reports as a number near 2^64.
 */
export function fileSystemUsageOf({
  bsize,
  blocks,
  bfree,
  bavail,
}: Pick<StatsFs, 'bsize' | 'blocks' | 'bfree' | 'bavail'>) {
  const [free, available] = [bfree, bavail].map((count) => (count > blocks ? 0 : count) * bsize);
  const capacityBytes = blocks * bsize;
  return {
    capacityBytes,
    availableBytes: available ?? 0,
    usedBytes: capacityBytes - (free ?? 0),
  };
}
