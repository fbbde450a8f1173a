// Links two clusters through their APIs. Each cluster gets a ServiceAccount for the other to use,
// and two embedded clusters also get the keys of a tunnel. Linking again repairs the link and
// replaces the keys.
import type { Secret } from '../../../core/api/generated/types.ts';
import { isLoopback } from '../../../core/api/meta/ip-address.ts';
import { isJsonObject, keyOf, splitKey, uidOf } from '../../../core/api/meta/object.ts';
import { ignoring, isForbidden, isNotFound } from '../../../core/api/meta/status-error.ts';
import type { LinkScope } from '../../../core/api/multicluster/link-scope.ts';
import {
  clusterIdOf,
  LINK_NAMESPACE,
  LINK_SECRETS,
  linkObjectName,
  linkSecret,
  readLink,
  type Link,
} from '../../../core/api/multicluster/link-secret.ts';
import {
  STATE_ANNOTATION,
  tunnelStateOf,
  type LinkTunnel,
  type TunnelAddress,
  type TunnelState,
} from '../../../core/api/multicluster/link-tunnel.ts';
import { serviceExports } from '../../../core/api/multicluster/service-resources.ts';
import { LINK_NUMBER_MAX } from '../../../core/api/multicluster/stand-ins.ts';
import { customResourceDefinitions } from '../../../core/api/other-resources.ts';
import { namespaces, nodes, pods, secrets } from '../../../core/api/resources.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { issuePeer, makeAuthority } from '../../../core/pki/certificate-authority.ts';
import { checkScope, createLinkAccount, grantedScope, waitForSecret } from './link-account.ts';
import { podRanges, sharedRange } from './plan/pod-networks.ts';

export interface LinkEnd extends Pick<OpenCluster, 'client' | 'connection'> {
  readonly name: string;
  /**
   * The address at which the other machine reaches this one. If neither end has an address, both
   * clusters are on the same machine.
   */
  readonly address?: TunnelAddress | undefined;
  /**
   * The URL at which the other cluster reaches this cluster's API server. Default: the URL that
   * this command uses.
   */
  readonly server?: string | undefined;
}

interface Seen extends LinkEnd {
  readonly uid: string;
  readonly isEmbedded: boolean;
  readonly hasTunnels: boolean;
  readonly links: readonly Link[];
}

interface Half extends Seen {
  readonly link: Link;
}

export interface CreatedLink {
  readonly scope: LinkScope;
  /** True between two Kubernetes clusters, whose controllers give DNS names to remote members. */
  readonly isKubernetes: boolean;
  /** A range or an address that the pods of both clusters use. */
  readonly overlap: string | undefined;
}

const LOOPBACK = { host: '127.0.0.1', port: 0 };
const UP_MS_MAX = 20_000;

/**
 * Resolves when a tunnel is up. Without `wanted`, an existing link keeps its scope.
 * Throws OrdinalError `ORD_LINK`, and the errors of the APIs.
 */
export async function createLink(
  ownEnd: LinkEnd,
  otherEnd: LinkEnd,
  wanted?: LinkScope,
): Promise<CreatedLink> {
  const [own, other] = await Promise.all([lookAt(ownEnd), lookAt(otherEnd)]);
  const hasTunnel = own.hasTunnels && other.hasTunnels;
  assertLinkable(own, other, hasTunnel);
  for (const end of [own, other]) await checkScope(end, wanted ?? []);
  const scope =
    wanted ??
    (await grantedScope(own.client, other.name)) ??
    (await grantedScope(other.client, own.name)) ??
    'all';
  const isKubernetes = !own.isEmbedded && !other.isEmbedded;
  const overlap = isKubernetes
    ? sharedRange(await rangesOf(own), await rangesOf(other))
    : undefined;
  const ofKubernetes = overlap === undefined ? 'addressable' : 'overlapping';
  const terms = { scope, peerPods: isKubernetes ? ofKubernetes : 'private' };
  const [here, there] = await Promise.all([linkOf(own, other, terms), linkOf(other, own, terms)]);
  const place = !own.address && !other.address ? { address: LOOPBACK } : {};
  if (hasTunnel) {
    await joinByTunnel({ ...own, ...place, link: here }, { ...other, ...place, link: there });
  } else await Promise.all([keep(own, here), keep(other, there)]);
  return { scope, isKubernetes, overlap };
}

/** One page of each list is enough, because clusters assign their ranges from the start. */
async function rangesOf({ client }: LinkEnd): Promise<string[]> {
  const [someNodes, somePods] = await Promise.all([
    client.resource(nodes).list({ limit: 200 }).catch(ignoring(isForbidden)),
    client.resource(pods).list({ limit: 200 }).catch(ignoring(isForbidden)),
  ]);
  return podRanges(someNodes?.items ?? [], somePods?.items ?? []);
}

/**
 * Sets up the tunnel. Both clusters first listen and report their ports, and then each is given the
 * other's port.
 */
async function joinByTunnel(one: Half, two: Half): Promise<void> {
  const authority = makeAuthority(systemClock.now(), 'ordinal-link');
  const halves = [
    [one, two],
    [two, one],
  ] as const;
  const opened = await Promise.all(
    halves.map(async ([end, peer]) => {
      const tunnel = tunnelOf(end, peer, authority);
      await keep(end, { ...end.link, tunnel });
      const state = await untilState(
        end,
        peer,
        (tunnelState) => !end.address || tunnelState.isListening === true,
      );
      return { end, peer, tunnel, port: state.port };
    }),
  );
  for (const { end, peer, tunnel, port: ownPort } of opened) {
    const port = opened.find((other) => other.end === peer)?.port;
    if (!tunnel.dial || port === undefined) continue;
    const told = linkSecret({ ...end.link, tunnel: { ...tunnel, dial: { ...tunnel.dial, port } } });
    // This change restarts the tunnel on the same port. Reset its reported state, because it may
    // already have been up briefly.
    const annotations = { [STATE_ANNOTATION]: JSON.stringify({ isUp: false, port: ownPort }) };
    const patch = { type: 'merge', body: { metadata: { annotations }, data: told.data } } as const;
    await end.client.resource(secrets).patch(splitKey(keyOf(told)), patch);
  }
  // Check the dialing side first, because its error message is more informative.
  for (const [end, peer] of two.address ? halves : halves.toReversed()) {
    await untilState(end, peer, ({ isUp }) => isUp);
  }
}

async function lookAt(end: LinkEnd): Promise<Seen> {
  const { client } = end;
  const definition = { name: `${serviceExports.resource}.${serviceExports.group}` };
  const [version, system, shares, { items }] = await Promise.all([
    client.transport.request({ method: 'GET', path: '/version' }),
    client.resource(namespaces).get({ name: LINK_NAMESPACE }),
    client.resource(customResourceDefinitions).get(definition).catch(ignoring(isNotFound)),
    client.resource(secrets).list(LINK_SECRETS),
  ]);
  const gitVersion = isJsonObject(version) ? version['gitVersion'] : undefined;
  const isEmbedded = typeof gitVersion === 'string' && gitVersion.endsWith('+ordinal');
  const links = items.flatMap((secret) => readLink(secret) ?? []);
  const hasTunnels = isEmbedded && shares !== undefined;
  return { ...end, uid: uidOf(system), isEmbedded, hasTunnels, links };
}

function assertLinkable(own: Seen, other: Seen, hasTunnel: boolean): void {
  const refuse = (message: string, action: string): never => {
    throw new OrdinalError('ORD_LINK', message, { action });
  };
  if (own.uid === other.uid) {
    refuse(
      `${own.name} and ${other.name} are the same cluster, or copies of the same cluster`,
      'specify another cluster',
    );
  }
  for (const [end, peer] of [
    [own, other],
    [other, own],
  ] as const) {
    const known = end.links.find(({ name, ownName }) => name !== peer.name && ownName !== end.name);
    if (known) {
      const message = `${end.name} is called "${known.ownName}" in its link to ${known.name}`;
      refuse(
        message,
        'a cluster must have the same name in all links; use that name, or remove that link',
      );
    }
    if (end.address && !hasTunnel) {
      refuse('a tunnel requires two Ordinal clusters with nodes', 'omit the addresses');
    }
    if (end.server && hasTunnel) {
      refuse(
        "two Ordinal clusters reach each other's API server through their tunnel",
        'use --address',
      );
    }
  }
}

/** The link as `end` stores it, without a tunnel. */
async function linkOf(
  end: Seen,
  peer: Seen,
  { scope, peerPods }: { scope: LinkScope; peerPods: string },
): Promise<Link> {
  const account = await createLinkAccount(peer.client, {
    name: end.name,
    ownName: peer.name,
    scope,
  });
  const { connection, server = connection.server } = peer;
  // Use the cluster's own CA if the user's context skips verification, or if the link uses a
  // different address than the context.
  const isOwn = connection.insecureSkipTlsVerify || peer.hasTunnels || peer.server !== undefined;
  const ca = (isOwn && account.ca) || connection.ca?.toString();
  const tlsServerName = peer.server === undefined ? connection.tlsServerName : undefined;
  const api = {
    server,
    token: account.token,
    ...(ca && { ca }),
    ...(tlsServerName && { tlsServerName }),
  };
  return { name: peer.name, ownName: end.name, api, peerPods };
}

function tunnelOf(end: Seen, peer: Seen, authority: ReturnType<typeof makeAuthority>): LinkTunnel {
  const nameIn = ({ name }: Seen) => `${clusterIdOf(name)}.link.ordinal`;
  const keys = issuePeer(authority, { names: [nameIn(end)], nowMs: systemClock.now() });
  const { address } = end;
  return {
    ...keys,
    ca: authority.certificate,
    peerName: nameIn(peer),
    number: numberOf(end, peer),
    ...(address && { listen: { host: listenHost(address.host), port: address.port } }),
    ...(peer.address && { dial: peer.address }),
  };
}

/** Listens on all interfaces, because the public address may belong to a NAT router. */
function listenHost(host: string): string {
  if (isLoopback(host)) return host === 'localhost' ? LOOPBACK.host : host;
  return host.includes(':') ? '::' : '0.0.0.0';
}

/**
 * Reuses the link's number, so that its NAT addresses stay the same, or takes the first free one.
 */
function numberOf({ name, links }: Seen, peer: Seen): number {
  const before = links.find((link) => link.name === peer.name)?.tunnel?.number;
  const others = links.filter((link) => link.name !== peer.name);
  const taken = new Set(others.map(({ tunnel }) => tunnel?.number));
  let number = before === undefined || taken.has(before) ? 1 : before;
  while (taken.has(number)) number++;
  if (number <= LINK_NUMBER_MAX) return number;
  throw new OrdinalError('ORD_LINK', `${name} already has the maximum of ${LINK_NUMBER_MAX} links`);
}

/** Writes the link's Secret, replacing an existing one and its reported state. */
async function keep({ client }: LinkEnd, link: Link): Promise<void> {
  const secret: Secret = linkSecret(link);
  const api = client.resource(secrets);
  const isThere = await api.get(splitKey(keyOf(secret))).catch(ignoring(isNotFound));
  await (isThere ? api.update(secret) : api.create(secret));
}

async function untilState(
  end: LinkEnd,
  peer: LinkEnd,
  fits: (state: TunnelState) => boolean,
): Promise<TunnelState> {
  const stateOf = (secret: Secret) => tunnelStateOf(secret) ?? { isUp: false };
  const is = (secret: Secret) => stateOf(secret).isListening === false || fits(stateOf(secret));
  const secret = await waitForSecret(end.client, linkObjectName(peer.name), { is, ms: UP_MS_MAX });
  const state = stateOf(secret);
  if (fits(state)) return state;
  const why = state.message ?? 'its server has not opened the tunnel';
  throw new OrdinalError('ORD_LINK', `the link of ${end.name} to ${peer.name} is down: ${why}`, {
    action:
      'the server keeps retrying; for clusters on two machines, link again with --address ' +
      'HOST:PORT of the other or --own-address of this one, or delete the link with --remove',
  });
}
