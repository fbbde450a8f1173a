// Reads the route planners' input from informers. Only changes to objects that were read trigger a
// new plan, because most Services and Secrets are irrelevant.
import { serviceKeyOf } from '../../../core/api/discovery/slices-of-service.ts';
import type { ReferenceGrant } from '../../../core/api/gateway/gateway-resources.ts';
import type { Pod, Secret, Service } from '../../../core/api/generated/types.ts';
import { keyOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { readKeyPair } from '../../../core/api/networking/tls-secret.ts';
import {
  endpointSlices,
  namespaces,
  pods,
  secrets,
  services,
} from '../../../core/api/resources.ts';
import type { Watch } from '../../../core/client/controller-context.ts';
import type { Informer, InformerFactory } from '../../../core/client/informer.ts';
import { watchMapped } from '../../../core/client/watches.ts';
import { mappedPort, type PortMapping } from '../services/plan/map-ports.ts';
import { portsOfPod, targetPorts } from './plan/plan-ports.ts';
import type { RoutingLookups } from './plan/routing-lookups.ts';

export interface RoutingLookupReader {
  readonly watches: readonly Watch[];
  /** Starts reading for a new plan. */
  read(grants: (namespace: string) => readonly ReferenceGrant[]): RoutingLookups;
  /** Names the object that needs this host port, if any. */
  readonly claimOn: (port: number) => string | undefined;
}

const BY_SERVICE = 'traffic-service';
const BY_PORT = 'machine-port';

/** Creates the reader. Its watches enqueue `key` when a relevant object changes. */
export function createRoutingLookupReader(
  informers: InformerFactory,
  {
    key,
    arePodsPlain,
    portMappings,
  }: { key: string; arePodsPlain: boolean; portMappings: readonly PortMapping[] },
): RoutingLookupReader {
  const serviceInformer = informers.informer(services);
  const slices = informers.informer(endpointSlices);
  const secretInformer = informers.informer(secrets);
  const spaces = informers.informer(namespaces);
  const podInformer = informers.informer(pods);
  const ofPod = (pod: Pod) =>
    portsOfPod(pod, arePodsPlain).map(
      (port) => `${arePodsPlain ? port : (mappedPort(port, portMappings) ?? port)}`,
    );
  const ofService = (service: Service) => (arePodsPlain ? targetPorts(service).map(String) : []);
  slices.addIndex(BY_SERVICE, (slice) => [serviceKeyOf(slice)]);
  podInformer.addIndex(BY_PORT, ofPod);
  serviceInformer.addIndex(BY_PORT, ofService);
  const seen = new Set<string>();
  const look = <T>(name: string, found: T) => (seen.add(name), found);
  const watch = <T extends KubernetesObject>(informer: Informer<T>, names: (one: T) => string[]) =>
    watchMapped(informer, (object) => (names(object).some((name) => seen.has(name)) ? [key] : []));
  const pairs = new WeakMap<Secret, ReturnType<RoutingLookups['keyPair']>>();
  return {
    watches: [
      watch(serviceInformer, (service) => [`Service ${keyOf(service)}`, ...ofService(service)]),
      watch(slices, (slice) => [`Service ${serviceKeyOf(slice)}`]),
      watch(secretInformer, (secret) => [`Secret ${keyOf(secret)}`]),
      watch(spaces, (namespace) => [`Namespace ${keyOf(namespace)}`]),
      watch(podInformer, ofPod),
    ],
    read(grants) {
      seen.clear();
      return {
        grants,
        service: (at) => look(`Service ${at.namespace}/${at.name}`, serviceInformer.lister.get(at)),
        slices: (at) => slices.lister.byIndex(BY_SERVICE, `${at.namespace}/${at.name}`),
        namespaceLabels: (name) =>
          look(`Namespace ${name}`, spaces.lister.get({ name })?.metadata.labels),
        keyPair(at) {
          const name = `${at.namespace}/${at.name}`;
          const secret = look(`Secret ${name}`, secretInformer.lister.get(at));
          const pair = (secret && pairs.get(secret)) ?? readKeyPair(name, secret);
          if (secret) pairs.set(secret, pair);
          return pair;
        },
      };
    },
    claimOn(port) {
      const [pod] = look(`${port}`, podInformer.lister.byIndex(BY_PORT, `${port}`));
      const [service] = serviceInformer.lister.byIndex(BY_PORT, `${port}`);
      return service ? `the Service ${keyOf(service)}` : pod && `the pod ${keyOf(pod)}`;
    },
  };
}
