// Serves an operator's webhooks, and keeps their address and CA up to date in the cluster.
import { setMaxListeners } from 'node:events';
import { createServer, type Server } from 'node:https';
import { isLoopback } from '../../../core/api/meta/ip-address.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { ignoring, isConflict, isNotFound } from '../../../core/api/meta/status-error.ts';
import { customResourceDefinitions } from '../../../core/api/other-resources.ts';
import { secrets } from '../../../core/api/resources.ts';
import type { Clock, Timer } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import { WEBHOOK_TUNNEL_DOMAIN } from '../../../core/base/webhook-line.ts';
import type { Client } from '../../../core/client/client.ts';
import type { HttpConnection } from '../../../core/client/connection/http-transport.ts';
import type { OperatorDefinition } from '../define-operator.ts';
import { close, listen } from '../listen.ts';
import {
  certificatesIn,
  renewCertificates,
  secretData,
  type Certificates,
} from './certificates.ts';
import { keepTunnelsOpen } from './keep-tunnels-open.ts';
import { webhookHandler, type WebhookHandlerContext } from './webhook-handler.ts';
import {
  conversionOf,
  convertedKinds,
  webhookConfigurations,
  type WebhookTarget,
} from './webhook-objects.ts';

export interface WebhookServerAddress {
  /** `HOST:PORT` to listen on; default: the port of `url`, or a free one of loopback. */
  readonly address?: string;
  /** In development: how the API server reaches this machine, `https://192.168.1.5:9443`. */
  readonly url?: string;
  /**
   * In development: the connection through which an embedded API server calls the webhooks,
   * wherever that server runs.
   */
  readonly over?: HttpConnection;
  /**
   * In a cluster: the namespace of the webhook Service and Secret from the operator's manifests.
   */
  readonly namespace?: string;
  /** The client that registers the webhooks. Default: the operator's client. */
  readonly client?: Client;
}

interface Tools extends WebhookHandlerContext {
  readonly clock: Clock;
  readonly namespaces: readonly string[];
  readonly place: WebhookServerAddress;
}

export const WEBHOOK_PORT = 9443;
/** A replaced configuration or deleted certificates are repaired within this time. */
const REFRESH_MS = 60_000;

export const secretNameOf = ({ name }: OperatorDefinition) => `${name}-webhooks`;

/** `start()` throws when the webhooks can't be served or registered. */
export function createWebhookServer(
  operator: OperatorDefinition,
  tools: Tools,
): Runnable & { waitsFor(): string[] } {
  return new WebhookServer(operator, tools);
}

class WebhookServer {
  readonly #operator: OperatorDefinition;
  readonly #tools: Tools;
  readonly #client: Client;
  readonly #server: Server;
  readonly #lines = new AbortController();
  #callee: WebhookTarget | undefined;
  #certificates: Certificates | undefined;
  #work: Promise<unknown> = Promise.resolve();
  #timer: Timer | undefined;
  #state: 'starting' | 'serving' | 'stopped' = 'starting';

  constructor(operator: OperatorDefinition, tools: Tools) {
    this.#operator = operator;
    this.#tools = tools;
    this.#client = tools.place.client ?? tools.client;
    this.#server = createServer(webhookHandler(operator, tools));
  }

  waitsFor(): string[] {
    return this.#state === 'serving' ? [] : ['its webhooks to be registered'];
  }

  async start(): Promise<void> {
    const started = this.#begin();
    this.#work = started.catch(() => {});
    try {
      await started;
    } catch (error) {
      await this.stop().catch(() => {});
      throw error;
    }
  }

  async stop(): Promise<void> {
    if (this.#state === 'stopped') return;
    this.#state = 'stopped';
    await this.#work;
    this.#timer?.cancel();
    try {
      await this.#withdraw();
    } finally {
      this.#lines.abort();
      await close(this.#server);
    }
  }

  async #begin(): Promise<void> {
    const { place, namespaces } = this.#tools;
    const { name } = this.#operator;
    const { namespace } = place;
    const at = { url: (await this.#overLines()) ?? (await this.#listen()) };
    const callee = namespace
      ? { name, namespaces, at: { namespace, name } }
      : { name: `${name}-development`, namespaces, at };
    this.#callee = callee;
    await this.#refresh(callee);
    if (this.#state === 'starting') this.#state = 'serving';
    this.#again(callee);
  }

  async #overLines(): Promise<string | undefined> {
    const { place, clock, logger } = this.#tools;
    const { name } = this.#operator;
    if (!place.over) return undefined;
    const { signal } = this.#lines;
    setMaxListeners(0, signal);
    try {
      await keepTunnelsOpen(this.#server, { name, connection: place.over, clock, signal });
      return `https://${name}${WEBHOOK_TUNNEL_DOMAIN}`;
    } catch (error) {
      logger.warn('webhooks listen on the loopback address; a remote cluster needs --webhook-url', {
        error: errorMessage(error),
      });
      return undefined;
    }
  }

  async #listen(): Promise<string> {
    const { place } = this.#tools;
    const url = place.url === undefined ? undefined : httpsUrl(place.url);
    const inCluster = place.namespace ? `:${WEBHOOK_PORT}` : undefined;
    const host = url && isLoopback(url.hostname) ? url.hostname : '';
    const usual = url ? `${host}:${url.port || 443}` : (inCluster ?? '127.0.0.1:0');
    const port = await listen(this.#server, place.address ?? usual, 'webhooks');
    return url?.href.replace(/\/$/, '') ?? `https://127.0.0.1:${port}`;
  }

  #again(callee: WebhookTarget): void {
    this.#timer = this.#tools.clock.schedule(REFRESH_MS, () => {
      if (this.#state === 'stopped') return;
      const warn = (error: unknown) =>
        this.#tools.logger.warn('cannot renew the webhook configuration', {
          error: errorMessage(error),
        });
      this.#work = this.#refresh(callee)
        .catch(warn)
        .then(() => this.#again(callee));
    });
  }

  async #refresh(callee: WebhookTarget): Promise<void> {
    const { all, shown } = (this.#certificates = await this.#renewed(callee));
    this.#server.setSecureContext({ cert: shown.certificate, key: shown.key });
    const trusting = { ...callee, trusted: all.map(({ certificate }) => certificate).join('') };
    const apply = { fieldManager: this.#operator.name, force: true };
    for (const { resource, object } of webhookConfigurations(this.#operator, trusting)) {
      // In a cluster, only the CA bundle is written. Helm must stay free to change the other
      // fields.
      const webhooks = object.webhooks.map(({ name, clientConfig: { caBundle } }) => ({
        name,
        clientConfig: { caBundle },
      }));
      const ours = 'url' in callee.at ? object : { ...object, webhooks };
      await this.#client.resource(resource).apply(ours, apply);
    }
    const value = conversionOf(trusting);
    const patch = { type: 'json', body: [{ op: 'add', path: '/spec/conversion', value }] } as const;
    for (const { resource, group } of convertedKinds(this.#operator)) {
      const definitions = this.#client.resource(customResourceDefinitions);
      await definitions.patch({ name: `${resource}.${group}` }, patch);
    }
  }

  /**
   * In a cluster, the replicas share the certificates through a Secret. The first to write it wins.
   */
  async #renewed(callee: WebhookTarget): Promise<Certificates> {
    const { at } = callee;
    const nowMs = this.#tools.clock.now();
    if ('url' in at) {
      const host = new URL(at.url).hostname.replace(/^\[|\]$/g, '');
      return renewCertificates(this.#certificates?.all ?? [], { host, nowMs });
    }
    const api = this.#client.resource(secrets);
    const secret = await api.get({ namespace: at.namespace, name: secretNameOf(this.#operator) });
    const host = `${at.name}.${at.namespace}.svc`;
    const certificates = renewCertificates(certificatesIn(secret.data), { host, nowMs });
    const data = secretData(certificates.all);
    if (jsonEqual(data, secret.data)) return certificates;
    const written = await api.update({ ...secret, data }).catch(ignoring(isConflict));
    return written ? certificates : await this.#renewed(callee);
  }

  /**
   * Unregisters webhooks in development, which would refuse every write once their machine is gone.
   */
  async #withdraw(): Promise<void> {
    const callee = this.#callee;
    if (!callee || !('url' in callee.at)) return;
    for (const { resource } of webhookConfigurations(this.#operator, callee)) {
      const api = this.#client.resource(resource);
      await api.delete({ name: callee.name }).catch(ignoring(isNotFound));
    }
  }
}

function httpsUrl(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol === 'https:' && url.pathname === '/' && url.search === '') return url;
  throw new OrdinalError('ORD_OPERATOR', `${text} is not a valid webhook URL`, {
    action: 'use the form https://HOST:PORT',
  });
}
