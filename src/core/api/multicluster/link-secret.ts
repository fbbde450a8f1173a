// Each cluster stores a link as a Secret in `kube-system`, with the peer's name and credentials.
import { may, type Right } from '../custom/rights.ts';
import type { Secret } from '../generated/types.ts';
import { fnv32 } from '../meta/fnv.ts';
import { ordinalSets } from '../ordinal/any-set.ts';
import {
  configMaps,
  controllerRevisions,
  namespaces,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  secrets,
  serviceAccounts,
  services,
} from '../resources.ts';
import { parseTunnel, type LinkTunnel } from './link-tunnel.ts';
import { serviceExports } from './service-resources.ts';

export const LINK_NAMESPACE = 'kube-system';
/** The label on all objects of a link. Its value is the ID of the other cluster. */
export const LINK_LABEL = 'ordinal.dev/link';
/** Selects the Secrets of all links. */
export const LINK_SECRETS = { namespace: LINK_NAMESPACE, labelSelector: LINK_LABEL } as const;

/** What a linked cluster may do cluster-wide. */
export const LINK_PERMISSIONS: readonly Right[] = [may(namespaces, 'get')];

/**
 * What a linked cluster may do in the namespaces of its scope, to run sets that span both clusters.
 */
export const LINK_SET_PERMISSIONS: readonly Right[] = [
  may(ordinalSets, 'get', 'create', 'update', 'delete'),
  may([ordinalSets, 'status'], 'update'),
  may([ordinalSets, 'finalizers'], 'update'),
  may(controllerRevisions, 'list', 'create', 'delete'),
  may(pods, 'get', 'list', 'create', 'update', 'patch', 'delete'),
  may([pods, 'exec'], 'get', 'create'),
  may([pods, 'eviction'], 'create'),
  may([pods, 'resize'], 'patch'),
  may([pods, 'finalizers'], 'update'),
  may(persistentVolumeClaims, 'list', 'create', 'update'),
  may(podDisruptionBudgets, 'get', 'list', 'create', 'update', 'delete'),
  may(serviceExports, 'get', 'create'),
  ...[services, configMaps, secrets, serviceAccounts].map((kind) =>
    may(kind, 'get', 'create', 'update'),
  ),
];

export interface Link {
  /** The other cluster's context, as the user typed it. */
  readonly name: string;
  /** What the other cluster calls this one. */
  readonly ownName: string;
  readonly api: LinkedApi;
  /** Set between two embedded clusters. API requests then use the tunnel too. */
  readonly tunnel?: LinkTunnel;
  /**
   * Whether this cluster may use the addresses of the other one's pods: `addressable`,
   * `overlapping`, or `private` if either is an embedded cluster. Earlier releases omit it.
   */
  readonly peerPods?: string | undefined;
}

/**
 * The address of the other cluster's API server, and the credentials of the account that this
 * cluster has there.
 */
export interface LinkedApi {
  readonly server: string;
  readonly token: string;
  /** The CA certificate as PEM. If absent, the CAs that Node.js trusts are used. */
  readonly ca?: string;
  readonly tlsServerName?: string;
}

const ID_LENGTH_MAX = 40;
const HASH_LENGTH = 8;

/** Derives a DNS label from a context name, which may be any text. */
export function clusterIdOf(name: string): string {
  if (name.length <= ID_LENGTH_MAX && /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(name)) return name;
  const words = name.toLowerCase().replaceAll(/[^a-z0-9]+/g, '-');
  const end = words.slice(-(ID_LENGTH_MAX - HASH_LENGTH - 1));
  const hash = fnv32(name).toString(16).padStart(HASH_LENGTH, '0');
  return [...end.split('-').filter((word) => word !== ''), hash].join('-');
}

/** The name of the Secret, ServiceAccount and roles for the link to this cluster. */
export const linkObjectName = (name: string): string => `ordinal-link-${clusterIdOf(name)}`;

export function linkSecret({ name, ownName, api, tunnel, peerPods }: Link): Secret {
  const texts = {
    name,
    'own-name': ownName,
    server: api.server,
    token: api.token,
    'ca.crt': api.ca,
    'tls-server-name': api.tlsServerName,
    'peer-pods': peerPods,
    tunnel: tunnel && JSON.stringify(tunnel),
  };
  const data = Object.entries(texts).flatMap(([key, text]) =>
    text === undefined ? [] : [[key, Buffer.from(text).toString('base64')] as const],
  );
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: {
      name: linkObjectName(name),
      namespace: LINK_NAMESPACE,
      labels: { [LINK_LABEL]: clusterIdOf(name) },
    },
    type: LINK_LABEL,
    data: Object.fromEntries(data),
  };
}

/** Returns undefined unless the Secret describes a complete link. */
export function readLink({ metadata, data = {} }: Secret): Link | undefined {
  const text = (key: string) => Buffer.from(data[key] ?? '', 'base64').toString() || undefined;
  const [name, ownName, server, token] = ['name', 'own-name', 'server', 'token'].map(text);
  if (!name || !ownName || !server || !token || !URL.canParse(server)) return undefined;
  if (metadata.name !== linkObjectName(name)) return undefined;
  const ca = text('ca.crt');
  const tlsServerName = text('tls-server-name');
  const api = { server, token, ...(ca && { ca }), ...(tlsServerName && { tlsServerName }) };
  const tunnel = parseTunnel(text('tunnel') ?? '');
  const peerPods = text('peer-pods');
  return { name, ownName, api, ...(tunnel && { tunnel }), ...(peerPods && { peerPods }) };
}
