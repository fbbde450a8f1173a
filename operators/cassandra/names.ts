// Names and labels. The operator identifies a node as RACK-ORDINAL, such as `a-0`. That stays the
// same when a backup is restored under another name.
import type { Cassandra } from './cassandra-kind.ts';

/** On all objects of a Cassandra, with its name as the value. */
export const OWNER_LABEL = 'databases.ordinal.dev/cassandra';
export const CQL_PORT = 9042;

export const nameOf = (cassandra: Cassandra) => cassandra.metadata.name ?? '';
export const namespaceOf = (cassandra: Cassandra) => cassandra.metadata.namespace ?? '';
export const labelsOf = (cassandra: Cassandra) => ({ [OWNER_LABEL]: nameOf(cassandra) });

/** The name of an object of this Cassandra, such as `shop-ring`. */
export const childName = (cassandra: Cassandra, suffix: string) => `${nameOf(cassandra)}-${suffix}`;
export const podName = (cassandra: Cassandra, node: string) => childName(cassandra, node);
export const claimName = (cassandra: Cassandra, node: string) => `data-${podName(cassandra, node)}`;
export const rackOf = (node: string) => node.slice(0, node.lastIndexOf('-'));

/** The first nodes of a datacenter in the order in which they join: one per rack in turn. */
export function nodesInJoinOrder(racks: readonly string[], count: number): string[] {
  return Array.from({ length: count }, (_, index) => {
    return `${racks[index % racks.length]}-${Math.floor(index / racks.length)}`;
  });
}

/** The DNS names of these nodes, in the form of Cassandra's `seeds` parameter. */
export function seedList(cassandra: Cassandra, nodes: readonly string[]): string {
  const service = childName(cassandra, 'nodes');
  return nodes.map((node) => `${podName(cassandra, node)}.${service}`).join(',');
}

/** The command that deletes everything that is retained when a Cassandra is deleted. */
export function purgeCommand(cassandra: Cassandra): string {
  const selector = `${OWNER_LABEL}=${nameOf(cassandra)}`;
  return `\`kubectl delete -n ${namespaceOf(cassandra)} pvc,secrets,configmaps -l ${selector}\``;
}

/**
 * The name of the volume with the certificate that clients see. It is also the suffix of the
 * Secret's name.
 */
export const clientTlsVolume = ({ spec }: Cassandra) =>
  spec.tls?.secretName ? 'client-tls' : 'tls';
