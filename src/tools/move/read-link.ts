// Finds out whether the members of a set would find each other between two clusters.
import { ignoring, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import { LINK_SECRETS, readLink } from '../../core/api/multicluster/link-secret.ts';
import { tunnelStateOf } from '../../core/api/multicluster/link-tunnel.ts';
import { secrets } from '../../core/api/resources.ts';
import { isOrdinalCluster } from '../../core/client/is-ordinal-cluster.ts';
import type { LinkState } from './plan/pre-move-state.ts';
import type { MoveCluster } from './site.ts';

/**
 * For two clusters that serve the Multi-Cluster Services API. Ordinal's clusters always serve it,
 * but it works only over a link.
 */
export async function readLinkState(
  ...sites: readonly [MoveCluster, MoveCluster]
): Promise<LinkState> {
  if (!(await Promise.all(sites.map(({ client }) => isOrdinalCluster(client)))).includes(true))
    return 'third-party';
  const [here, there] = await Promise.all(sites.map(readLinks));
  if (!here || !there) return 'unknown';
  const link = here.find(({ name, ownName, tunnel }) =>
    there.some((other) => tunnel && other.name === ownName && other.ownName === name),
  );
  if (!link) return 'none';
  return link.pods && link.pods.knownAs !== link.pods.network ? 'names-only' : 'complete';
}

async function readLinks({ client }: MoveCluster) {
  const list = await client
    .resource(secrets)
    .list(LINK_SECRETS)
    .catch(ignoring(isNotFoundOrForbidden));
  return list?.items.flatMap((secret) => {
    const link = readLink(secret);
    return link ? { ...link, pods: tunnelStateOf(secret)?.pods } : [];
  });
}
