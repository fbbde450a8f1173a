// Sets the Available condition of each APIService that refers to a Service.
import { serviceKeyOf } from '../../../core/api/discovery/slices-of-service.ts';
import type { APIService, EndpointSlice, Service } from '../../../core/api/generated/types.ts';
import { setCondition } from '../../../core/api/meta/conditions.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { keyOf, nameOf } from '../../../core/api/meta/object.ts';
import { isNotFound } from '../../../core/api/meta/status-error.ts';
import { apiServices } from '../../../core/api/other-resources.ts';
import { endpointSlices, services } from '../../../core/api/resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type {
  ControllerContext,
  ReconcileResult,
} from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import {
  conditionAfterProbe,
  unreachableCondition,
  type ServiceBackends,
  type AvailabilityCondition,
} from './plan/availability.ts';

/** Fetches the discovery document of an APIService. Throws Error if that fails. */
export type CheckDiscovery = (apiServiceName: string) => Promise<void>;

/** Polls at upstream's interval, because a server can fail without any event. */
const POLL_MS = 30_000;
/** The first retry delay, which then doubles. A pod is often ready before its server is. */
const RETRY_MS_MIN = 250;
const BY_SERVICE = 'service';

/** Enqueues an APIService when it, its Service or its endpoints change. */
function lookAround({ informers }: ControllerContext, enqueue: (name: string) => void) {
  const registered = informers.informer(apiServices);
  const known = informers.informer(services);
  const slices = informers.informer(endpointSlices);
  registered.addIndex(BY_SERVICE, ({ spec }) =>
    spec?.service ? [keyOf({ metadata: spec.service })] : [],
  );
  slices.addIndex(BY_SERVICE, (slice) => [serviceKeyOf(slice)]);

  const look = (registration: APIService) => {
    if (registration.spec?.service) enqueue(nameOf(registration));
  };
  const lookAtAll = (service: string) =>
    registered.lister.byIndex(BY_SERVICE, service).forEach(look);
  const ofService = (service: Service) => lookAtAll(keyOf(service));
  const ofSlice = (slice: EndpointSlice) => lookAtAll(serviceKeyOf(slice));
  const unsubscribe = [
    registered.addEventHandler({
      add: look,
      // Ignore status changes, which this controller writes.
      update: (before, now) => {
        if (!jsonEqual(before.spec, now.spec)) look(now);
      },
    }),
    known.addEventHandler({
      add: ofService,
      update: (_, now) => ofService(now),
      delete: ofService,
    }),
    slices.addEventHandler({ add: ofSlice, update: (_, now) => ofSlice(now), delete: ofSlice }),
  ];
  return {
    informers: [registered, known, slices],
    find: (name: string) => registered.lister.get({ name }),
    surroundingsOf({ spec }: APIService): ServiceBackends {
      const { namespace = '', name = '' } = spec?.service ?? {};
      return {
        service: known.lister.get({ namespace, name }),
        slices: slices.lister.byIndex(BY_SERVICE, keyOf({ metadata: { namespace, name } })),
      };
    },
    stop() {
      for (const end of unsubscribe) end();
    },
  };
}

/**
 * Creates the availability controller, which upstream runs inside kube-apiserver. The controller is
 * idle while no APIService refers to a Service.
 */
export function createAvailabilityController(
  context: ControllerContext,
  { checkDiscovery }: { readonly checkDiscovery: CheckDiscovery },
): Runnable {
  const { client, clock, logger, metrics } = context;
  const failures = new Map<string, number>();
  const around = lookAround(context, (name) => controller.enqueue(name));

  const tell = async (registration: APIService, verdict: AvailabilityCondition) => {
    const before = registration.status?.conditions ?? [];
    const conditions = setCondition(before, verdict, formatTime(clock.now()));
    if (conditions === before) return;
    const status = { ...registration.status, conditions: [...conditions] };
    try {
      await client.resource(apiServices).updateStatus({ ...registration, status });
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
  };

  const reconcile = async (name: string): Promise<ReconcileResult | void> => {
    const registration = around.find(name);
    if (!registration?.spec?.service) return void failures.delete(name);
    const missing = unreachableCondition(registration, around.surroundingsOf(registration));
    const verdict = missing ?? conditionAfterProbe(await failureOf(checkDiscovery(name)));
    await tell(registration, verdict);
    if (verdict.status === 'True' || missing) {
      failures.delete(name);
      // A missing Service or endpoint needs no polling, because its creation triggers an informer
      // event.
      return missing ? undefined : { requeueAfterMs: POLL_MS };
    }
    const count = failures.get(name) ?? 0;
    failures.set(name, count + 1);
    return { requeueAfterMs: Math.min(RETRY_MS_MIN * 2 ** count, POLL_MS) };
  };

  const controller = createController({
    name: 'apiservice-availability',
    informers: around.informers,
    clock,
    logger,
    metrics,
    reconcile,
  });
  return {
    start: () => controller.start(),
    async stop() {
      around.stop();
      await controller.stop();
    },
  };
}

/** The error message of `work`, or undefined if it succeeds. */
function failureOf(work: Promise<void>): Promise<string | undefined> {
  return work.then(() => undefined, errorMessage);
}
