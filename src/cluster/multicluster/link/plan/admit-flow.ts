// Lets a linked cluster reach only the pods of exported Services, subject to NetworkPolicies.
import type {
  EndpointSlice,
  NetworkPolicy,
  Pod,
  Service,
} from '../../../../core/api/generated/types.ts';
import {
  hasOwnNetwork,
  judgeConnection,
  NOT_ENFORCED_ANNOTATION,
} from '../../../net/policy/plan/policy-meaning.ts';

/** An endpoint of an exported Service that has the flow's destination address. */
export interface ExportedEndpoint {
  readonly service: Service;
  readonly slice: EndpointSlice;
  /** The endpoint's target pod, in the namespace of the Service. */
  readonly pod: Pod | undefined;
}

export interface RequestedFlow {
  /** The source address, translated for this cluster. */
  readonly source: string;
  readonly address: string;
  readonly port: number;
  /** `TCP` or `UDP`. */
  readonly protocol: string;
}

export function admitFlow(
  flow: RequestedFlow,
  endpoints: readonly ExportedEndpoint[],
  policies: readonly NetworkPolicy[],
): 'admitted' | 'unknown' | 'stopped' {
  const { source, address, port, protocol } = flow;
  const pod = endpoints.find((endpoint) => leadsTo(endpoint, flow))?.pod;
  if (!pod) return 'unknown';
  const enforced = policies.filter(
    (policy) => !policy.metadata.annotations?.[NOT_ENFORCED_ANNOTATION],
  );
  const connection = { from: { address: source }, to: { address, pod }, protocol, port };
  return judgeConnection(enforced, 'Ingress', connection).isAllowed ? 'admitted' : 'stopped';
}

function leadsTo({ service, slice, pod }: ExportedEndpoint, flow: RequestedFlow): boolean {
  // Check the pod's own IP, because the author of a slice could list any address.
  if (pod?.status?.podIP !== flow.address || service.spec?.type === 'ExternalName') return false;
  // The pods of a headless Service may use unlisted ports, unless they share the node's network.
  if (service.spec?.clusterIP === 'None' && hasOwnNetwork(pod)) return true;
  return (slice.ports ?? []).some(
    ({ port, protocol = 'TCP' }) => port === flow.port && protocol === flow.protocol,
  );
}
