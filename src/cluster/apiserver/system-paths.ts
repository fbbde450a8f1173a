// The non-resource paths: health, version, metrics, discovery and OpenAPI.
import type { OutgoingHttpHeaders } from 'node:http';
import { parseExact } from '../../core/api/meta/exact-json.ts';
import type { UserInfo } from './api-request.ts';
import type { Attributes } from './authorization/attributes.ts';
import { requireAllowed, type Authorizer } from './authorization/authorizer.ts';
import { hashedDocument, type Discovery, type DiscoveryDocument } from './discovery/discovery.ts';
import { healthReply, type HealthChecks } from './health.ts';
import { isOpenIdPath, sendOpenId, type TokenKeys } from './identity/openid.ts';
import type { Metrics } from './metrics.ts';
import type { OpenApi } from './openapi/openapi.ts';
import { methodNotAllowed } from './request-info.ts';
import type { VersionInfo } from './version.ts';
import type { HttpExchange } from './wire/exchange.ts';
import { requireMediaType } from './wire/negotiation.ts';
import { send, sendJson, sendText } from './wire/reply.ts';

export interface SystemPathsOptions {
  readonly discovery: Discovery;
  readonly openApi: OpenApi;
  readonly version: VersionInfo;
  readonly healthChecks: HealthChecks;
  readonly metrics: Metrics;
  readonly authorizer: Authorizer;
  /** Absent if this server issues no tokens. */
  readonly tokenKeys?: TokenKeys | undefined;
}

/** Throws 405 for any method but GET. */
function requireGet({ method }: HttpExchange): void {
  if (method !== 'GET') throw methodNotAllowed();
}

async function inYaml({ body, contentType }: DiscoveryDocument): Promise<DiscoveryDocument> {
  const { encodeYaml } = await import('../../core/archive/yaml-writer.ts');
  const text = encodeYaml(parseExact(body.toString()) as object);
  return hashedDocument(contentType.replace('json', 'yaml'), text);
}

/** Sends a document with its hash, or 304 when the caller has it already (API-210, API-236). */
async function sendHashed(
  exchange: HttpExchange,
  { body, headers }: { body: Buffer | string; headers: OutgoingHttpHeaders },
): Promise<void> {
  const { etag } = headers;
  if (etag === undefined || exchange.headers['if-none-match'] !== etag) {
    return send(exchange, 200, { body, headers });
  }
  const { 'content-type': _, ...known } = headers;
  exchange.reply.writeHead(304, known);
  exchange.reply.end();
}

async function sendDocument(exchange: HttpExchange, json: DiscoveryDocument): Promise<void> {
  const { body, etag, contentType } = json.wantsYaml ? await inYaml(json) : json;
  await sendHashed(exchange, {
    body,
    headers: { etag, vary: 'Accept', 'content-type': contentType },
  });
}

async function serveHealth(exchange: HttpExchange, checks: HealthChecks): Promise<boolean> {
  const verbose = exchange.query.has('verbose');
  const excluded = exchange.query.getAll('exclude');
  const reply = await healthReply(exchange.path, { checks, verbose, excluded });
  if (!reply) return false;
  await sendText(exchange, reply.code, reply.text);
  return true;
}

async function serveOpenApi(exchange: HttpExchange, openApi: OpenApi): Promise<boolean> {
  const hash = exchange.query.get('hash');
  const reply = await openApi(exchange.path, { hash, accept: exchange.headers.accept });
  if (!reply) return false;
  if (reply.kind === 'redirect') {
    exchange.reply.writeHead(301, { location: reply.location });
    exchange.reply.end();
  } else {
    await sendHashed(exchange, reply);
  }
  return true;
}

/** The paths that are listed at `/`. */
function indexPaths({ discovery, tokenKeys }: SystemPathsOptions): string[] {
  const fixed = ['/api', '/apis', '/healthz', '/livez', '/metrics', '/openapi/v2', '/openapi/v3'];
  const tokens = tokenKeys ? ['/.well-known/openid-configuration', '/openid/v1/jwks'] : [];
  return [...fixed, ...tokens, '/readyz', '/version', ...discovery.paths()].toSorted();
}

async function serve(exchange: HttpExchange, options: SystemPathsOptions): Promise<boolean> {
  const { path, host, headers } = exchange;
  const [, root = '', second = '', third = ''] = path.split('/', 4);
  switch (root) {
    case '':
    case 'index.html':
      if (path !== '/' && path !== '/index.html') return false;
      await sendJson(exchange, 200, { paths: indexPaths(options) });
      return true;
    case 'healthz':
    case 'livez':
    case 'readyz':
      return serveHealth(exchange, options.healthChecks);
    case 'version':
      if (second !== '') return false;
      requireGet(exchange);
      requireMediaType(headers.accept || '*/*', ['application/json']);
      await sendJson(exchange, 200, options.version);
      return true;
    case 'metrics':
      if (second !== '') return false;
      await send(exchange, 200, {
        body: options.metrics.render(),
        headers: { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' },
      });
      return true;
    case '.well-known':
    case 'openid':
      if (!options.tokenKeys || !isOpenIdPath(path)) return false;
      requireGet(exchange);
      await sendOpenId(exchange, options.tokenKeys);
      return true;
    case 'openapi':
      return serveOpenApi(exchange, options.openApi);
    case 'api':
    case 'apis': {
      const document = options.discovery.document(path, { accept: headers.accept, host });
      if (!document) return false;
      // As upstream, `/apis` and `/apis/<group>` accept any method.
      if (root === 'api' || third !== '') requireGet(exchange);
      await sendDocument(exchange, document);
      return true;
    }
    default:
      return false;
  }
}

/**
 * Answers a non-resource path; unknown ones get 404 in plain text (API-116). Throws 403, 405, 406.
 */
export async function serveSystemPath(
  exchange: HttpExchange,
  {
    user,
    attributes,
    options,
  }: { user: UserInfo; attributes: Attributes; options: SystemPathsOptions },
): Promise<void> {
  requireAllowed(options.authorizer, user, attributes);
  if (!(await serve(exchange, options))) await sendText(exchange, 404, '404 page not found\n');
}
