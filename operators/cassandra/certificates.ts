// The certificates of a Cassandra. Among themselves, nodes always use the operator's own CA: with a
// CA that others share, a restored copy would join the ring of the original.
import {
  BlockedError,
  dnsNames,
  isPodReady,
  keepCertificates,
  publishAuthorities,
  secrets,
  storedData,
  type Certificates,
  type Pod,
  type Waiting,
} from 'ordinalset';
import type { Cassandra } from './cassandra-kind.ts';
import { retentionOptions } from './credentials.ts';
import { childName, nodesInJoinOrder, nameOf, namespaceOf, podName } from './names.ts';
import { FILES_DIR } from './node-script.ts';
import { runScript, type CassandraContext } from './observe.ts';
import type { ObservedRing } from './observed-ring.ts';

/**
 * How many nodes the certificate lists by name, because Java limits a TLS handshake to 32 KiB.
 * Further nodes are covered only by the DNS names that include the namespace.
 */
const MAX_LISTED_NODES = 100;

export interface RingCertificates {
  /** The CAs that clients trust. */
  readonly ca: string;
  readonly expiresMs: number;
  readonly served: readonly NonNullable<Certificates['served']>[];
  readonly state: Waiting | string;
  /**
   * False until the user's TLS Secret has been valid once. While this is false, pods must not mount
   * the Secret with the client-facing certificate.
   */
  readonly hasClientSecret: boolean;
}

export async function syncCertificates(
  context: CassandraContext,
  pods: ObservedRing['pods'],
): Promise<RingCertificates> {
  const { cassandra } = context;
  const { tls } = cassandra.spec;
  const common = { ...namesOf(cassandra), storage: retentionOptions(context) };
  const ownTls = tls && { caOverlapSeconds: tls.caOverlapSeconds };
  const own = await keepCertificates(
    { ...common, tls: ownTls, members: membersOf(context, pods, 'tls') },
    context,
  );
  const members = membersOf(context, pods, 'client-tls');
  const isMounted = members.pods.some(({ spec }) =>
    spec?.volumes?.some(({ name }) => name === 'client-tls'),
  );
  const servedBefore = pods.size > 0 && !isMounted ? own.served : undefined;
  const forClients = tls?.secretName
    ? await keepCertificates({ ...common, tls, members, servedBefore }, context)
    : undefined;
  // A certificate that no pod mounts yet must not have expired. Its Secret may be left over from an
  // earlier configuration, or come from an old backup.
  const isUsable =
    !!forClients?.served && (isMounted || forClients.served.expiresMs > context.clock.now());
  if (forClients && !isUsable && pods.size === 0)
    throw new BlockedError(forClients.state as Waiting);

  const all = forClients ? [forClients, own] : [own];
  const served = all.flatMap((certificates) => certificates.served ?? []);
  // After `secretName` was removed, nodes show the user's certificate until they restart.
  const former =
    !forClients && isMounted
      ? await storedData(secrets, members.secretName, common.storage)
      : undefined;
  const ca = served.map((material) => material.ca).join('') + (former?.data['ca.crt'] ?? '');
  const conflict = await publishAuthorities(ca, common.storage);
  const { state } =
    all.find((certificates) => typeof certificates.state !== 'string') ?? forClients ?? own;
  return {
    ca,
    served,
    expiresMs: Math.min(...served.map((material) => material.expiresMs)),
    state: conflict ?? state,
    hasClientSecret: isUsable,
  };
}

function namesOf(cassandra: Cassandra) {
  const { racks, clusterDomain } = cassandra.spec;
  const place = { namespace: namespaceOf(cassandra), clusterDomain };
  const pods = nodesInJoinOrder(racks, MAX_LISTED_NODES).map((node) => podName(cassandra, node));
  const ofService = dnsNames({ ...place, service: nameOf(cassandra) });
  const ofNodes = dnsNames({ ...place, service: childName(cassandra, 'nodes'), pods });
  return {
    names: [...ofService, ...ofNodes, 'localhost', '127.0.0.1'],
    requiredNames: [ofService],
  };
}

function membersOf(context: CassandraContext, pods: ObservedRing['pods'], volume: string) {
  const { cassandra } = context;
  return {
    secretName: childName(cassandra, volume),
    pods: [...pods.values()],
    container: 'cassandra',
    directory: `${FILES_DIR}/${volume}`,
    async reload(pod: Pod) {
      if (!isPodReady(pod)) throw new Error('it is not ready');
      const node = pod.metadata.name?.slice(podName(cassandra, '').length) ?? '';
      await runScript(context, { node }, 'nodetool', 'reloadssl');
    },
  };
}
