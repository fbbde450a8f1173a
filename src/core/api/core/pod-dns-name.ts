// The DNS name that a headless Service gives to a pod.
import type { Pod, Service } from '../generated/types.ts';
import { nameOf, namespaceOf } from '../meta/object.ts';

/**
 * Such as `web-0.nginx.default.svc`, without the cluster's domain. If the Services of the namespace
 * are not known, the pod's own is assumed to exist.
 */
export function podDnsName(pod: Pod, services: readonly Service[] | undefined): string | undefined {
  const { hostname, subdomain } = pod.spec ?? {};
  const isOwn = (service: Service) =>
    nameOf(service) === subdomain && service.spec?.clusterIP === 'None';
  if (!hostname || !subdomain || services?.some(isOwn) === false) return undefined;
  return `${hostname}.${subdomain}.${namespaceOf(pod)}.svc`;
}
