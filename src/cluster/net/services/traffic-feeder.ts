// Keeps the cluster's traffic plan in sync with its Services, EndpointSlices, nodes and pods, and
// passes it to the data plane.
import { serviceKeyOf } from '../../../core/api/discovery/slices-of-service.ts';
import type { EndpointSlice, Node, Pod, Service } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { keyOf, nameOf, splitKey } from '../../../core/api/meta/object.ts';
import { endpointSlices, nodes, pods, services } from '../../../core/api/resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { InformerFactory } from '../../../core/client/informer.ts';
import { mapPorts, type PortMapping } from './plan/map-ports.ts';
import { planHostPorts } from './plan/plan-host-ports.ts';
import { planService, type NodeNetwork } from './plan/plan-service.ts';
import { NO_TRAFFIC, type TrafficPlan } from './plan/traffic.ts';

/** By owner: `Service default/web`, `Pod default/web-0`. */
export type TrafficByOwner = readonly (readonly [owner: string, traffic: TrafficPlan])[];

/**
 * Called after an owner's host ports have been tried, with the reasons for any that could not be
 * opened.
 */
export type PortReport = (owner: string, problems: readonly string[]) => void;

export interface TrafficSubscriber {
  /**
   * Called once, with the complete initial state; from then on every change goes to `redirect()`.
   */
  followTraffic(content: () => TrafficByOwner, report: PortReport): void;
  redirect(owner: string, traffic: TrafficPlan): void;
}

export interface TrafficFeederOptions {
  /** The informer factory, which must not have been started yet. */
  readonly informers: InformerFactory;
  /** Addresses at which the cluster itself answers: those of the API and of DNS. */
  readonly served: readonly string[];
  readonly portMappings?: readonly PortMapping[] | undefined;
  readonly follower: TrafficSubscriber;
  readonly report: PortReport;
}

const BY_SERVICE = 'traffic-service';

/** Subscribes to the informers immediately. Call `start()` once they have synced. */
export function createTrafficFeeder(options: TrafficFeederOptions): Runnable {
  const { informers, follower } = options;
  const known = new Map<string, TrafficPlan>();
  let isFollowed = false;
  const replace = (owner: string, planned: TrafficPlan) => {
    const traffic = mapPorts(planned, options.portMappings ?? []);
    if (jsonEqual(known.get(owner) ?? NO_TRAFFIC, traffic)) return;
    if (traffic.ports.length + traffic.virtual.length === 0) known.delete(owner);
    else known.set(owner, traffic);
    if (isFollowed) follower.redirect(owner, traffic);
  };
  const stops = [
    feedServices(options, replace),
    informers.informer(pods).addEventHandler({
      add: (pod) => replace(ownerOfPod(pod), planHostPorts(pod)),
      update: (_previous, pod) => replace(ownerOfPod(pod), planHostPorts(pod)),
      delete: (pod) => replace(ownerOfPod(pod), NO_TRAFFIC),
    }),
  ];
  return {
    async start() {
      isFollowed = true;
      follower.followTraffic(() => [...known], options.report);
    },
    async stop() {
      for (const stop of stops) stop();
    },
  };
}

const ownerOfPod = (pod: Pod) => `Pod ${keyOf(pod)}`;

function feedServices(
  { informers, served: addresses }: TrafficFeederOptions,
  replace: (owner: string, traffic: TrafficPlan) => void,
): () => void {
  const served = new Set(addresses);
  const serviceInformer = informers.informer(services);
  const sliceInformer = informers.informer(endpointSlices);
  const nodeInformer = informers.informer(nodes);
  sliceInformer.addIndex(BY_SERVICE, (slice) => [serviceKeyOf(slice)]);
  let places: readonly NodeNetwork[] = [];
  const refresh = (key: string) => {
    const service = serviceInformer.lister.get(splitKey(key));
    const slices = sliceInformer.lister.byIndex(BY_SERVICE, key);
    const surroundings = { nodes: places, served };
    const traffic = service ? planService(service, slices, surroundings) : NO_TRAFFIC;
    replace(`Service ${key}`, traffic);
  };
  /** Nodes update their status every few seconds, but their addresses rarely change. */
  const onNode = () => {
    const current = nodeInformer.lister.list().flatMap(placeOf).toSorted(byName);
    if (jsonEqual(current, places)) return;
    places = current;
    for (const service of serviceInformer.lister.list()) refresh(keyOf(service));
  };
  const onService = (service: Service) => refresh(keyOf(service));
  const onSlice = (slice: EndpointSlice) => refresh(serviceKeyOf(slice));
  const stops = [
    nodeInformer.addEventHandler({ add: onNode, update: onNode, delete: onNode }),
    serviceInformer.addEventHandler({
      add: onService,
      update: (_previous, service) => onService(service),
      delete: onService,
    }),
    sliceInformer.addEventHandler({
      add: onSlice,
      update(previous, slice) {
        if (serviceKeyOf(previous) !== serviceKeyOf(slice)) onSlice(previous);
        onSlice(slice);
      },
      delete: onSlice,
    }),
  ];
  return () => {
    for (const stop of stops) stop();
  };
}

/** A node has the first address of its /24. */
function placeOf(node: Node): NodeNetwork[] {
  const { address } = node.status?.addresses?.find(({ type }) => type === 'InternalIP') ?? {};
  if (address === undefined || !/^\d+(\.\d+){3}$/.test(address)) return [];
  return [{ name: nameOf(node), address, network: address.replace(/\d+$/, '0/24') }];
}

function byName(one: NodeNetwork, other: NodeNetwork): number {
  return one.name < other.name ? -1 : 1;
}
