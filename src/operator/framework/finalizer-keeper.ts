// Puts finalizers on objects, and takes each off when its work is done.
import {
  addFinalizer,
  containsFinalizer,
  removeFinalizer,
} from '../../core/api/meta/finalizers.ts';
import { isTerminating, type KubernetesObject } from '../../core/api/meta/object.ts';
import type { ResourceClient } from '../../core/client/client.ts';
import type { ReconcileResult } from '../../core/client/controller-context.ts';
import type { Named } from '../../core/client/named-client.ts';
import type { ReconcileContext } from './reconcile-context.ts';

export type Finalizers<T extends KubernetesObject> = Readonly<
  Record<string, (object: Named<T>, context: ReconcileContext<T>) => Promise<boolean>>
>;

const ASK_AGAIN_MS = 1_000;

export class FinalizerKeeper<T extends KubernetesObject> {
  readonly #api: ResourceClient<T>;
  readonly #finalizers: Finalizers<T>;
  /**
   * By key, the resourceVersion that our own write has superseded. A cached object with that
   * version is skipped, because the pending watch event triggers another reconciliation.
   */
  readonly #outdated = new Map<string, string | undefined>();

  constructor(api: ResourceClient<T>, finalizers: Finalizers<T> = {}) {
    this.#api = api;
    this.#finalizers = finalizers;
  }

  forget(key: string): void {
    this.#outdated.delete(key);
  }

  /** True if the object needs no finalizer work, and so can be reconciled. */
  isKept(key: string, object: T): boolean {
    const names = Object.keys(this.#finalizers);
    if (names.length === 0) return true;
    if (this.#isOutdated(key, object) || isTerminating(object)) return false;
    return names.every((name) => containsFinalizer(object, name));
  }

  async handle(
    key: string,
    object: T,
    context: ReconcileContext<T>,
  ): Promise<ReconcileResult | void> {
    if (this.#isOutdated(key, object)) return undefined;
    const names = Object.keys(this.#finalizers);
    if (!isTerminating(object)) return this.#write(key, object, names.reduce(addFinalizer, object));
    const name = names.find((candidate) => containsFinalizer(object, candidate));
    if (name === undefined) return undefined;
    const isDone = await this.#finalizers[name]?.(object as Named<T>, context);
    if (!isDone) return { requeueAfterMs: ASK_AGAIN_MS };
    return this.#write(key, object, removeFinalizer(object, name));
  }

  #isOutdated(key: string, { metadata }: T): boolean {
    return this.#outdated.has(key) && this.#outdated.get(key) === metadata.resourceVersion;
  }

  async #write(key: string, object: T, changed: T): Promise<void> {
    await this.#api.update(changed);
    this.#outdated.set(key, object.metadata.resourceVersion);
  }
}
