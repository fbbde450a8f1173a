// The egress rules with which the pods of an isolated copy reach the API server. Most network
// plugins apply a policy after they have translated the address of a Service. The AWS VPC CNI
// applies it before, so the rules admit the API server's own addresses and those of its Service.
import type { NetworkPolicyEgressRule } from '../../../../core/api/generated/types.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../../core/api/meta/status-error.ts';
import { endpointSlices, services } from '../../../../core/api/resources.ts';
import type { Client } from '../../../../core/client/client.ts';

export interface ApiAddress {
  readonly address: string;
  readonly port: number;
}

type AskPod = () => Promise<ApiAddress | undefined>;

const KUBERNETES = { namespace: 'default', name: 'kubernetes' };
const HTTPS_PORT = 443;

export async function apiServerRules(
  client: Client,
  askPod?: AskPod,
): Promise<NetworkPolicyEgressRule[]> {
  const all = [...(await ownAddresses(client)), ...(await serviceAddresses(client, askPod))];
  const distinct = new Map(all.map((target) => [`${target.address} ${target.port}`, target]));
  return [...distinct.values()].map(({ address, port }) => ({
    to: [{ ipBlock: { cidr: `${address}/${address.includes(':') ? 128 : 32}` } }],
    ports: [{ protocol: 'TCP', port }],
  }));
}

/** The account of a schedule may not read the Service, but every pod is told its address. */
async function serviceAddresses(client: Client, askPod: AskPod | undefined): Promise<ApiAddress[]> {
  const service = await client
    .resource(services)
    .get(KUBERNETES)
    .catch(ignoring(isNotFoundOrForbidden));
  if (!service) return [(await askPod?.()) ?? []].flat();
  const { clusterIP, clusterIPs = clusterIP ? [clusterIP] : [], ports } = service.spec ?? {};
  return clusterIPs.map((address) => ({ address, port: ports?.[0]?.port ?? HTTPS_PORT }));
}

async function ownAddresses(client: Client): Promise<ApiAddress[]> {
  const slice = await client
    .resource(endpointSlices)
    .get(KUBERNETES)
    .catch(ignoring(isNotFoundOrForbidden));
  if (slice) {
    const addresses = (slice.endpoints ?? []).flatMap((endpoint) => endpoint.addresses);
    return addresses.map((address) => ({ address, port: slice.ports?.[0]?.port ?? HTTPS_PORT }));
  }
  // The fallback is `/api`, which every user may read. It lists only the API server that handles
  // the request.
  const versions = await client.transport.request({ method: 'GET', path: '/api' });
  type Versions = { serverAddressByClientCIDRs?: { serverAddress: string }[] };
  return ((versions as Versions).serverAddressByClientCIDRs ?? []).flatMap(({ serverAddress }) => {
    const [, address, port] = /^\[?([\d.]+|[\da-f:]+)\]?:(\d+)$/.exec(serverAddress) ?? [];
    return address ? [{ address, port: Number(port) }] : [];
  });
}
