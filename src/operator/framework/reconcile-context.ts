// The context that `reconcile` receives with its object.
import type { ObjectMeta } from '../../core/api/generated/types.ts';
import { jsonEqual } from '../../core/api/meta/json-equal.ts';
import {
  controllerReference,
  isControlledBy,
  nameOf,
  namespacedName,
  uidOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { groupVersion, type ResourceDefinition } from '../../core/api/resource-definition.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { HttpConnection } from '../../core/client/connection/http-transport.ts';
import type { ControllerContext, EventRecorder } from '../../core/client/controller-context.ts';
import type { Informer, Lister } from '../../core/client/informer.ts';
import type { Named, NamedClient } from '../../core/client/named-client.ts';
import type { Transport } from '../../core/client/transport.ts';
import type { Gauge } from './object-gauges.ts';

export interface OperatorContext extends ControllerContext {
  readonly recorder: EventRecorder;
  /** The operator's name, which is the field manager of `own`. */
  readonly operatorName?: string;
  readonly connection?: HttpConnection | undefined;
  /** With leader election: wraps a transport to another cluster, so only the leader writes. */
  readonly whileLeading?: (transport: Transport) => Transport;
}

type StatusOf<T> = T extends { status?: infer Status } ? NonNullable<Status> : never;

export interface ReconcileContext<
  T extends KubernetesObject = KubernetesObject,
> extends OperatorContext {
  /** Aborted when the operator stops or loses its lease. */
  readonly signal: AbortSignal;
  /** For `execInPod` and `connectToPod`. */
  readonly connection: HttpConnection;
  /**
   * Applies an object of a resource in `owns`. The reconciled object becomes its owner, and
   * provides the default name and namespace. Fields that were applied earlier and are now omitted
   * are removed. An existing object of that name is taken over, with a warning event, unless you
   * call `refuseForeign` first.
   */
  readonly own: <O extends KubernetesObject>(
    resource: ResourceDefinition<O>,
    object: Omit<NoInfer<O>, keyof KubernetesObject> & { readonly metadata?: ObjectMeta },
  ) => Promise<Named<O>>;
  /**
   * Returns the cache of a resource, which is read without an API request. The resource must be the
   * controller's own, or be listed in `owns` or `watches`.
   */
  readonly cached: <O extends KubernetesObject>(
    resource: ResourceDefinition<O>,
  ) => Lister<Named<O>>;
  /**
   * Writes the status if it differs. Throws a conflict when the object has changed since it was
   * read.
   */
  readonly writeStatus: (status: StatusOf<T>) => Promise<void>;
  /** Replaces this object's series in `/metrics`. They are removed when it is deleted. */
  readonly setGauges: (gauges: readonly Gauge[]) => void;
}

/** What `reconcile` receives. A `ReconcileContext` that a program builds may have any client. */
export interface NamedContext<T extends KubernetesObject> extends ReconcileContext<T> {
  readonly client: NamedClient;
}

interface Call<T extends KubernetesObject> extends Pick<ReconcileContext, 'setGauges'> {
  readonly resource: ResourceDefinition<T>;
  readonly object: T;
  readonly owns: readonly ResourceDefinition[];
  readonly caches: readonly Pick<Informer<KubernetesObject>, 'resource' | 'lister'>[];
  readonly signal: AbortSignal;
}

/** A placeholder that throws when it is used, before any request is sent. */
const NO_CONNECTION: HttpConnection = {
  server: 'https://no-connection.invalid',
  identity() {
    const action =
      'pass the `connection` of openCluster() or of the control plane to createOperator';
    throw new OrdinalError('ORD_OPERATOR', 'this operator has no connection', { action });
  },
};

export function reconcileContext<T extends KubernetesObject>(
  context: OperatorContext,
  { resource, object, owns, caches, signal, setGauges }: Call<T>,
): NamedContext<T> {
  const { recorder, operatorName: fieldManager = resource.singular } = context;
  const client = context.client as NamedClient;
  const cached = <O extends KubernetesObject>(wanted: ResourceDefinition<O>) => {
    const cache = caches.find((informer) => isSame(informer.resource, wanted));
    if (!cache) throw undeclared(wanted, '`owns` or `watches`');
    return cache.lister as Lister<Named<O>>;
  };
  let newest: T & { status?: unknown } = object;
  return {
    ...context,
    client,
    cached,
    signal,
    setGauges,
    connection: context.connection ?? NO_CONNECTION,
    async own<O extends KubernetesObject>(owned: ResourceDefinition<O>, parts: object) {
      if (!owns.some((definition) => isSame(definition, owned))) throw undeclared(owned, '`owns`');
      const { name, namespace } = object.metadata;
      const metadata = {
        name,
        ...(owned.namespaced && { namespace }),
        ...(parts as Partial<O>).metadata,
        ownerReferences: [controllerReference(object)],
      };
      const whole = { apiVersion: groupVersion(owned), kind: owned.kind, ...parts, metadata };
      const before = cached(owned).get(namespacedName(whole));
      const applied = await client
        .resource(owned)
        .apply(whole as O, { fieldManager, force: true, signal });
      if (before && uidOf(before) === uidOf(applied) && !isControlledBy(before, object)) {
        const message = `${owned.kind} ${nameOf(applied)} already existed. This ${resource.kind} has taken it over, and deleting the ${resource.kind} now deletes it too`;
        recorder.event(object, 'Warning', { reason: 'TookOver', message });
      }
      return applied;
    },
    async writeStatus(status) {
      // Compares without undefined fields, as the server would store the status.
      if (jsonEqual(JSON.parse(JSON.stringify(status)), newest.status)) return;
      newest = await client.resource(resource).updateStatus({ ...newest, status }, { signal });
    },
  };
}

function isSame(a: ResourceDefinition, b: ResourceDefinition): boolean {
  return a.resource === b.resource && groupVersion(a) === groupVersion(b);
}

function undeclared({ resource }: ResourceDefinition, where: string): OrdinalError {
  const action = `list the resource in ${where} of controllerFor`;
  return new OrdinalError('ORD_OPERATOR', `the controller does not watch ${resource}`, { action });
}
