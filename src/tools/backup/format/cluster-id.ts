// Tells the backups of different clusters in one location apart, also when they were written by
// accounts that may read different things.
import { uidOf } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../core/api/meta/status-error.ts';
import { configMaps, namespaces, serviceAccounts } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { sha256, type BackupInfo, type ClusterIdentity } from './backup-format.ts';
import { compareClusters } from './plan/cluster-identity.ts';

/** What identifies this cluster, as far as the user may read it. */
export async function readClusterIdentity(
  client: Client,
  namespace: string | undefined,
): Promise<ClusterIdentity> {
  const unlessHidden = ignoring(isNotFoundOrForbidden);
  const uidOfNamespace = async (name: string | undefined) =>
    name && (await client.resource(namespaces).get({ name }).then(uidOf, unlessHidden));
  const authorityIn = async (name: string) => {
    const reading = client.resource(configMaps).get({ namespace: name, name: 'kube-root-ca.crt' });
    const certificate = (await reading.catch(unlessHidden))?.data?.['ca.crt'];
    return certificate && sha256(certificate);
  };
  const accounts = client.resource(serviceAccounts);
  const [system, own, account, authority] = await Promise.all([
    uidOfNamespace('kube-system'),
    uidOfNamespace(namespace),
    namespace && accounts.get({ namespace, name: 'default' }).then(uidOf, unlessHidden),
    authorityIn(namespace ?? 'default').then(async (found) => found ?? authorityIn('default')),
  ]);
  return {
    ...(system && { system }),
    ...(own && { namespace: own }),
    ...(account && { account }),
    ...(authority && { authority }),
  };
}

/** The value of `cluster` in a description, by which earlier versions tell clusters apart. */
export const legacyClusterIdOf = ({ system, namespace, account }: ClusterIdentity) =>
  system ?? namespace ?? account;

/**
 * Returns the cluster identity that a backup records. Earlier versions recorded a single UID, and
 * not which object it belongs to.
 */
export const recordedIdentity = ({ identity, cluster }: BackupInfo): ClusterIdentity =>
  identity ?? (cluster === undefined ? {} : { account: cluster });

/** Whether a backup was taken in the cluster `here`. */
export const clusterOriginOf = (info: BackupInfo | undefined, here: ClusterIdentity) =>
  compareClusters(info ? recordedIdentity(info) : {}, here);

interface WithInfo {
  readonly name: string;
  readonly info: BackupInfo | undefined;
}

/** Groups the backups by their cluster, in their order. Those that record none are left out. */
export function groupByCluster<T extends WithInfo>(backups: readonly T[]): T[][] {
  let clusters: { identities: Map<string, ClusterIdentity>; members: Set<T> }[] = [];
  for (const backup of backups) {
    const identity = backup.info ? recordedIdentity(backup.info) : {};
    if (legacyClusterIdOf(identity) === undefined) continue;
    // An account that sees more can show that two groups are of one cluster.
    const [first = { identities: new Map(), members: new Set<T>() }, ...others] = clusters.filter(
      ({ identities }) =>
        [...identities.values()].some(
          (clusterIdentity) => clusterOriginOf(backup.info, clusterIdentity) === 'own',
        ),
    );
    for (const { identities, members } of others) {
      for (const [key, one] of identities) first.identities.set(key, one);
      for (const member of members) first.members.add(member);
    }
    first.identities.set(JSON.stringify(identity), identity);
    first.members.add(backup);
    clusters = [...new Set([...clusters.filter((cluster) => !others.includes(cluster)), first])];
  }
  return clusters.map(({ members }) => backups.filter((backup) => members.has(backup)));
}

/**
 * Returns a short ID of each backup's cluster, by the name of the backup. It is the start of the
 * UID of the namespace kube-system, if any backup of that cluster records it.
 */
export function clusterLabels(backups: readonly WithInfo[]): Map<string, string> {
  return new Map(
    groupByCluster(backups).flatMap((ofCluster) => {
      const identities = ofCluster.map(({ info }) => recordedIdentity(info!));
      const id = legacyClusterIdOf(identities.find(({ system }) => system) ?? identities[0]!);
      return ofCluster.map(({ name }) => [name, `${id}`.slice(0, 8)] as const);
    }),
  );
}
