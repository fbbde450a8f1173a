// Serves the Ingresses and Gateways of Ordinal's classes. One plan covers them all; it is passed to
// the listeners and then written to the objects' status.
import {
  gatewayClasses,
  gateways,
  grpcRoutes,
  httpRoutes,
  referenceGrants,
} from '../../../core/api/gateway/gateway-resources.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { GATEWAY_CONTROLLER, isOwnIngress } from '../../../core/api/networking/own-classes.ts';
import { ingressClasses, ingresses } from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext, Watch } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import { watchMapped } from '../../../core/client/watches.ts';
import { HttpListeners, type PortListenersOptions, type ListenerPorts } from './http-listeners.ts';
import { planGateways } from './plan/plan-gateways.ts';
import { planIngress } from './plan/plan-ingress.ts';
import { gatewayPorts, sharedPortRoutes } from './plan/plan-ports.ts';
import { oldestFirst } from './plan/routing-lookups.ts';
import { ReconcileThrottle } from './reconcile-throttle.ts';
import { createRoutingLookupReader, type RoutingLookupReader } from './routing-lookup-reader.ts';
import { StatusWriter, type ServedRoutes } from './status-writer.ts';

export interface HttpRoutingOptions extends PortListenersOptions {
  /** For a cluster in a container, the ports that are in use on the host. */
  readonly takenPorts: readonly number[];
  readonly arePodsPlain: boolean;
  readonly servesIngresses: boolean;
  readonly servesGateways: boolean;
  /** Called with the open ports whenever they may have changed. */
  readonly onPorts: (ports: ListenerPorts) => void;
}

/**
 * Planning routes and writing statuses have separate queue keys, so that no HTTP request waits for
 * a status write.
 */
const PLAN = 'plan';
const STATUS = 'status';
/** The retry interval for a port that another program uses. */
const AGAIN_MS = 15_000;
/** How long to wait for an informer to sync. An in-process list takes milliseconds. */
const DEFINITION_MS = 2000;

/**
 * Creates the controller for Ingresses and Gateways. The regex engine must be loaded first.
 * `start()` throws OrdinalError if a port that the user specified cannot be opened.
 */
export function createHttpRouting(
  context: ControllerContext,
  options: HttpRoutingOptions,
): Runnable {
  const { client, informers, clock, logger } = context;
  const recorder = createEventRecorder({ ...context, component: 'ingress-controller' });
  const writer = new StatusWriter(client, recorder);
  const facts = createRoutingLookupReader(informers, { ...options, key: PLAN });
  const claimOn = (port: number) =>
    options.takenPorts.includes(port) ? 'the machine around the container' : facts.claimOn(port);
  const listeners = new HttpListeners(options, claimOn);
  const { watches, plan } = createPlanner(context, facts, options);
  const share = new ReconcileThrottle(clock);
  let served: ServedRoutes | undefined;

  const serve = async () => {
    if (share.waitMs > 0) return { requeueAfterMs: share.waitMs };
    const next = share.count(plan);
    served = undefined; // the listeners are about to change
    await listeners.settleShared(next.ingresses.length + next.gateways.length > 0);
    share.count(() => listeners.serveShared((scheme) => sharedPortRoutes(scheme, next)));
    options.onPorts(listeners.ports);
    const areOpen = await listeners.serveOwn(
      next.gateways.flatMap((gateway) => gatewayPorts(gateway, listeners.ports)),
    );
    served = next;
    controller.enqueue(STATUS);
    return areOpen ? {} : { requeueAfterMs: AGAIN_MS };
  };
  const tell = async () => {
    const whyClosed = listeners.whyClosed.bind(listeners);
    const opened = { ports: listeners.ports, whyClosed, now: formatTime(clock.now()) };
    await share.count(() => served && writer.write(served, opened));
  };
  const controller = createController({
    name: 'http-routing',
    reconcile: (key) => (key === PLAN ? serve() : tell()),
    watches: [...watches, ...facts.watches],
    clock,
    logger,
  });
  return {
    async start() {
      await listeners.openAsked();
      options.onPorts(listeners.ports);
      await recorder.start();
      controller.enqueue(PLAN);
      await controller.start();
    },
    async stop() {
      await controller.stop();
      listeners.stop();
      await recorder.stop();
    },
  };
}

/** Waits with a timeout, so that a deleted CRD does not block the other kinds forever. */
function syncedOrGone(informer: Watch['informer'], clock: Clock): Promise<void> {
  return new Promise((resolve) => {
    const timer = clock.schedule(DEFINITION_MS, resolve);
    void informer.synced().then(() => resolve(timer.cancel()));
  });
}

function createPlanner(
  { informers, clock }: ControllerContext,
  reader: RoutingLookupReader,
  options: HttpRoutingOptions,
) {
  const watches: Watch[] = [];
  const follow = <T extends KubernetesObject>(
    resource: ResourceDefinition<T>,
    isServed: boolean,
  ) => {
    if (!isServed) return () => [];
    const informer = informers.informer(resource);
    const isCustom = resource.group === gateways.group;
    const synced = () => (isCustom ? syncedOrGone(informer, clock) : informer.synced());
    watches.push({ ...watchMapped(informer, () => [PLAN]), informer: { synced } });
    return (namespace?: string): T[] => informer.lister.list(namespace);
  };
  const { servesIngresses, servesGateways } = options;
  const lists = {
    ingresses: follow(ingresses, servesIngresses),
    ingressClasses: follow(ingressClasses, servesIngresses),
    classes: follow(gatewayClasses, servesGateways),
    gateways: follow(gateways, servesGateways),
    httpRoutes: follow(httpRoutes, servesGateways),
    grpcRoutes: follow(grpcRoutes, servesGateways),
    grants: follow(referenceGrants, servesGateways),
  };
  const plan = (): ServedRoutes => {
    const facts = reader.read(lists.grants);
    const all = oldestFirst(lists.ingresses());
    const known = lists.ingressClasses();
    const classes = lists
      .classes()
      .filter(({ spec }) => spec.controllerName === GATEWAY_CONTROLLER);
    const names = classes.filter(({ spec }) => !spec.parametersRef).map(nameOf);
    const ours = lists.gateways().filter(({ spec }) => names.includes(spec.gatewayClassName));
    const routes = [...lists.httpRoutes(), ...lists.grpcRoutes()];
    return {
      ingresses: all
        .filter((ingress) => isOwnIngress(ingress, known))
        .map((ingress) => planIngress(ingress, facts)),
      foreign: all.filter((ingress) => !isOwnIngress(ingress, known)),
      classes,
      ...planGateways({ gateways: ours, routes }, facts),
    };
  };
  return { watches, plan };
}
