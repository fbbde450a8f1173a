// Maintains the EndpointSlices of every Service with a selector. DNS records are derived from them,
// so changes are written immediately, and are batched only for Services with many pods.
import { serviceKeyOf } from '../../../core/api/discovery/slices-of-service.ts';
import type { EndpointSlice, Service } from '../../../core/api/generated/types.ts';
import { keyOf, namespacedName, splitKey } from '../../../core/api/meta/object.ts';
import { isNamespaceTerminating, isNotFound } from '../../../core/api/meta/status-error.ts';
import { endpointSlices, nodes } from '../../../core/api/resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { watchEvents } from '../../../core/client/watches.ts';
import { OwnWrites } from '../../../core/workload/own-writes.ts';
import { MANAGED_BY_LABEL, MANAGER, planSlices } from './plan/plan-slices.ts';
import { groupEndpoints } from './plan/service-endpoints.ts';
import { createServicePods, hasSelector } from './service-pods.ts';

const BY_SERVICE = 'service';
const PERIOD_MS_MAX = 500;

function isOurs(slice: EndpointSlice): boolean {
  return slice.metadata.labels?.[MANAGED_BY_LABEL] === MANAGER;
}

export function createEndpointSliceController(context: ControllerContext): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const servicePods = createServicePods(context, { periodMsMax: PERIOD_MS_MAX });
  const slices = informers.informer(endpointSlices);
  const nodeInformer = informers.informer(nodes);
  slices.addIndex(BY_SERVICE, (slice) => (isOurs(slice) ? [serviceKeyOf(slice)] : []));
  const writes = new OwnWrites([slices]);

  const write = async (key: string, service: Service) => {
    const nodeExists = (name: string) => nodeInformer.lister.get({ name }) !== undefined;
    const groups = groupEndpoints(service, servicePods.selected(service), nodeExists);
    const plan = planSlices(service, groups, slices.lister.byIndex(BY_SERVICE, key));
    const api = client.resource(endpointSlices);
    if (plan.update.length + plan.create.length > 0) servicePods.written(key);
    for (const slice of plan.update) writes.record(service, await api.update(slice));
    for (const slice of plan.create) writes.record(service, await api.create(slice));
    for (const slice of plan.delete) {
      await api.delete(namespacedName(slice)).catch((error: unknown) => {
        if (!isNotFound(error)) throw error;
      });
    }
  };

  return createController({
    clock,
    logger,
    metrics,
    name: 'endpointslice',
    informers: [servicePods.pods],
    watches: [
      servicePods.watch,
      watchEvents(slices, (queue) => {
        const wake = (slice: EndpointSlice) =>
          isOurs(slice) && servicePods.wake(queue, serviceKeyOf(slice));
        return { update: (_previous, slice) => wake(slice), delete: wake };
      }),
      // Adding or deleting a node changes which pods count (SS-915).
      watchEvents(nodeInformer, ({ enqueue }) => {
        const wakeAll = () => servicePods.services.lister.list().map(keyOf).forEach(enqueue);
        return { add: wakeAll, delete: wakeAll };
      }),
    ],
    async reconcile(key) {
      writes.assertSeen(key);
      const service = servicePods.services.lister.get(splitKey(key));
      if (!service) return writes.forget(key);
      if (!hasSelector(service)) return;
      try {
        await write(key, service);
      } catch (error) {
        if (!isNamespaceTerminating(error)) throw error;
      }
    },
  });
}
