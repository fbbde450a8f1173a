// Whether a linked cluster may reach an address: only pods behind exported Services, and there as
// NetworkPolicies allow it to the address of who asks.
import type {
  EndpointSlice,
  NetworkPolicy,
  Pod,
  Service,
} from '../../../../core/api/generated/types.ts';
import {
  hasOwnNetwork,
  judge,
  NOT_ENFORCED_ANNOTATION,
} from '../../../net/policy/plan/policy-meaning.ts';

/** An endpoint of an exported Service with the address that is asked for. */
export interface ExportedEndpoint {
  readonly service: Service;
  readonly slice: EndpointSlice;
  /** The one that it names, in the namespace of the Service. */
  readonly pod: Pod | undefined;
}

export interface AskedFlow {
  /** As this cluster knows it. */
  readonly source: string;
  readonly address: string;
  readonly port: number;
  /** `TCP` or `UDP`. */
  readonly protocol: string;
}

export function admitFlow(
  flow: AskedFlow,
  endpoints: readonly ExportedEndpoint[],
  policies: readonly NetworkPolicy[],
): 'admitted' | 'unknown' | 'stopped' {
  const { source, address, port, protocol } = flow;
  const pod = endpoints.find((endpoint) => leadsTo(endpoint, flow))?.pod;
  if (!pod) return 'unknown';
  const enforced = policies.filter((one) => !one.metadata.annotations?.[NOT_ENFORCED_ANNOTATION]);
  const connection = { from: { address: source }, to: { address, pod }, protocol, port };
  return judge(enforced, 'Ingress', connection).isAllowed ? 'admitted' : 'stopped';
}

function leadsTo({ service, slice, pod }: ExportedEndpoint, flow: AskedFlow): boolean {
  // Who may write slices could name any address.
  if (pod?.status?.podIP !== flow.address || service.spec?.type === 'ExternalName') return false;
  // Members talk at ports that their Service does not list. Those of a node are not the pod's.
  if (service.spec?.clusterIP === 'None' && hasOwnNetwork(pod)) return true;
  return (slice.ports ?? []).some(
    ({ port, protocol = 'TCP' }) => port === flow.port && protocol === flow.protocol,
  );
}
