// Tells the backups of different clusters in one location apart.
import { uidOf } from '../api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../api/meta/status-error.ts';
import { namespaces, serviceAccounts } from '../api/resources.ts';
import type { Client } from '../client/client.ts';

/**
 * The UIDs that identify this cluster, as far as the user may read them: those of kube-system, of
 * `namespace`, and of its default ServiceAccount. A new backup records the first one.
 */
export async function clusterIdsOf(
  client: Client,
  namespace: string | undefined,
): Promise<string[]> {
  const reads = [
    client.resource(namespaces).get({ name: 'kube-system' }),
    ...(namespace === undefined
      ? []
      : [
          client.resource(namespaces).get({ name: namespace }),
          client.resource(serviceAccounts).get({ namespace, name: 'default' }),
        ]),
  ];
  const unlessHidden = ignoring((error) => isForbidden(error) || isNotFound(error));
  const found = await Promise.all(reads.map((read) => read.catch(unlessHidden)));
  return found.flatMap((object) => (object ? uidOf(object) : []));
}
