// Brings the store's API services in line with what is served. What somebody else has put there,
// without our label, stays as it is.
import { availability } from '../../../core/api/apiregistration/api-service-rules.ts';
import type { APIService } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { apiServices, customResourceDefinitions } from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { ensureStored, type EnsureOptions } from '../registry/ensure-stored.ts';
import { changeIfThere, listObjects } from '../registry/object-store.ts';
import { builtinServices, customServices, MANAGED_LABEL, type Managed } from './local-services.ts';

interface Wanted {
  readonly managed: Managed;
  readonly services: readonly APIService[];
}

/** Keeps the API services of what is defined now. */
export function registerCustomServices(options: EnsureOptions): Promise<void> {
  const definitions = listObjects(options.store, customResourceDefinitions, '');
  return registerServices(options, { managed: 'true', services: customServices(definitions) });
}

/** Keeps those of the resources that are built in. */
export function registerBuiltinServices(
  options: EnsureOptions,
  resources: readonly ResourceDefinition[],
): Promise<void> {
  return registerServices(options, { managed: 'onstart', services: builtinServices(resources) });
}

/** Creates, corrects and deletes the API services with the label's value `managed`. */
async function registerServices(
  options: EnsureOptions,
  { managed, services }: Wanted,
): Promise<void> {
  const now = formatTime(options.clock.now());
  const isOurs = ({ metadata }: KubernetesObject) => metadata.labels?.[MANAGED_LABEL] === managed;
  const improve = (stored: APIService, { spec, status }: APIService) => {
    if (!isOurs(stored) || jsonEqual(stored.spec, spec)) return undefined;
    // What another server was like says nothing of this one.
    return { ...stored, spec, status: stored.spec?.service ? status : stored.status };
  };
  const names = new Set(services.map(({ metadata }) => metadata.name));
  const gone = listObjects(options.store, apiServices, '').filter(
    (service) => isOurs(service) && !names.has(service.metadata.name),
  );
  // At once: one group of writes costs one write to the disk.
  await Promise.all([
    ...services.map((service) => {
      const object = { ...service, status: availability(service.spec, now) };
      return ensureStored(options, { resource: apiServices, object, improve });
    }),
    ...gone.map(({ metadata: { name = '' } }) =>
      changeIfThere(options.store, { resource: apiServices, namespace: '', name }, (current) => ({
        action: isOurs(current) ? 'delete' : 'keep',
      })),
    ),
  ]);
}
