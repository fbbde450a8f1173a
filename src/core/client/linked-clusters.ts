// Clients for linked clusters (`ordinal link`). Each link's Secret is watched separately on first
// use, so no permission for the other Secrets is needed.
import { jsonEqual } from '../api/meta/json-equal.ts';
import {
  LINK_NAMESPACE,
  linkObjectName,
  readLink,
  type Link,
} from '../api/multicluster/link-secret.ts';
import { secrets } from '../api/resources.ts';
import { OrdinalError } from '../base/errors.ts';
import type { Runnable } from '../base/runnable.ts';
import type { Client } from './client.ts';
import {
  createHttpTransport,
  type HttpConnection,
  type HttpTransportOptions,
} from './connection/http-transport.ts';
import { createClient } from './create-client.ts';
import type { InformerFactory } from './informer.ts';
import type { Transport } from './transport.ts';

/** Connects with the first request. */
export type ConnectLink = (link: Link) => LinkTransport;

/** `connection` is for `execInPod`, if the link supports that. */
type LinkTransport = Transport & { readonly connection?: HttpConnection };

export interface LinkedCluster extends Pick<Link, 'peerPods'> {
  readonly name: string;
  /** What that cluster calls this one. */
  readonly ownName: string;
  /**
   * The client for the linked cluster. It stays the same object when the link changes, so that its
   * informers continue with the new credentials. While the link is missing, its requests throw
   * OrdinalError `ORD_CONNECTION`.
   */
  readonly client: Client;
  readonly connection?: HttpConnection | undefined;
}

export interface LinkedClusters {
  /**
   * Undefined if the link is missing or not yet known. Subscribers are notified when it appears.
   */
  get(name: string): LinkedCluster | undefined;
  /** Reports changes of links that were requested. Returns a function that unsubscribes. */
  subscribe(listener: (name: string) => void): () => void;
}

interface Followed {
  readonly client: Client;
  open?: { readonly link: Link; readonly transport: LinkTransport } | undefined;
}

/**
 * Watches the link Secrets and provides a client for each link. `stop()` closes the connections,
 * but the caller must stop the informers.
 */
export function followLinks(
  informers: InformerFactory,
  connect: ConnectLink,
): LinkedClusters & Runnable {
  const followed = new Map<string, Followed>();
  const listeners = new Set<(name: string) => void>();
  let isStopped = false;
  const change = (name: string, one: Followed, link: Link | undefined) => {
    if (isStopped || jsonEqual(one.open?.link, link)) return;
    void one.open?.transport.close().catch(() => {});
    one.open = link && { link, transport: connect(link) };
    for (const listener of listeners) listener(name);
  };
  const follow = (name: string) => {
    const one: Followed = { client: clientOver(name, () => one.open?.transport) };
    followed.set(name, one);
    const fieldSelector = `metadata.name=${linkObjectName(name)}`;
    informers.informer(secrets, { namespace: LINK_NAMESPACE, fieldSelector }).addEventHandler({
      add: (secret) => change(name, one, readLink(secret)),
      update: (_previous, secret) => change(name, one, readLink(secret)),
      delete: () => change(name, one, undefined),
    });
    return one;
  };
  return {
    get(name) {
      const { client, open } = followed.get(name) ?? follow(name);
      const connection = open?.transport.connection;
      if (!open) return undefined;
      const { ownName, peerPods } = open.link;
      return { name, ownName, peerPods, client, connection };
    },
    subscribe(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    start: () => Promise.resolve(),
    async stop() {
      isStopped = true;
      const open = [...followed.values()].flatMap((one) => one.open ?? []);
      for (const other of followed.values()) other.open = undefined;
      await Promise.all(open.map(({ transport }) => transport.close()));
    },
  };
}

function clientOver(name: string, current: () => Transport | undefined): Client {
  const transport = () => {
    const open = current();
    if (open) return open;
    throw new OrdinalError('ORD_CONNECTION', `there is no link to the cluster "${name}"`);
  };
  return createClient({
    request: async (request) => await transport().request(request),
    watch: async (request, handler) => await transport().watch(request, handler),
    close: () => Promise.resolve(),
  });
}

/** Connects over HTTPS. `wayTo` provides a dialer for servers that are not reached directly. */
export function connectByHttp(
  tools: Pick<HttpTransportOptions, 'clock' | 'logger' | 'environment'>,
  wayTo: (link: Link) => Pick<HttpConnection, 'dial' | 'tlsServerName'> = () => ({}),
): ConnectLink {
  const { clock, logger, environment = {} } = tools;
  const own = { clock, logger, environment, userAgent: 'ordinal-link' };
  return (link) => {
    const connection = { ...link.api, ...wayTo(link) };
    return { ...createHttpTransport({ ...own, ...connection }), connection };
  };
}
