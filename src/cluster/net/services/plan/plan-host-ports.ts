// Plans the traffic for a pod's `hostPort`s, which are opened on the host as well as on the node.
import { containerAndSidecarPorts } from '../../../../core/api/core/pod/lasting-ports.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isIpv4Loopback } from '../../../../core/api/meta/ip-address.ts';
import { keyOf } from '../../../../core/api/meta/object.ts';
import { NO_TRAFFIC, type PortTraffic, type TrafficPlan } from './traffic.ts';

const EVERYWHERE = ['', '0.0.0.0'];
const LOOPBACK = '127.0.0.1';

export function planHostPorts(pod: Pod): TrafficPlan {
  const { phase, podIP = '', hostIP = '' } = pod.status ?? {};
  if (podIP === '' || phase === 'Succeeded' || phase === 'Failed') return NO_TRAFFIC;
  const ports = containerAndSidecarPorts(pod).flatMap((port): PortTraffic[] => {
    const { hostPort = 0, containerPort, protocol = 'TCP', hostIP: wanted = '' } = port;
    if (hostPort === 0 || protocol === 'SCTP') return [];
    const isAnywhere = EVERYWHERE.includes(wanted);
    // A `hostNetwork` pod already listens on the node's address.
    const isThere = pod.spec?.hostNetwork === true;
    const isOfNode = hostIP !== '' && (isAnywhere || wanted === hostIP);
    const ofNode = isOfNode ? [{ address: hostIP, port: hostPort }] : [];
    const loopback = isAnywhere ? LOOPBACK : wanted;
    const outside = isIpv4Loopback(loopback) ? [{ address: loopback, port: hostPort }] : [];
    return [
      {
        name: `${keyOf(pod)}/${hostPort}`,
        protocol: protocol === 'UDP' ? 'udp' : 'tcp',
        inside: isThere ? [] : [...ofNode, ...outside],
        outside,
        targets: [{ address: podIP, port: containerPort }],
      },
    ];
  });
  return { virtual: [], ports };
}
