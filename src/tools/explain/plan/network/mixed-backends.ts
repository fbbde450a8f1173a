// Warns of a Service that also selects the pods of workloads which may not serve its port.
import { targetPortOf } from '../../../../cluster/controllers/endpointslice/plan/service-endpoints.ts';
import { containerAndSidecarPorts } from '../../../../core/api/core/pod/lasting-ports.ts';
import type { Pod, Service, ServicePort } from '../../../../core/api/generated/types.ts';
import { controllerOf, isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { asWarning, type Concern } from '../../../../core/base/pure/concern.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { owningWorkloadKeyOf } from '../pods/owning-workload.ts';
import { truncatedListText } from '../reason.ts';

/** Whether the pod lists the target of the Service's port among its own ports. */
export function declaresTarget(port: ServicePort, pod: Pod): boolean {
  const number = targetPortOf(port, pod);
  return containerAndSidecarPorts(pod).some(
    ({ containerPort, protocol = 'TCP' }) =>
      containerPort === number && protocol === (port.protocol ?? 'TCP'),
  );
}

/** `pods` are all that the Service selects. Those that declare the port may be down. */
export function warningsOfMixedBackends(service: Service, pods: readonly Pod[]): Concern[] {
  const { ports = [], publishNotReadyAddresses, clusterIP } = service.spec ?? {};
  const getsTraffic = (pod: Pod) =>
    !isTerminating(pod) && (publishNotReadyAddresses === true || isRunningReady(pod));
  return ports.flatMap((port) => {
    const target = port.targetPort ?? port.port;
    // A named port leads only to the pods that have it, unless clients get the pods' addresses.
    if (typeof target === 'string' && clusterIP !== 'None') return [];
    const declaring = pods.filter((pod) => declaresTarget(port, pod));
    const servers = new Set(declaring.map(workloadOf));
    const others = pods.filter((pod) => getsTraffic(pod) && !servers.has(workloadOf(pod)));
    if (declaring.length === 0 || others.length === 0) return [];
    const label = distinguishingLabel(declaring, others);
    return asWarning(
      'mixed-backends',
      `connections to its port ${port.port} also go to ${truncatedListText([...new Set(others.map(workloadOf))])}, ` +
        `whose pods do not declare the target port ${target}, unlike those of ${truncatedListText([...servers])}. ` +
        'Declaring a port is optional, and it was not checked whether they listen on it. If they do not, ' +
        `those connections are refused: add ${label ?? 'a label that only the servers have'} to the selector of the Service`,
    );
  });
}

function workloadOf(pod: Pod): string {
  const key = owningWorkloadKeyOf(pod);
  if (key.startsWith('Deployment/')) return key.toLowerCase();
  const { kind = 'Pod', name = nameOf(pod) } = controllerOf(pod) ?? {};
  return `${kind.toLowerCase()}/${name}`;
}

/** Controllers set these labels, and their values differ between pods, revisions or runs. */
const PASSING_LABEL = /hash|uid|generation|pod-name|index|version|chart/;

function distinguishingLabel(servers: readonly Pod[], others: readonly Pod[]): string | undefined {
  return Object.entries(servers[0]?.metadata.labels ?? {})
    .find(([key, value]) => {
      const hasIt = ({ metadata }: Pod) => metadata.labels?.[key] === value;
      return !PASSING_LABEL.test(key) && servers.every(hasIt) && !others.some(hasIt);
    })
    ?.join('=');
}
