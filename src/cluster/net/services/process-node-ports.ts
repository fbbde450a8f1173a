// Serves node ports when pods are plain processes: the server itself proxies connections from the
// host's loopback interface to the pods. The pods' programs open all other host ports themselves.
import { systemClock } from '../../../core/base/clock.ts';
import { systemRandom } from '../../../core/base/random.ts';
import type { PolicyEnforcer } from '../policy/network-policy-controller.ts';
import { dialFirst } from '../transport/dial.ts';
import { machineSockets } from './listener-sockets.ts';
import { trafficForProcessRuntime } from './plan/process-traffic.ts';
import { createServiceProxy } from './service-proxy.ts';
import type { PortReport, TrafficSubscriber } from './traffic-feeder.ts';

export const NO_POLICY_ENFORCER: PolicyEnforcer = {
  obstacle: () => 'pods run as plain processes in the host network',
};

export function createProcessNodePorts(): TrafficSubscriber {
  let report: PortReport = () => {};
  /** The problems of ports that are not opened here, by owner. */
  const refused = new Map<string, readonly string[]>();
  const services = createServiceProxy({
    clock: systemClock,
    random: systemRandom,
    connect: ({ address, port }) => dialFirst([address], port),
    report: (owner, problems) => report(owner, [...problems, ...(refused.get(owner) ?? [])]),
    // These options are placeholders. Only UDP and pods with their own network namespace would use
    // them.
    wire: { send: () => {} },
    address: '127.0.0.1',
    nodeSockets: machineSockets,
    isOfNode: () => false,
  });
  const redirect: TrafficSubscriber['redirect'] = (owner, all) => {
    const { traffic, problems } = trafficForProcessRuntime(owner, all);
    if (problems.length > 0) refused.set(owner, problems);
    else refused.delete(owner);
    services.redirect(owner, traffic);
    if (traffic.ports.length === 0 && problems.length > 0) report(owner, problems);
  };
  return {
    followTraffic(content, tell) {
      report = tell;
      for (const [owner, traffic] of content()) redirect(owner, traffic);
    },
    redirect,
  };
}
