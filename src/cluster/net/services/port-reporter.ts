// Reports which ports of the machine are open. A LoadBalancer gets its address when all its ports
// are open; a port that cannot be opened causes an event.
import type { Pod } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { keyOf, splitKey } from '../../../core/api/meta/object.ts';
import { pods, services } from '../../../core/api/resources.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import { watchObjects } from '../../../core/client/watches.ts';
import { balancerAddress } from './plan/plan-service.ts';
import type { PortReport } from './traffic-feeder.ts';

export interface PortReporter extends Runnable {
  readonly report: PortReport;
}

const SERVICE = 'Service ';

export function createPortReporter(context: ControllerContext): PortReporter {
  const { client, informers, clock, logger } = context;
  const recorder = createEventRecorder({ ...context, component: 'service-proxy' });
  const serviceInformer = informers.informer(services);
  const podInformer = informers.informer(pods);
  /** Problems of each owner, as they were last reported. */
  const told = new Map<string, readonly string[]>();

  const reconcile = async (key: string) => {
    const service = serviceInformer.lister.get(splitKey(key));
    const problems = told.get(`${SERVICE}${key}`);
    if (!service) return void told.delete(`${SERVICE}${key}`);
    const address = balancerAddress(service);
    if (address === undefined || problems === undefined) return;
    // `ipMode` is Proxy because, inside a pod, this address is the pod's own loopback.
    const ingress = problems.length === 0 ? [{ ip: address, ipMode: 'Proxy' }] : undefined;
    const known = service.status?.loadBalancer?.ingress;
    if (jsonEqual(known, ingress)) return;
    const loadBalancer = ingress ? { ingress } : {};
    const status = { ...service.status, loadBalancer };
    await client.resource(services).updateStatus({ ...service, status });
  };

  const controller = createController({
    name: 'service-doors',
    reconcile,
    watches: [watchObjects(serviceInformer)],
    clock,
    logger,
  });
  const forget = (pod: Pod) => told.delete(`Pod ${keyOf(pod)}`);
  const stop = podInformer.addEventHandler({ delete: forget });
  return {
    report(owner, problems) {
      const [kind = '', key = ''] = owner.split(' ');
      const { lister } = kind === 'Pod' ? podInformer : serviceInformer;
      const object = lister.get(splitKey(key));
      const isNews = !jsonEqual(told.get(owner) ?? [], problems);
      if (problems.length > 0 || kind === 'Service') told.set(owner, problems);
      else told.delete(owner);
      if (object && isNews) {
        for (const message of problems) {
          recorder.event(object, 'Warning', { reason: 'PortNotOpen', message });
        }
      }
      if (kind === 'Service') controller.enqueue(key);
    },
    async start() {
      await recorder.start();
      await controller.start();
    },
    async stop() {
      stop();
      await controller.stop();
      await recorder.stop();
    },
  };
}
