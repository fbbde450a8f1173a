// The informer interfaces, which shared-informer.ts implements.
import type { KubernetesObject } from '../api/meta/object.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import type { Runnable } from '../base/runnable.ts';
import type { ListSelection } from './client.ts';

export interface EventHandler<T> {
  /** Also called for every object already in the cache when the handler is added. */
  add?(object: T): void;
  /**
   * Called only for real changes. An object recreated with the same name is a delete and an add.
   */
  update?(previous: T, object: T): void;
  /** `object` is the last state known (after a re-list possibly not the very last one). */
  delete?(object: T): void;
}

/** Reads from an informer's cache. Objects are deeply frozen. */
export interface Lister<T> {
  get(name: { namespace?: string | undefined; name: string }): T | undefined;
  /** All objects, of one namespace if given, in no particular order. */
  list(namespace?: string): T[];
  /** Objects whose index function gave `value`; see Informer.addIndex. */
  byIndex(index: string, value: string): T[];
}

export interface InformerFailure {
  readonly message: string;
  readonly forMs: number;
}

export interface InformerSelection extends Pick<
  ListSelection,
  'namespace' | 'labelSelector' | 'fieldSelector'
> {
  /**
   * Returns what the cache keeps of an object, which must include its name, namespace, UID and
   * resourceVersion. It may be called again with its own result, and for an object without a kind.
   * Only callers that pass the same function share an informer.
   */
  trim?: <T extends KubernetesObject>(object: T) => T;
}

/**
 * Keeps a cache of one resource in sync with the server. It recovers from connection resets, 410
 * responses and silent watches. `start()` resolves at once, even if the server is not up yet, so
 * use `synced()` to wait for the data.
 */
export interface Informer<T extends KubernetesObject> extends Runnable {
  readonly resource: ResourceDefinition<T>;
  readonly lister: Lister<T>;
  /** True once the first complete list is in the cache and was handed to the handlers. */
  readonly hasSynced: boolean;
  /** Newest resourceVersion that the cache is known to include (bookmarks count). */
  readonly resourceVersion: string;
  /** Why the cache is not following the server, and for how long. Undefined while it is. */
  readonly failure?: InformerFailure | undefined;
  /** Resolves when hasSynced turns true. */
  synced(): Promise<void>;
  /** Handlers run synchronously, in order; what they throw is logged. Returns the unsubscriber. */
  addEventHandler(handler: EventHandler<T>): () => void;
  /**
   * Adds an index, and indexes the existing objects at once. `values` returns an object's index
   * values. If an index of this name exists already, the call is ignored, so name an index after
   * what it does.
   */
  addIndex(index: string, values: (object: T) => readonly string[]): void;
}

/**
 * One informer per resource and selection, shared by all controllers of a process. Informers asked
 * for after start() start by themselves.
 */
export interface InformerFactory extends Runnable {
  informer<T extends KubernetesObject>(
    resource: ResourceDefinition<T>,
    selection?: InformerSelection,
  ): Informer<T>;
  /** The informers that were asked for before start(). */
  initial?(): readonly Informer<KubernetesObject>[];
}
