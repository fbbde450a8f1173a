// Finds out whether pods of this cluster may reach those of the cluster where a backup was taken.
import { ignoring, isNotFoundOrForbidden } from '../../../core/api/meta/status-error.ts';
import { LINK_SECRETS } from '../../../core/api/multicluster/link-secret.ts';
import { serviceImports } from '../../../core/api/multicluster/service-resources.ts';
import { secrets } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';

/**
 * A link does not record the identity of its peer, so any link counts. A user who may not read the
 * links still sees the Services that are imported into the original's namespace.
 */
export async function mayReachCluster(
  client: Client,
  { origin, namespace }: { origin: 'own' | 'other' | 'unknown'; namespace: string },
): Promise<boolean> {
  if (origin !== 'other') return true;
  const lists = await Promise.all([
    client.resource(secrets).list(LINK_SECRETS).catch(ignoring(isNotFoundOrForbidden)),
    client.resource(serviceImports).list({ namespace }).catch(ignoring(isNotFoundOrForbidden)),
  ]);
  return lists.some((list) => (list?.items.length ?? 0) > 0);
}
