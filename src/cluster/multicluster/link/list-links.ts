// The links of a cluster with their states, and without their keys.
import { keyOf } from '../../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../core/api/meta/status-error.ts';
import { LINK_SECRETS, readLink } from '../../../core/api/multicluster/link-secret.ts';
import { tunnelStateOf, type TunnelAddress } from '../../../core/api/multicluster/link-tunnel.ts';
import type { LinkedPodNetworkMapping } from '../../../core/api/multicluster/stand-ins.ts';
import { ordinalSets } from '../../../core/api/ordinal/any-set.ts';
import { secrets } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';

export interface ListedLink {
  readonly name: string;
  readonly ownName: string;
  /**
   * `accounts` means that the link has only ServiceAccounts and no tunnel, so it is neither up nor
   * down.
   */
  readonly state: 'up' | 'down' | 'accounts';
  readonly reachedAt?: string | undefined;
  readonly listensAt?: string | undefined;
  /** The pod network of the other cluster. */
  readonly pods?: LinkedPodNetworkMapping | undefined;
  readonly message?: string | undefined;
}

export async function listLinks(client: Client): Promise<ListedLink[]> {
  const { items } = await client.resource(secrets).list(LINK_SECRETS);
  return items.flatMap((secret): ListedLink[] => {
    const link = readLink(secret);
    if (!link) return [];
    const { name, ownName, api, tunnel } = link;
    if (!tunnel) return [{ name, ownName, state: 'accounts', reachedAt: api.server }];
    const { isUp, message, port, peerPort, pods } = tunnelStateOf(secret) ?? {};
    const ends = { reachedAt: at(tunnel.dial, peerPort), listensAt: at(tunnel.listen, port) };
    const state = isUp ? 'up' : 'down';
    return [{ name, ownName, state, ...ends, pods, message }];
  });
}

function at(address: TunnelAddress | undefined, port = address?.port): string | undefined {
  if (!address || !port) return undefined;
  return address.host.includes(':') ? `[${address.host}]:${port}` : `${address.host}:${port}`;
}

/** The OrdinalSets that need the link to a cluster, as `namespace/name`. */
export async function setsUsingLink(client: Client, name: string): Promise<string[]> {
  const list = await listAll(client.resource(ordinalSets), {}).catch(
    ignoring(isNotFoundOrForbidden),
  );
  const spanning = list?.items.filter(({ spec, status }) =>
    [...(spec?.clusters ?? []), ...(status?.division?.clusters ?? [])].some(
      ({ context }) => context === name,
    ),
  );
  return spanning?.map(keyOf) ?? [];
}
