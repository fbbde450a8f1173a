// Mirrors the cluster IPs of Services as IPAddress objects. The Services are the source of truth.
import type { IPAddress, Service } from '../../../core/api/generated/types.ts';
import { isIpv6 } from '../../../core/api/meta/ip-address.ts';
import { semanticEqual } from '../../../core/api/meta/json-equal.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { isAlreadyExists } from '../../../core/api/meta/status-error.ts';
import { ipAddresses } from '../../../core/api/other-resources.ts';
import { services } from '../../../core/api/resources.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { EnsureOptions } from './ensure-stored.ts';
import { changeIfExists, createObject, listObjects, type ObjectTarget } from './object-store.ts';

const MANAGER_LABEL = 'ipaddress.kubernetes.io/managed-by';
const MANAGER = 'ipallocator.k8s.io';
const FAMILY_LABEL = 'ipaddress.kubernetes.io/ip-family';

const targetOf = (name: string): ObjectTarget => ({ resource: ipAddresses, namespace: '', name });

function addressesOf(service: KubernetesObject | undefined): readonly string[] {
  const { clusterIPs = [] } = (service as Service | undefined)?.spec ?? {};
  return clusterIPs.filter((address) => address !== 'None' && address !== '');
}

/** The parentRef for the IPAddresses of a Service. */
function parentOf({ metadata }: KubernetesObject) {
  const { namespace = '', name = '' } = metadata;
  return { resource: services.resource, namespace, name };
}

/**
 * Updates the IPAddresses for a Service write. `before` is absent for a create, and `after` for a
 * delete. The IPAddress writes start synchronously, so that they can share the Service's commit.
 */
export async function syncServiceAddresses(
  options: EnsureOptions,
  {
    before,
    after,
  }: { before?: KubernetesObject | undefined; after?: KubernetesObject | undefined },
): Promise<void> {
  const had = addressesOf(before);
  const has = addressesOf(after);
  await Promise.all([
    ...has
      .filter((address) => after && !had.includes(address))
      .map((address) => claim(options, address, after as KubernetesObject)),
    ...had
      .filter((address) => before && !has.includes(address))
      .map((address) => release(options, address, before as KubernetesObject)),
  ]);
}

/**
 * Brings the IPAddresses in line with the Services. They can differ after a crash between the two
 * writes, or in data from an older version of Ordinal.
 */
export async function repairAddresses(options: EnsureOptions): Promise<void> {
  const stored = listObjects<IPAddress>(options.store, ipAddresses, '');
  const known = new Set(stored.map(({ metadata }) => metadata.name));
  const used = new Map(
    listObjects<Service>(options.store, services, '').flatMap((service) =>
      addressesOf(service).map((address) => [address, service] as const),
    ),
  );
  const isLeft = ({ metadata }: IPAddress) =>
    metadata.labels?.[MANAGER_LABEL] === MANAGER && !used.has(metadata.name ?? '');
  await Promise.all([
    ...[...used]
      .filter(([address]) => !known.has(address))
      .map(([address, service]) => claim(options, address, service)),
    ...stored
      .filter(isLeft)
      .map(({ metadata: { name = '' } }) =>
        changeIfExists(options.store, targetOf(name), () => ({ action: 'delete' })),
      ),
  ]);
}

async function claim(
  options: EnsureOptions,
  address: string,
  service: KubernetesObject,
): Promise<void> {
  const { store, clock, random } = options;
  const labels = {
    [FAMILY_LABEL]: isIpv6(address) ? 'IPv6' : 'IPv4',
    [MANAGER_LABEL]: MANAGER,
  };
  const creationTimestamp = formatTime(clock.now());
  const object: IPAddress = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IPAddress',
    metadata: { name: address, uid: random.uuid(), creationTimestamp, labels },
    spec: { parentRef: parentOf(service) },
  };
  try {
    await createObject(store, targetOf(address), { object, dryRun: false });
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    // The IPAddress belongs to a Service that is being deleted, or to a user. Take it over.
    const { spec } = object;
    await changeIfExists(store, targetOf(address), (current) => ({
      action: 'put',
      object: { ...current, spec } as KubernetesObject,
    }));
  }
}

/** Deletes the IPAddress, unless another Service has taken it meanwhile. */
function release(
  { store }: EnsureOptions,
  address: string,
  service: KubernetesObject,
): Promise<void> {
  const parent = parentOf(service);
  return changeIfExists(store, targetOf(address), (current) => {
    const isOurs = semanticEqual((current as IPAddress).spec?.parentRef, parent);
    return { action: isOurs ? 'delete' : 'keep' };
  });
}
