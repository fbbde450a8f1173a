// The objects of one resource, as far as the user may list them, kept in sync with the server.
import { keyOf, uidOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { isNotFound, StatusError } from '../../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { InformerFactoryOptions } from '../../../core/client/informer-factory.ts';
import { ObjectCache } from '../../../core/client/object-cache.ts';
import { Reflector } from '../../../core/client/reflector.ts';

export interface WatchScope {
  /** The context's namespace, which is shown if the user may not list all namespaces. */
  readonly namespace: string;
  /** The user has asked for that namespace alone. */
  readonly isOneNamespace: boolean;
}

export type WatchOptions = InformerFactoryOptions & WatchScope;

type Selection = { readonly namespace?: string };

export interface Change<T> {
  /** For a deleted object, its last state. */
  readonly object: T;
  readonly isGone: boolean;
  /** Undefined for a new object. */
  readonly before: T | undefined;
}

type Listener<T> = (change: Change<T>) => void;

/**
 * An informer that can be restarted without losing its cached objects. Without a restart, its
 * back-off after an outage would keep the page waiting for up to a minute.
 */
export class WatchedKind<T extends KubernetesObject> {
  readonly resource: ResourceDefinition<T>;
  access: 'unknown' | 'watched' | 'refused' | 'not served' = 'unknown';
  /** The server's error, if the resource is not watched. */
  refusal: StatusError | undefined;
  /** Set when only one namespace is watched. */
  namespace: string | undefined;
  readonly #cache = new ObjectCache<T>();
  readonly lister = this.#cache.lister;
  readonly #options: WatchOptions;
  readonly #listeners: Listener<T>[] = [];
  readonly #byNamespace = new Map<string, readonly T[]>();
  #reflector: Reflector<T> | undefined;
  #isStopped = false;
  #hasSynced = false;

  constructor(resource: ResourceDefinition<T>, options: WatchOptions) {
    this.resource = resource;
    this.#options = options;
  }

  /** True when there is nothing more to wait for. */
  get isSettled(): boolean {
    return this.access === 'watched' ? this.#hasSynced : this.access !== 'unknown';
  }

  addIndex(name: string, values: (object: T) => readonly string[]): void {
    this.#cache.addIndex(name, values);
  }

  listen(listener: Listener<T>): void {
    this.#listeners.push(listener);
  }

  /** Returns the same array until its content changes. '' selects all namespaces. */
  list(namespace = ''): readonly T[] {
    const list = this.#byNamespace.get(namespace) ?? this.lister.list(namespace);
    this.#byNamespace.set(namespace, list);
    return list;
  }

  /**
   * Returns undefined if the user may not list the objects, so that explanations do not assume that
   * there are none.
   */
  known(namespace = ''): readonly T[] | undefined {
    const isCovered = this.namespace === undefined || this.namespace === namespace;
    return this.access === 'watched' && isCovered ? this.list(namespace) : undefined;
  }

  /**
   * Determines the permitted scope and starts or restarts the watch. Throws when the server does
   * not answer.
   */
  async connect(scope: WatchScope, onSynced: () => void): Promise<void> {
    if (this.access !== 'watched') await this.#findAccess(scope);
    await this.#reflector?.stop();
    if (this.#isStopped) return;
    if (this.access !== 'watched') return onSynced();
    const selection = this.namespace === undefined ? {} : { namespace: this.namespace };
    const { client, clock, random, logger } = this.#options;
    this.#reflector = new Reflector<T>({
      client,
      clock,
      random,
      logger,
      selection,
      resource: this.resource,
      sink: {
        replace: (objects) => {
          this.#replace(objects);
          this.#hasSynced = true;
          onSynced();
        },
        apply: (type, object) => (type === 'DELETED' ? this.#remove(object) : this.#store(object)),
        progress: () => {},
      },
    });
    await this.#reflector.start();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#reflector?.stop();
  }

  async #findAccess({ namespace, isOneNamespace }: WatchScope): Promise<void> {
    const own = this.resource.namespaced ? [{ namespace }] : [];
    const selections: Selection[] = isOneNamespace && own.length > 0 ? own : [{}, ...own];
    for (const selection of selections) {
      try {
        await this.#options.client.resource(this.resource).list({ ...selection, limit: 1 });
        this.access = 'watched';
        this.namespace = selection.namespace;
        return;
      } catch (error) {
        // Other errors, such as a webhook that is down, must not keep the dashboard from showing
        // other kinds.
        if (!(error instanceof StatusError) || error.code === 401) throw error;
        this.refusal = error;
      }
    }
    this.access = isNotFound(this.refusal) ? 'not served' : 'refused';
  }

  #replace(objects: readonly T[]): void {
    const keys = new Set(objects.map(keyOf));
    for (const known of this.lister.list()) if (!keys.has(keyOf(known))) this.#remove(known);
    for (const object of objects) this.#store(object);
  }

  #store(whole: T): void {
    const known = this.#cache.get(keyOf(whole));
    if (known && uidOf(known) !== uidOf(whole)) this.#remove(known);
    else if (known?.metadata.resourceVersion === whole.metadata.resourceVersion) return;
    // `managedFields` is half of a pod's size, and no view shows it.
    const { managedFields: _, ...metadata } = whole.metadata;
    const object = { ...whole, metadata };
    this.#tell({ object, isGone: false, before: this.#cache.set(object) });
  }

  #remove(object: T): void {
    const known = this.#cache.delete(keyOf(object));
    if (known) this.#tell({ object: known, isGone: true, before: known });
  }

  #tell(change: Change<T>): void {
    this.#byNamespace.delete('');
    this.#byNamespace.delete(change.object.metadata.namespace ?? '');
    for (const listener of this.#listeners) listener(change);
  }
}
