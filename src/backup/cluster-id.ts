// Tells the backups of different clusters in one location apart.
import { uidOf } from '../api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../api/meta/status-error.ts';
import { namespaces } from '../api/resources.ts';
import type { Client } from '../client/client.ts';

/** The UID of kube-system, or of `namespace` for a user who may read only that one. */
export async function clusterIdOf(
  client: Client,
  namespace: string | undefined,
): Promise<string | undefined> {
  const unlessHidden = ignoring((error) => isForbidden(error) || isNotFound(error));
  for (const name of ['kube-system', ...(namespace === undefined ? [] : [namespace])]) {
    const found = await client.resource(namespaces).get({ name }).catch(unlessHidden);
    if (found) return uidOf(found);
  }
  return undefined;
}
