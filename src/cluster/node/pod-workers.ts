// The pod workers of a node. A pod waits until any earlier pod of the same name is gone.
import type { Pod } from '../../core/api/generated/types.ts';
import { keyOf, uidOf } from '../../core/api/meta/object.ts';
import { PodWorker, type PodWorkerOptions } from './pod-worker.ts';
import type { ContainerRuntime } from './runtime/runtime.ts';
import type { MountedClaimPath } from './usage-meter.ts';

export class PodWorkers {
  readonly #runtime: ContainerRuntime;
  readonly #workers = new Map<string, PodWorker>();

  constructor(runtime: ContainerRuntime) {
    this.#runtime = runtime;
  }

  /** Starts or updates the worker of a pod of this node. */
  seen(pod: Pod, options: PodWorkerOptions): void {
    const known = this.#workers.get(uidOf(pod));
    if (known !== undefined) return known.update(pod);
    const worker = new PodWorker(options, pod);
    this.#workers.set(uidOf(pod), worker);
    worker.poke();
  }

  /** The pod was deleted from the API. */
  deleted(pod: Pod): void {
    this.#workers.get(uidOf(pod))?.remove();
  }

  has(uid: string): boolean {
    return this.#workers.has(uid);
  }

  poke(uid: string): void {
    this.#workers.get(uid)?.poke();
  }

  pokeAll(): void {
    for (const worker of this.#workers.values()) worker.poke();
  }

  /** `sandboxId` is given for a removed container, which the runtime no longer lists. */
  containerChanged(containerId: string, sandboxId?: string): void {
    const container = this.#runtime.listContainers().find(({ id }) => id === containerId);
    const own = sandboxId ?? container?.sandboxId;
    const sandbox = this.#runtime.listPodSandboxes().find(({ id }) => id === own);
    if (sandbox !== undefined) this.poke(sandbox.uid);
  }

  /** The workers whose pods hold node resources. */
  occupying(): PodWorker[] {
    return [...this.#workers.values()].filter((worker) => worker.occupies);
  }

  /** The other pods that hold node resources, with their allocated resources. */
  beside(pod: Pod): Pod[] {
    const others = this.occupying().filter(({ uid }) => uid !== uidOf(pod));
    return others.map((worker) => worker.pod);
  }

  /** Whether an earlier pod of the same name still runs. The two must never run at once. */
  hasPredecessor(pod: Pod): boolean {
    const uid = uidOf(pod);
    const key = keyOf(pod);
    return [...this.#workers.values()].some(
      (worker) => worker.key === key && worker.uid !== uid && !worker.finished,
    );
  }

  /**
   * Removes the worker of a pod that has been cleaned up, and wakes any new pod of the same name.
   */
  forget(pod: Pod): void {
    this.#workers.delete(uidOf(pod));
    const key = keyOf(pod);
    for (const worker of this.#workers.values()) if (worker.key === key) worker.poke();
  }

  claimsOf(uid: string): MountedClaimPath[] {
    return this.#workers.get(uid)?.claims ?? [];
  }

  /** Stops the workers and leaves the pods running. */
  async stop(): Promise<void> {
    await Promise.all([...this.#workers.values()].map((worker) => worker.stop()));
    this.#workers.clear();
  }
}
