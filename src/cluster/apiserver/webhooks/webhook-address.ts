// Where a webhook is: a URL, or a Service.
import type { AdmissionregistrationV1WebhookClientConfig } from '../../../core/api/generated/types.ts';
import {
  findServiceEndpoint,
  HTTPS_PORT,
  externalEndpoint,
  type ServiceEndpoint,
  type ServiceNetwork,
} from '../service-endpoint.ts';

/** The part of a client configuration that all kinds of webhooks share. */
export type WebhookConfig = AdmissionregistrationV1WebhookClientConfig;

/**
 * A webhook's URL as shown in messages, with the cluster DNS name for a Service. The path is
 * cleaned as upstream does, because envtest's configurations start with two slashes.
 */
export function webhookUrl(config: WebhookConfig): URL {
  const url = givenUrl(config);
  url.pathname = cleanPath(url.pathname);
  return url;
}

/** Removes repeated and trailing slashes. */
function cleanPath(path: string): string {
  return `/${path.split('/').filter(Boolean).join('/')}`;
}

function givenUrl({ url, service }: WebhookConfig): URL {
  if (!service) return new URL(url ?? '');
  const { name, namespace, path = '/', port = HTTPS_PORT } = service;
  const start = path.startsWith('/') ? path : `/${path}`;
  return new URL(`https://${name}.${namespace}.svc:${port}${start}`);
}

/**
 * Formats a webhook's URL, such as `https://web.default.svc:443/path`. The URL of a Service always
 * includes the port.
 */
export function urlText(config: WebhookConfig, query: string): string {
  const url = webhookUrl(config);
  const { service } = config;
  const host = service ? `${url.hostname}:${service.port ?? HTTPS_PORT}` : url.host;
  return `${url.protocol}//${host}${url.pathname}${query}`;
}

/** Finds the endpoint. Throws Error with upstream's message when there is none. */
export function findEndpoint(config: WebhookConfig, network: ServiceNetwork): ServiceEndpoint {
  const { service } = config;
  if (service) return findServiceEndpoint(service, network);
  const { hostname, port } = webhookUrl(config);
  const host = hostname.replace(/^\[|\]$/g, '');
  return externalEndpoint({ host, port: port === '' ? HTTPS_PORT : Number(port) }, network);
}
