// Detects a backup whose storage server keeps its own data on the volume that is being backed up.
import type { Ingress, Service } from '../../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { append } from '../../../../core/base/pure/lists.ts';
import { fieldOf } from '../../../lint/plan/effect/fields.ts';
import { objectsOf, type Inventory } from '../inventory.ts';
import type { Volume } from '../volume.ts';

const SERVICES = 'services';
const INGRESSES = 'ingresses.networking.k8s.io';
export const ADDRESS_RESOURCES = [SERVICES, INGRESSES];

export const hostsIn = (text: string) =>
  [...text.matchAll(/https?:\/\/(?:[^\s/@]*@)?([\w.-]+)/g)].map(([, host = '']) =>
    host.toLowerCase(),
  );

function servicesByHost(inventory: Inventory): Map<string, Service[]> {
  const byHost = new Map<string, Service[]>();
  const services = new Map(
    objectsOf<Service>(inventory, SERVICES).map((service) => [keyOf(service), service]),
  );
  for (const service of services.values()) {
    const { spec, status } = service;
    const outer = (status?.loadBalancer?.ingress ?? []).map(({ ip, hostname }) => ip ?? hostname);
    const inner = [nameOf(service), `${nameOf(service)}.${namespaceOf(service)}`, spec?.clusterIP];
    for (const host of [...inner, ...outer]) if (host) append(byHost, host, service);
  }
  for (const ingress of objectsOf<Ingress>(inventory, INGRESSES)) {
    for (const { host, http } of ingress.spec?.rules ?? []) {
      for (const { backend } of http?.paths ?? []) {
        const service = services.get(`${namespaceOf(ingress)}/${backend.service?.name}`);
        if (host && service) append(byHost, host, service);
      }
    }
  }
  return byHost;
}

/**
 * Returns a function that finds, among a backup's addresses, a host whose Service selects a pod
 * that mounts the volume.
 */
export function selfHostedStorageFinder(inventory: Inventory) {
  const byHost = servicesByHost(inventory);
  return (addresses: readonly string[], volume: Volume): string | undefined =>
    addresses.flatMap(hostsIn).find((host) => {
      const short = /([^.]+\.[^.]+)\.svc(\.|$)/.exec(host)?.[1] ?? host;
      return byHost.get(short)?.some((service) => selects(service, volume));
    });
}

function selects(service: Service, { claim, pods, workloads }: Volume): boolean {
  const wanted = Object.entries(service.spec?.selector ?? {});
  if (wanted.length === 0 || namespaceOf(service) !== namespaceOf(claim)) return false;
  return [
    ...pods.map(({ metadata }) => metadata.labels),
    ...workloads.map(
      (object) => fieldOf(object, 'spec.template.metadata.labels') as Labels | undefined,
    ),
  ].some((labels) => wanted.every(([key, value]) => labels?.[key] === value));
}

type Labels = Readonly<Record<string, string>>;
