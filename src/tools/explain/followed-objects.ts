// Watches several resources and reports each change, including changes that were missed while the
// cluster was unreachable.
import { keyOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { isForbidden, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import type { Clock } from '../../core/base/clock.ts';
import { silentLogger } from '../../core/base/logger.ts';
import type { Random } from '../../core/base/random.ts';
import type { Client } from '../../core/client/client.ts';
import { Reflector } from '../../core/client/reflector.ts';

interface FollowOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly random: Random;
  /** Undefined for all namespaces. */
  readonly namespace: string | undefined;
  /** Called for each change after the initial list, once the cached lists include it. */
  readonly changed: (
    before: KubernetesObject | undefined,
    after: KubernetesObject | undefined,
  ) => void;
}

export class FollowedObjects {
  readonly #options: FollowOptions;
  readonly #objects = new Map<ResourceDefinition, Map<string, KubernetesObject>>();
  /** Built on demand, and cached until the next change. */
  readonly #lists = new Map<ResourceDefinition, KubernetesObject[]>();
  #reflectors: Reflector<KubernetesObject>[] = [];
  readonly #listed = new Map<ResourceDefinition, () => void>();

  constructor(options: FollowOptions) {
    this.#options = options;
  }

  /**
   * Resolves after the initial sync with the names of forbidden resources. Throws StatusError if
   * the first resource is forbidden, and passes on transport errors.
   */
  async start(resources: readonly ResourceDefinition[]): Promise<string[]> {
    const unread: string[] = [];
    const lists = resources.map(async (resource, index) => {
      try {
        await this.#options.client
          .resource(resource)
          .list({ ...this.#selection(resource), limit: 1 });
      } catch (error) {
        if (index === 0 || !isNotFoundOrForbidden(error)) throw error;
        if (isForbidden(error)) unread.push(resource.resource);
        return [];
      }
      return [resource];
    });
    const readable = (await Promise.all(lists)).flat();
    const listed = readable.map(
      (resource) => new Promise<void>((resolve) => this.#listed.set(resource, resolve)),
    );
    await this.reconnect();
    await Promise.all(listed);
    return unread.toSorted();
  }

  /** Restarts the watches immediately. Their own back-off can take up to a minute. */
  async reconnect(): Promise<void> {
    await this.stop();
    this.#reflectors = [...this.#listed.keys()].map((resource) => this.#reflect(resource));
    await Promise.all(this.#reflectors.map((reflector) => reflector.start()));
  }

  async stop(): Promise<void> {
    await Promise.all(this.#reflectors.splice(0).map((reflector) => reflector.stop()));
  }

  /** Returns undefined if the resource is not watched. */
  list<T extends KubernetesObject>(resource: ResourceDefinition<T>): readonly T[] | undefined {
    const objects = this.#objects.get(resource);
    if (objects && !this.#lists.has(resource)) this.#lists.set(resource, [...objects.values()]);
    return this.#lists.get(resource) as T[] | undefined;
  }

  count(resource: ResourceDefinition): number {
    return this.#objects.get(resource)?.size ?? 0;
  }

  #selection({ namespaced }: ResourceDefinition): { namespace?: string } {
    const { namespace } = this.#options;
    return namespaced && namespace !== undefined ? { namespace } : {};
  }

  #reflect(resource: ResourceDefinition): Reflector<KubernetesObject> {
    const { client, clock, random } = this.#options;
    const sink = {
      replace: (objects: readonly KubernetesObject[]) => this.#replace(resource, objects),
      apply: (type: string, object: KubernetesObject) =>
        this.#put(resource, keyOf(object), type === 'DELETED' ? undefined : object),
      progress: () => {},
    };
    const selection = this.#selection(resource);
    return new Reflector({
      client,
      clock,
      random,
      logger: silentLogger,
      resource,
      selection,
      sink,
    });
  }

  #replace(resource: ResourceDefinition, objects: readonly KubernetesObject[]): void {
    const known = this.#objects.get(resource);
    const now = new Map(objects.map((object) => [keyOf(object), object]));
    if (!known) this.#objects.set(resource, now);
    for (const key of known ? new Set([...known.keys(), ...now.keys()]) : []) {
      this.#put(resource, key, now.get(key));
    }
    this.#listed.get(resource)?.();
  }

  #put(resource: ResourceDefinition, key: string, after: KubernetesObject | undefined): void {
    const objects = this.#objects.get(resource);
    const before = objects?.get(key);
    const isSame = (field: 'uid' | 'resourceVersion') =>
      before?.metadata[field] === after?.metadata[field];
    if (isSame('uid') && isSame('resourceVersion')) return;
    if (after) objects?.set(key, after);
    else objects?.delete(key);
    this.#lists.delete(resource);
    this.#options.changed(before, after);
  }
}
