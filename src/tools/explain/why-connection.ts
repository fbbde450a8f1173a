// Reads the objects needed to decide whether one pod may connect to a Service, a pod or an address.
import {
  DNS_NAMESPACE,
  dnsConnectionEnd,
  type ConnectionEnd,
} from '../../cluster/net/policy/plan/policy-meaning.ts';
import {
  servingBackends,
  backendsOf,
  SERVICE_NAME_LABEL,
} from '../../core/api/discovery/slices-of-service.ts';
import type { Pod, Service, ServicePort } from '../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { breakagesOf } from '../../core/api/ordinal/breakage.ts';
import { networkPolicies } from '../../core/api/other-resources.ts';
import { endpointSlices, namespaces, nodes, pods, services } from '../../core/api/resources.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { quotedCommand } from '../../core/base/pure/command.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import {
  explainConnection,
  type ConnectionFacts,
  type ConnectionReport,
} from './plan/network/explain-connection.ts';
import { unlessForbidden } from './read-facts.ts';

export interface ConnectionDestination {
  readonly kind: 'Service' | 'Pod' | 'Address';
  /** The object's name, or the IP address. */
  readonly name: string;
  /** A Service port may be given by name, and omitted if the Service has only one. */
  readonly port: number | string | undefined;
  /** Default: that of the Service's port, else TCP. */
  readonly protocol: string | undefined;
}

export interface ConnectionQuery {
  readonly from: { readonly namespace: string; readonly name: string };
  readonly to: ConnectionDestination & { readonly namespace: string };
}

/** The usual cluster DNS address. The exact value matters only to an `ipBlock`. */
const USUAL_DNS_ADDRESS = '10.96.0.10';

/** Throws StatusError for a missing or forbidden object, OrdinalError for a wrong port. */
export async function whyConnection(
  client: Client,
  question: ConnectionQuery,
): Promise<ConnectionReport> {
  const { from, to } = question;
  const pod = await client.resource(pods).get(from);
  const unread: string[] = [];
  const found = await (to.kind === 'Service' ? readService(client, to) : readOne(client, to));
  const places = new Set([pod, ...found.servers.map((server) => server.pod)].flatMap(placeOf));
  const labelsOf = async (name: string) => {
    const read = () => client.resource(namespaces).get({ name });
    const namespace = await unlessForbidden(unread, namespaces, read);
    return [name, namespace?.metadata.labels ?? { 'kubernetes.io/metadata.name': name }] as const;
  };
  const labels = new Map(await Promise.all([...places, DNS_NAMESPACE].map(labelsOf)));
  const lists = await Promise.all(
    Array.from(places, (namespace) => listAll(client.resource(networkPolicies), { namespace })),
  );
  const dns = dnsConnectionEnd(USUAL_DNS_ADDRESS, labels.get(DNS_NAMESPACE));
  const partyOf = (address: string, own: Pod | undefined): ConnectionEnd => {
    if (!own) return address === dns.address ? dns : { address };
    const namespaceLabels = labels.get(namespaceOf(own));
    return { address, pod: own, namespaceLabels, nodeAddress: own.status?.hostIP };
  };
  const report = explainConnection({
    from: partyOf(addressOf(pod), pod),
    servers: found.servers.map((server) => ({
      party: partyOf(server.address, server.pod),
      port: server.port,
    })),
    protocol: found.protocol,
    policies: lists.flatMap(({ items }) => items),
    dns: to.kind === 'Service' ? dns : undefined,
  });
  const unknown =
    'you have no permission to read namespaces, so only their name labels were considered';
  const cuts = await cutsBetween(client, pod, found);
  return { ...report, notes: [...report.notes, ...cuts, ...(unread.length > 0 ? [unknown] : [])] };
}

/** The partitions from `ordinal break` that block the connection regardless of policies. */
async function cutsBetween(client: Client, from: Pod, { servers }: Found): Promise<string[]> {
  const own = from.spec?.nodeName;
  const others = servers.map(({ pod }) => pod?.spec?.nodeName).filter((name) => name !== own);
  const names = new Set(others.length > 0 ? [own, ...others].flatMap((name) => name ?? []) : []);
  const read = (name: string) => client.resource(nodes).get({ name }).catch(ignoring(isNotFound));
  const found = await Promise.all(
    Array.from(names, (name) => unlessForbidden([], nodes, () => read(name))),
  );
  return found
    .filter((node) => node !== undefined)
    .filter((node) => breakagesOf(node).some(({ breakage }) => breakage === 'cut'))
    .map(nameOf)
    .map(
      (name) =>
        `node ${name} is partitioned, so no traffic passes until ` +
        `you run ${quotedCommand('ordinal', 'heal', `node/${name}`)}`,
    );
}

interface Found extends Pick<ConnectionFacts, 'protocol'> {
  readonly servers: readonly { address: string; port: number; pod: Pod | undefined }[];
}

const placeOf = (pod: Pod | undefined) => (pod ? [namespaceOf(pod)] : []);

/**
 * The pod's IP address. A pod without one gets its name as a placeholder, so that it is still
 * distinct from other pods.
 */
const addressOf = (pod: Pod) => pod.status?.podIP ?? `${namespaceOf(pod)}/${nameOf(pod)}`;

async function readOne(client: Client, to: ConnectionQuery['to']): Promise<Found> {
  const { kind, namespace, name, port, protocol = 'TCP' } = to;
  if (typeof port !== 'number') {
    throw new OrdinalError('ORD_WHY_WHAT', `the port number of ${name} is missing`, {
      action: `add it, as in ${kind === 'Pod' ? 'pod/' : ''}${name}:8080`,
    });
  }
  const pod =
    kind === 'Pod'
      ? await client.resource(pods).get({ namespace, name })
      : await findPodAt(client, name);
  return { protocol, servers: [{ address: pod ? addressOf(pod) : name, port, pod }] };
}

async function findPodAt(client: Client, address: string): Promise<Pod | undefined> {
  const fieldSelector = `status.podIP=${address},status.phase=Running`;
  const list = await unlessForbidden([], pods, () =>
    listAll(client.resource(pods), { fieldSelector }),
  );
  return list?.items.find(({ spec }) => spec?.hostNetwork !== true);
}

async function readService(client: Client, to: ConnectionQuery['to']): Promise<Found> {
  const { namespace, name } = to;
  const port = portOf(await client.resource(services).get({ namespace, name }), to);
  const labelSelector = `${SERVICE_NAME_LABEL}=${name}`;
  const [slices, near] = await Promise.all([
    listAll(client.resource(endpointSlices), { namespace, labelSelector }),
    listAll(client.resource(pods), { namespace }),
  ]);
  const backends = backendsOf(slices.items, port.name ?? '');
  // A policy may be why no pod is ready, so unready backends are checked in that case.
  const asked = servingBackends(backends).length > 0 ? servingBackends(backends) : backends;
  const byName = new Map(near.items.map((pod) => [nameOf(pod), pod]));
  const servers = asked.map(({ address, port: number, endpoint: { targetRef } }) => ({
    address,
    port: number,
    pod: targetRef?.kind === 'Pod' ? byName.get(targetRef.name ?? '') : undefined,
  }));
  return { protocol: port.protocol ?? 'TCP', servers };
}

function portOf(service: Service, { name, port, protocol }: ConnectionDestination): ServicePort {
  const all = service.spec?.ports ?? [];
  const fitting = all.filter(
    (other) =>
      (port === undefined ? all.length === 1 : port === other.port || port === other.name) &&
      (protocol === undefined || protocol === (other.protocol ?? 'TCP')),
  );
  const chosen =
    fitting.find((servicePort) => (servicePort.protocol ?? 'TCP') === 'TCP') ?? fitting[0];
  if (chosen) return chosen;
  const asked = `${port}${protocol === undefined ? '' : `/${protocol}`}`;
  const problem = port === undefined ? 'needs a port' : `has no port ${asked}`;
  const known = all
    .map((servicePort) => `${servicePort.port}/${servicePort.protocol ?? 'TCP'}`)
    .join(', ');
  throw new OrdinalError('ORD_WHY_WHAT', `the Service ${name} ${problem}`, {
    action: known === '' ? 'specify one of its pods: pod/NAME:PORT' : `specify one of ${known}`,
  });
}
