// Reconciles the stored APIServices with what is served. Those without our label are left alone.
import { initialApiServiceStatus } from '../../../core/api/apiregistration/api-service-rules.ts';
import type { APIService } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { apiServices, customResourceDefinitions } from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { ensureStored, type EnsureOptions } from '../registry/ensure-stored.ts';
import { changeIfExists, listObjects } from '../registry/object-store.ts';
import {
  builtinApiServices,
  crdApiServices,
  MANAGED_LABEL,
  type AutoManagedValue,
} from './local-services.ts';

interface Wanted {
  readonly managed: AutoManagedValue;
  readonly services: readonly APIService[];
}

/** Reconciles the APIServices of the current CRDs. */
export function registerCrdApiServices(options: EnsureOptions): Promise<void> {
  const definitions = listObjects(options.store, customResourceDefinitions, '');
  return registerServices(options, { managed: 'true', services: crdApiServices(definitions) });
}

/** Reconciles the APIServices of built-in resources. */
export function registerBuiltinApiServices(
  options: EnsureOptions,
  resources: readonly ResourceDefinition[],
): Promise<void> {
  return registerServices(options, { managed: 'onstart', services: builtinApiServices(resources) });
}

/** Creates, updates and deletes the APIServices whose `MANAGED_LABEL` has the value `managed`. */
async function registerServices(
  options: EnsureOptions,
  { managed, services }: Wanted,
): Promise<void> {
  const now = formatTime(options.clock.now());
  const isOurs = ({ metadata }: KubernetesObject) => metadata.labels?.[MANAGED_LABEL] === managed;
  const improve = (stored: APIService, { spec, status }: APIService) => {
    if (!isOurs(stored) || jsonEqual(stored.spec, spec)) return undefined;
    // Reset the status if it describes a remote server.
    return { ...stored, spec, status: stored.spec?.service ? status : stored.status };
  };
  const names = new Set(services.map(({ metadata }) => metadata.name));
  const gone = listObjects(options.store, apiServices, '').filter(
    (service) => isOurs(service) && !names.has(service.metadata.name),
  );
  // Write concurrently, so that all writes share one disk commit.
  await Promise.all([
    ...services.map((service) => {
      const object = { ...service, status: initialApiServiceStatus(service.spec, now) };
      return ensureStored(options, { resource: apiServices, object, improve });
    }),
    ...gone.map(({ metadata: { name = '' } }) =>
      changeIfExists(options.store, { resource: apiServices, namespace: '', name }, (current) => ({
        action: isOurs(current) ? 'delete' : 'keep',
      })),
    ),
  ]);
}
