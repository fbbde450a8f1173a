// Mirrors user-managed Endpoints to EndpointSlices, which DNS and Service traffic use.
import { serviceKeyOf } from '../../../core/api/discovery/slices-of-service.ts';
import type { EndpointSlice } from '../../../core/api/generated/types.ts';
import { keyOf, namespacedName, splitKey } from '../../../core/api/meta/object.ts';
import { isNamespaceTerminating, isNotFound } from '../../../core/api/meta/status-error.ts';
import { endpoints, endpointSlices, services } from '../../../core/api/resources.ts';
import { inSequence, type Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import { watchMapped, watchObjects } from '../../../core/client/watches.ts';
import { OwnWrites } from '../../../core/workload/own-writes.ts';
import {
  isMirrored,
  MANAGED_BY,
  MANAGER,
  planMirror,
  type MirrorPlan,
} from './plan/plan-mirror.ts';

const BY_MIRRORED = 'mirrored-endpoints';

export function createEndpointSliceMirroringController(context: ControllerContext): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const owners = informers.informer(endpoints);
  const serviceInformer = informers.informer(services);
  const slices = informers.informer(endpointSlices);
  const ownKeys = (slice: EndpointSlice) =>
    slice.metadata.labels?.[MANAGED_BY] === MANAGER ? [serviceKeyOf(slice)] : [];
  slices.addIndex(BY_MIRRORED, ownKeys);
  const component = 'endpoint-slice-mirroring-controller';
  const recorder = createEventRecorder({ ...context, component });
  const writes = new OwnWrites([slices]);
  const api = client.resource(endpointSlices);

  const planFor = (key: string): MirrorPlan => {
    const existing = slices.lister.byIndex(BY_MIRRORED, key);
    const object = owners.lister.get(splitKey(key));
    const service = serviceInformer.lister.get(splitKey(key));
    const isWanted = object && service && !service.spec?.selector && isMirrored(object);
    return isWanted
      ? planMirror(object, existing)
      : { create: [], update: [], remove: existing, skipped: 0 };
  };
  const controller = createController({
    clock,
    logger,
    metrics,
    name: 'endpointslice-mirroring',
    watches: [
      watchObjects(owners),
      watchMapped(serviceInformer, (service) => (service.spec?.selector ? [] : [keyOf(service)])),
      watchMapped(slices, ownKeys),
    ],
    async reconcile(key) {
      writes.assertSeen(key);
      const plan = planFor(key);
      const owner = owners.lister.get(splitKey(key));
      const note = (slice: EndpointSlice) => owner && writes.record(owner, slice);
      if (owner && plan.skipped > 0) {
        const message = `A max of 1000 addresses can be mirrored to EndpointSlices per Endpoints subset. ${plan.skipped} addresses were skipped`;
        recorder.event(owner, 'Warning', { reason: 'TooManyAddressesToMirror', message });
      }
      try {
        for (const slice of plan.create) note(await api.create(slice));
        for (const slice of plan.update) note(await api.update(slice));
      } catch (error) {
        if (!isNamespaceTerminating(error)) throw error;
      }
      for (const slice of plan.remove) {
        await api.delete(namespacedName(slice)).catch((error: unknown) => {
          if (!isNotFound(error)) throw error;
        });
      }
      if (!owner) writes.forget(key);
    },
  });
  return inSequence([recorder, controller]);
}
