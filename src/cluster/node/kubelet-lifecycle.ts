// Starts and stops the parts of a kubelet in order, and connects the events that sync its pods.
import { mkdir } from 'node:fs/promises';
import type { Pod, Service } from '../../core/api/generated/types.ts';
import type { Clock } from '../../core/base/clock.ts';
import type { Logger } from '../../core/base/logger.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import type { Informer } from '../../core/client/informer.ts';
import { machineCapacity } from './node-facts.ts';
import { OrphanCleaner } from './orphan-cleaner.ts';
import type { PodWorkerOptions } from './pod-worker.ts';
import type { PodWorkers } from './pod-workers.ts';
import type { ContainerRuntime } from './runtime/runtime.ts';

export interface KubeletParts {
  readonly nodeName: string;
  readonly stateDir: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly runtime: ContainerRuntime;
  readonly pods: Informer<Pod>;
  readonly services: Informer<Service>;
  readonly workers: PodWorkers;
  readonly recorder: Runnable;
  readonly statuses: { stop(): Promise<void> };
  readonly garbage: Runnable | undefined;
  readonly guard: Runnable;
  /** The CSI component. Undefined if the runtime gives pods no mounts of their own. */
  readonly csi: Runnable | undefined;
  readonly logs: Runnable | undefined;
  /** Overrides the capacity of the machine. */
  readonly capacity: Readonly<Record<string, string>> | undefined;
  /** Creates the component that registers the node and reports its status. */
  makeKeeper(capacity: Record<string, string>): Runnable;
  workerOptions(allocatable: Record<string, string>): PodWorkerOptions;
}

/**
 * `start()` resolves once the node is registered and its running pods are adopted. `stop()` leaves
 * the pods running.
 */
export class KubeletLifecycle implements Runnable {
  /**
   * Resolves when the node's pods have been listed, or when it is clear that they never will be.
   */
  readonly known: Promise<void>;
  /**
   * Resolves when the runtime has adopted its existing containers, or when it is clear that it
   * never will.
   */
  readonly adopted: Promise<void>;
  readonly #parts: KubeletParts;
  #resolveAdopted = () => {};
  #resolveKnown = () => {};
  #keeper: Runnable | undefined;
  #orphans: OrphanCleaner | undefined;
  #closers: (() => void)[] = [];
  #isStopped = false;

  constructor(parts: KubeletParts) {
    this.#parts = parts;
    this.known = new Promise((resolve) => (this.#resolveKnown = resolve));
    this.adopted = new Promise((resolve) => (this.#resolveAdopted = resolve));
  }

  async start(): Promise<void> {
    const { nodeName, stateDir, runtime, logger, recorder, pods, services } = this.#parts;
    await mkdir(stateDir, { recursive: true })
      .then(() => runtime.start())
      .finally(this.#resolveAdopted);
    await this.#parts.logs?.start();
    await recorder.start();
    const capacity = { ...(await machineCapacity(stateDir)), ...this.#parts.capacity };
    this.#keeper = this.#parts.makeKeeper(capacity);
    // Accepts connections before the node is registered, because the registration may have to pass
    // a webhook that runs on this node.
    const known = pods.synced().then(this.#resolveKnown);
    await Promise.all([this.#keeper.start(), known, services.synced()]);
    if (this.#isStopped) return; // stopped while the API server was unreachable
    await this.#parts.csi?.start();
    const options = this.#parts.workerOptions(capacity);
    this.#closers = this.#listen(options);
    const isKnown = (uid: string) => this.#parts.workers.has(uid);
    this.#orphans = new OrphanCleaner({ ...options, isKnown });
    await this.#orphans.start();
    await this.#parts.garbage?.start();
    await this.#parts.guard.start();
    logger.info('kubelet started', { node: nodeName, runtime: runtime.name });
  }

  async stop(): Promise<void> {
    const { runtime, workers, recorder, statuses, garbage, guard, csi } = this.#parts;
    this.#isStopped = true;
    this.#resolveKnown();
    for (const close of this.#closers) close();
    this.#closers = [];
    await Promise.all([this.#keeper?.stop(), garbage?.stop(), guard.stop()]);
    await this.#orphans?.stop();
    await workers.stop();
    await csi?.stop();
    await statuses.stop();
    await recorder.stop();
    await this.#parts.logs?.stop();
    await runtime.stop();
  }

  /** Subscribes to the events that sync pods, and returns the unsubscribers. */
  #listen(options: PodWorkerOptions): (() => void)[] {
    const { clock, runtime, pods, workers } = this.#parts;
    return [
      // Syncs all pods after a clock jump, because their deadlines are wall-clock times.
      clock.onJump?.(() => workers.pokeAll()) ?? (() => {}),
      runtime.onContainerChange((id, sandboxId) => workers.containerChanged(id, sandboxId)),
      pods.addEventHandler({
        add: (pod) => workers.seen(pod, options),
        update: (_previous, pod) => workers.seen(pod, options),
        delete: (pod) => workers.deleted(pod),
      }),
    ];
  }
}
