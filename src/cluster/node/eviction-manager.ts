// Evicts pods that exceed their ephemeral storage limits, or that cause memory or disk pressure.
import type { Pod } from '../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { sleep, monotonicMs, type Clock } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import { isUnderPressure, type FreeSpace } from './plan/node-pressure.ts';
import { planEviction, type PodResourceUsage, type ScarceResource } from './plan/plan-eviction.ts';
import type { PodFailure } from './plan/pod-snapshot.ts';
import { storageLimitFailure, hasStorageLimits } from './plan/storage-limits.ts';
import type { PodEventSink } from './pod-events.ts';
import type { ContainerRuntime } from './runtime/runtime.ts';
import { runningContainers, storageUse, type StorageUseOptions } from './storage-use.ts';

export interface EvictablePod {
  readonly pod: Pod;
  evict(verdict: PodFailure): void;
}

/** How much the machine has left. */
export interface FreeSpaceReader {
  memory(): Promise<FreeSpace>;
  disk(): Promise<FreeSpace>;
}

export interface EvictionManagerOptions extends StorageUseOptions {
  readonly runtime: StorageUseOptions['runtime'] & Pick<ContainerRuntime, 'containerStats'>;
  readonly nodeName: string;
  readonly events: PodEventSink;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly room: FreeSpaceReader;
  /** Removes unused images. Absent if the node has no images. */
  readonly removeImages?: (() => Promise<unknown>) | undefined;
  /** The running pods. */
  pods(): readonly EvictablePod[];
}

/** The kubelet's monitoring interval. */
const POLL_MS = 10_000;
/** The pause after an eviction, in which that pod's resources are freed. */
const RELIEF_MS = 30_000;
/**
 * The pause after an attempt in which no pod could be evicted. It is long, because other programs
 * may keep the host's memory or disk full for days.
 */
const IN_VAIN_MS = 60_000;

export class EvictionManager implements Runnable {
  readonly #options: EvictionManagerOptions;
  readonly #abort = new AbortController();
  #flight: Promise<void> | undefined;
  #restUntilMs = -Infinity;

  constructor(options: EvictionManagerOptions) {
    this.#options = options;
  }

  async start(): Promise<void> {
    this.#flight = this.#repeat();
  }

  async stop(): Promise<void> {
    this.#abort.abort();
    await this.#flight;
  }

  async #repeat(): Promise<void> {
    const { signal } = this.#abort;
    const { clock, logger } = this.#options;
    for (;;) {
      await sleep(clock, POLL_MS, signal);
      if (signal.aborted) return;
      try {
        await this.#checkLimits();
        if (monotonicMs(clock) < this.#restUntilMs) continue;
        if (!(await this.#relieveMemory())) await this.#relieveDisk();
      } catch (error) {
        logger.warn('cannot check the resource usage of the node', { error: errorMessage(error) });
      }
    }
  }

  /**
   * Evicts pods that exceed their storage limits. Only pods with limits are measured, because
   * measuring reads whole directories.
   */
  async #checkLimits(): Promise<void> {
    const limited = this.#options.pods().filter(({ pod }) => hasStorageLimits(pod));
    const uses = await storageUse(
      this.#options,
      limited.map(({ pod }) => pod),
    );
    for (const [index, use] of uses.entries()) {
      const verdict = storageLimitFailure(use.pod, use);
      if (verdict) limited[index]?.evict(verdict);
    }
  }

  async #relieveMemory(): Promise<boolean> {
    const { room, runtime } = this.#options;
    const memory = await room.memory();
    if (!isUnderPressure(memory)) return false;
    const uses: PodResourceUsage<EvictablePod>[] = [];
    for (const owner of this.#options.pods()) {
      const containers = new Map<string, number>();
      for (const { id, name } of runningContainers(this.#options, owner.pod)) {
        containers.set(name, (await runtime.containerStats(id)).memoryBytes);
      }
      uses.push({ owner, pod: owner.pod, containers, elsewhere: 0 });
    }
    return this.#relieve('memory', memory, uses);
  }

  async #relieveDisk(): Promise<boolean> {
    const { room, removeImages } = this.#options;
    if (!isUnderPressure(await room.disk())) return false;
    await removeImages?.();
    const disk = await room.disk();
    if (!isUnderPressure(disk)) return false;
    const owners = this.#options.pods();
    const measured = await storageUse(
      this.#options,
      owners.map(({ pod }) => pod),
    );
    const uses = measured.flatMap(({ pod, emptyDirs, containers }, index) => {
      const owner = owners[index];
      const elsewhere = [...emptyDirs.values()].reduce((sum, bytes) => sum + bytes, 0);
      return owner ? [{ owner, pod, containers, elsewhere }] : [];
    });
    return this.#relieve('ephemeral-storage', disk, uses);
  }

  /** Evicts one pod at a time. */
  #relieve(
    resource: ScarceResource,
    room: FreeSpace,
    uses: readonly PodResourceUsage<EvictablePod>[],
  ): boolean {
    const { clock, events, nodeName } = this.#options;
    const eviction = planEviction(resource, room, uses);
    this.#restUntilMs = monotonicMs(clock) + (eviction ? RELIEF_MS : IN_VAIN_MS);
    if (!eviction) return false;
    // Node events use the node's name as its UID.
    const metadata = { name: nodeName, uid: nodeName };
    const node: KubernetesObject = { apiVersion: 'v1', kind: 'Node', metadata };
    const message = `Attempting to reclaim ${resource}`;
    events.event(node, 'Warning', { reason: 'EvictionThresholdMet', message });
    eviction.owner.evict(eviction.verdict);
    return true;
  }
}
