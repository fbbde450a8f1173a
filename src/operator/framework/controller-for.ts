// Defines an operator's controller from a kind of object, the resources that this kind owns, and a
// reconcile function. The controller's RBAC permissions are derived from this definition.
import { may, type Right } from '../../core/api/custom/rights.ts';
import { splitKey, type KubernetesObject } from '../../core/api/meta/object.ts';
import { isConflict } from '../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type {
  Controller,
  Reconcile,
  ReconcileResult,
} from '../../core/client/controller-context.ts';
import { createQueueController, WORKERS } from '../../core/client/controller.ts';
import type { Named } from '../../core/client/named-client.ts';
import { watchMapped, watchObjects, watchOwned } from '../../core/client/watches.ts';
import { BlockedError } from './blocked-error.ts';
import { withReconcileMetrics, publishQueueDepth } from './controller-metrics.ts';
import { FinalizerKeeper, type Finalizers } from './finalizer-keeper.ts';
import { objectGauges } from './object-gauges.ts';
import { reconcileContext, type NamedContext, type OperatorContext } from './reconcile-context.ts';

export interface Watched<T extends KubernetesObject = KubernetesObject> {
  readonly resource: ResourceDefinition<T>;
  /** Only the objects that match this selector are watched and kept in memory. */
  readonly labelSelector?: string;
  /**
   * Returns the keys (`namespace/name`) to reconcile when this object changes. `candidates` lists
   * the controller's objects in one namespace, or in all.
   */
  wakes(object: T, candidates: (namespace?: string) => KubernetesObject[]): Iterable<string>;
}

/**
 * Builds an entry of `watches`, for objects that matter to a controller although it does not own
 * them.
 */
export function watching<T extends KubernetesObject>(
  resource: ResourceDefinition<T>,
  options: Omit<Watched<T>, 'resource'>,
): Watched<T> {
  return { resource, ...options };
}

export interface ControllerForOptions<T extends KubernetesObject> {
  /**
   * The resources of the objects that it owns. A change to an owned object reconciles its owner.
   */
  readonly owns?: readonly ResourceDefinition[];
  /** Other resources to watch, from `watching`. */
  readonly watches?: readonly Watched[];
  /**
   * The permissions needed besides reading these resources, applying owned objects and writing the
   * status.
   */
  readonly uses?: readonly Right[];
  /** Objects handled at once; default 5. */
  readonly workers?: number;
  /**
   * Called when an object or one that it owns has changed, and never concurrently for one object.
   * The object comes from a cache and is read-only. An error causes a warning event and a retry
   * with back-off. Deleted objects cause no call; use `finalizers` for those.
   */
  readonly reconcile: (
    object: Named<T>,
    context: NamedContext<T>,
  ) => Promise<ReconcileResult | void>;
  /**
   * Cleanup functions by finalizer name, such as `example.com/disks`. Objects get the finalizers
   * before they are reconciled. For a terminating object, these functions run in order instead of
   * `reconcile`, each until it returns true. A function that returns false is called again a second
   * later, or when something changes.
   */
  readonly finalizers?: Finalizers<T>;
}

/**
 * Defines a controller for one resource. Pass the result to defineOperator or createOperator.
 *
 * @example
 * ```ts
 * import { configMaps, controllerFor, statefulSets } from 'ordinalset';
 *
 * // Keeps a ConfigMap with the size of each StatefulSet, which is deleted with the set.
 * export const controller = controllerFor(statefulSets, {
 *   owns: [configMaps],
 *   async reconcile(set, { own }) {
 *     const metadata = { name: `${set.metadata.name}-size` };
 *     await own(configMaps, { metadata, data: { replicas: String(set.spec?.replicas) } });
 *   },
 * });
 * ```
 */
export function controllerFor<T extends KubernetesObject>(
  resource: ResourceDefinition<T>,
  options: ControllerForOptions<T>,
): ((context: OperatorContext) => Controller) & Record<'rights' | 'uses', readonly Right[]> {
  const create = (context: OperatorContext) => createFor(resource, options, context);
  return Object.assign(create, { rights: rightsFor(resource, options), uses: options.uses ?? [] });
}

function rightsFor<T extends KubernetesObject>(
  resource: ResourceDefinition<T>,
  { owns = [], watches = [], uses = [], finalizers = {} }: ControllerForOptions<T>,
): Right[] {
  const read = [resource, ...owns, ...watches.map((watched) => watched.resource)];
  return [
    ...read.map((definition) => may(definition, 'get', 'list', 'watch')),
    ...owns.map((owned) => may(owned, 'create', 'patch')),
    ...(resource.subresources.includes('status') ? [may([resource, 'status'], 'update')] : []),
    // OpenShift requires this permission for setting `blockOwnerDeletion`.
    ...(owns.length > 0 ? [may([resource, 'finalizers'], 'update')] : []),
    ...(Object.keys(finalizers).length > 0 ? [may(resource, 'update')] : []),
    ...uses,
  ];
}

function createFor<T extends KubernetesObject>(
  resource: ResourceDefinition<T>,
  options: ControllerForOptions<T>,
  context: OperatorContext,
): Controller {
  const { owns = [], watches = [], workers = WORKERS } = options;
  const { clock, logger, metrics, informers } = context;
  const name = resource.singular;
  const informer = informers.informer(resource);
  const owned = owns.map((definition) => informers.informer(definition));
  const candidates = (namespace?: string) => informer.lister.list(namespace);
  const watched = watches.map((watch) => {
    const { labelSelector } = watch;
    const other = informers.informer(watch.resource, labelSelector ? { labelSelector } : {});
    return { other, watch: watchMapped(other, (object) => watch.wakes(object, candidates)) };
  });
  const caches = [informer, ...owned, ...watched.map(({ other }) => other)];
  const finalizers = new FinalizerKeeper(context.client.resource(resource), options.finalizers);
  const publish = objectGauges(metrics, resource.kind);
  const reconcile: Reconcile = async (key, signal) => {
    const object = informer.lister.get(splitKey(key)) as Named<T> | undefined;
    if (!object) {
      publish(key, []);
      controller.cancelDelayed(key);
      return finalizers.forget(key);
    }
    const setGauges = publish.bind(undefined, key);
    const call = reconcileContext(context, { resource, object, owns, caches, signal, setGauges });
    try {
      if (finalizers.isKept(key, object)) return await options.reconcile(object, call);
      return await finalizers.handle(key, object, call);
    } catch (error) {
      // A conflict only means that the cache was behind.
      if (!signal.aborted && !isConflict(error))
        context.recorder.event(object, 'Warning', eventOf(error));
      throw error;
    }
  };
  const controller = createQueueController({
    name,
    clock,
    logger,
    metrics,
    workers,
    watches: [
      watchObjects(informer),
      ...owned.map((one) => watchOwned(one, resource)),
      ...watched.map(({ watch }) => watch),
    ],
    tracesAll: true,
    reconcile: metrics
      ? withReconcileMetrics(reconcile, { name, metrics, clock, workers })
      : reconcile,
  });
  if (metrics) publishQueueDepth(controller, name, metrics);
  return controller;
}

function eventOf(error: unknown) {
  const reason = error instanceof BlockedError ? error.waiting.reason : 'ReconcileFailed';
  return { reason, message: errorMessage(error) };
}
