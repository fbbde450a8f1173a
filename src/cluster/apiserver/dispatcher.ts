// Authenticates a request, routes it to the resource handlers or a system path, and sends the
// reply. Every error becomes a Status (API-310 ff.).
import { internalError, statusError, StatusError } from '../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { builtinResources } from '../../core/api/resources.ts';
import { monotonicMs, type Clock } from '../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import { WEBHOOK_TUNNEL_PATH } from '../../core/base/webhook-line.ts';
import type { Aggregation } from './aggregation/aggregation.ts';
import { forwardToRemote, forwardResponse } from './aggregation/pass-on.ts';
import type { RemoteApi } from './aggregation/remote-apis.ts';
import type { ApiHandler, ApiRequest, ApiResponse, UserInfo } from './api-request.ts';
import { createAuditor, type AuditedRequest, type Auditor, type AuditLog } from './audit/audit.ts';
import { requestAttributes, type Attributes } from './authorization/attributes.ts';
import { requireAllowed } from './authorization/authorizer.ts';
import type { Authenticator } from './identity/authentication.ts';
import { resolveImpersonatedUser } from './identity/impersonation.ts';
import type { RequestLabels } from './metrics.ts';
import { builtinTable } from './registry/resource-table.ts';
import { firstSegment, parseRequestInfo, type RequestInfo } from './request-info.ts';
import { serveSystemPath, type SystemPathsOptions } from './system-paths.ts';
import { asksForWebSocket, type HttpExchange } from './wire/exchange.ts';
import { errorFormat, mediaType, negotiate, type RouteClass } from './wire/negotiation.ts';
import { sendStatus } from './wire/reply.ts';
import { readBody } from './wire/request-body.ts';
import { requestTimeoutMs } from './wire/request-timeout.ts';
import { wantsPretty, writeResponse } from './wire/response-writer.ts';

export interface DispatcherOptions extends SystemPathsOptions {
  readonly handler: ApiHandler;
  readonly authenticator: Authenticator;
  readonly resources: readonly ResourceDefinition[];
  readonly logger: Logger;
  readonly clock: Clock;
  /** If absent, no audit events are written. */
  readonly audit?: AuditLog | undefined;
  /** If absent, no requests are proxied to extension API servers. */
  readonly aggregation?: Aggregation | undefined;
}

/**
 * A response that continues after its headers, such as a watch or a log. `stop` ends it gracefully.
 */
export interface LongRunningResponse {
  stop(): void;
}

export interface Dispatcher {
  /** Answers a request. Never throws. `track` is called for long-running responses. */
  handle(exchange: HttpExchange, track: (running: LongRunningResponse) => void): Promise<void>;
  /**
   * Authenticates an upgrade request, and returns the handler's response without sending it. Throws
   * StatusError.
   */
  ask(exchange: HttpExchange): Promise<ApiResponse>;
  /**
   * True if this server handles the request's protocol upgrade itself, instead of proxying the
   * request to an extension server. Never throws.
   */
  isUpgrade(exchange: HttpExchange): boolean;
  /** Sends whatever was thrown as a Status. */
  fail(exchange: HttpExchange, error: unknown): Promise<void>;
}

const SWITCHING_PROTOCOLS = 101;
const LONG_SUBRESOURCES = ['log', 'exec', 'attach', 'portforward', 'proxy'];

function isLongRunning(info: RequestInfo): boolean {
  return info.verb === 'watch' || LONG_SUBRESOURCES.includes(info.subresource);
}

/** Throws 504 when `work` takes longer than `limitMs`; its late result is dropped. */
function withinLimit<T>(clock: Clock, limitMs: number, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = clock.schedule(limitMs, () => {
      const message = 'Timeout: request did not complete within the allotted timeout';
      reject(statusError('Timeout', message));
    });
    work.then(resolve, reject).finally(() => timer.cancel());
  });
}

/** Logs and proxied responses are not subject to content negotiation. */
const isOpaque = ({ subresource }: RequestInfo) => subresource === 'log' || subresource === 'proxy';

async function apiRequest(
  exchange: HttpExchange,
  user: UserInfo,
  { audited, info }: { audited: AuditedRequest; info?: RequestInfo },
): Promise<ApiRequest> {
  const { method, path, query, headers } = exchange;
  // The bytes after an upgrade request belong to the new protocol, so they are not a body.
  const body =
    exchange.hasBody && !headers.upgrade
      ? await readBody(exchange.body, headers['content-length'])
      : undefined;
  // Avoid object spread on this hot path, because V8 is slow to add properties after a spread.
  const request: ApiRequest = {
    method,
    path,
    query,
    info,
    user,
    body,
    contentType: mediaType(headers['content-type']),
    userAgent: headers['user-agent'] ?? '',
    signal: () => exchange.signal(),
    annotate: (key, value) => {
      audited.annotations = { [key]: value, ...audited.annotations };
    },
  };
  audited.request = request;
  if (info?.subresource !== 'proxy') return request;
  return { ...request, forwarded: { headers, sourceIP: audited.sourceIP } };
}

const SUBRESOURCES = new Set(builtinResources.flatMap(({ subresources }) => subresources));

/**
 * The metric labels of a request. Unknown resources get empty labels, so that invalid paths cannot
 * create new series.
 */
function labelsOf(info: RequestInfo | undefined, known: ReadonlySet<string>): RequestLabels {
  if (!info || !known.has(`${info.group}/${info.version}/${info.resource}`)) {
    return { verb: '', group: '', version: '', resource: '', subresource: '' };
  }
  const { verb, group, version, resource } = info;
  const first = firstSegment(info.subresource);
  const subresource = SUBRESOURCES.has(first) ? first : '';
  return { verb, group, version, resource, subresource };
}

function toStatusError(
  error: unknown,
  { exchange, logger }: { exchange: HttpExchange; logger: Logger },
) {
  if (error instanceof StatusError) return error;
  const { method, path } = exchange;
  if (error instanceof OrdinalError) {
    // A problem of the host, such as a full disk. Every write fails with it until it is fixed.
    logger.warn('request refused', { method, path, error: error.message });
    return internalError(error.message);
  }
  const stack = error instanceof Error ? error.stack : undefined;
  logger.error('request failed', { method, path, error: errorMessage(error), stack });
  return internalError(errorMessage(error));
}

/** Encodes the Status as YAML if the client asks for YAML, and otherwise returns undefined. */
async function yamlOf({ headers }: HttpExchange, { status }: StatusError) {
  if (errorFormat(headers.accept) !== 'yaml') return undefined;
  const { encodeYaml } = await import('../../core/archive/yaml-writer.ts');
  return encodeYaml(status);
}

type Tools = DispatcherOptions & { readonly auditor: Auditor | undefined };

interface ResourceCall {
  readonly user: UserInfo;
  readonly info: RequestInfo;
  readonly audited: AuditedRequest;
  readonly track: (running: LongRunningResponse) => void;
}

/** The API groups of reviews, whose objects are never stored. */
const REVIEW_GROUPS = new Set(['authentication.k8s.io', 'authorization.k8s.io']);

/** Classifies a request for content negotiation. All custom resources share the class `custom`. */
function routeOf(info: RequestInfo): RouteClass {
  if (!builtinTable.hasGroupVersion(info)) return 'custom';
  const isAnswer = info.subresource !== '' || REVIEW_GROUPS.has(info.group);
  if (info.verb === 'create' && isAnswer) return 'answer';
  return info.verb === 'list' || info.verb === 'watch' ? 'collection' : 'object';
}

async function serveResource(
  { handler, clock, metrics, auditor }: Tools,
  exchange: HttpExchange,
  { user, info, audited, track }: ResourceCall,
): Promise<void> {
  const { headers, query } = exchange;
  const stream = info.verb === 'watch';
  const limitMs = isLongRunning(info) ? undefined : requestTimeoutMs(query);
  const accept = isOpaque(info) ? undefined : headers.accept;
  const representation = negotiate(accept, { route: routeOf(info), stream });
  const work = apiRequest(exchange, user, { audited, info }).then(handler);
  const response = await (limitMs === undefined ? work : withinLimit(clock, limitMs, work));
  audited.response = response;
  const pretty = wantsPretty(query, headers['user-agent'] ?? '');
  const onLongRunning = (running: LongRunningResponse) => {
    exchange.onClose(metrics.longRunning());
    auditor?.started(exchange, audited);
    track(running);
  };
  const { reply, acceptEncoding, upgrade } = exchange;
  const acceptMessages = upgrade?.acceptMessages;
  const form = { representation, pretty, query, clock, onLongRunning, acceptMessages };
  await writeResponse(response, { reply, acceptEncoding, ...form });
}

interface PassedCall extends Omit<ResourceCall, 'info'> {
  readonly info: RequestInfo | undefined;
  readonly attributes: Attributes;
  readonly api: RemoteApi;
}

/** Authorizes a request, and proxies it to an extension API server. */
async function serveRemote(
  { authorizer, clock, metrics, auditor }: Tools,
  { client }: Aggregation,
  exchange: HttpExchange,
  { user, info, attributes, api, audited, track }: PassedCall,
): Promise<void> {
  requireAllowed(authorizer, user, attributes);
  const isLong = info !== undefined && isLongRunning(info);
  const limitMs = isLong ? undefined : requestTimeoutMs(exchange.query);
  const work = forwardToRemote(client, { exchange, api, user, sourceIP: audited.sourceIP });
  const answer = await (limitMs === undefined ? work : withinLimit(clock, limitMs, work));
  if (!answer) return;
  const running = forwardResponse(exchange, answer);
  if (!isLong && !answer.upgraded) return;
  exchange.onClose(metrics.longRunning());
  auditor?.started(exchange, audited);
  track(running);
}

function newAudit({ socket }: HttpExchange, receivedMs: number): AuditedRequest {
  return { receivedMs, sourceIP: socket?.remoteAddress ?? '' };
}

/**
 * Determines the user and attributes, and records them for the audit. Throws 400, 401, 403, 405.
 */
async function identify(
  { authenticator, authorizer, auditor }: Tools,
  exchange: HttpExchange,
  audited: AuditedRequest,
) {
  const { headers, socket } = exchange;
  const own = await authenticator({ headers, socket });
  audited.user = own;
  const info = parseRequestInfo(exchange);
  const attributes = attributesOf(exchange, info);
  if (auditor) {
    audited.attributes = info ? { ...attributes, version: info.version } : attributes;
    auditor.received(exchange, audited);
  }
  const user = resolveImpersonatedUser(own, headers, { authorizer, attributes });
  if (user !== own) audited.impersonated = user;
  return { user, info, attributes };
}

/** Disconnects a client that is still sending its body after the timeout. */
function hangUpOnSender(exchange: HttpExchange): void {
  const { body } = exchange;
  if (!body.readableEnded) exchange.onClose(() => void body.destroy());
}

/** Routes a request to an extension server, a resource handler or a system path. */
async function route(
  tools: Tools,
  exchange: HttpExchange,
  { audited, track }: Pick<ResourceCall, 'audited' | 'track'>,
): Promise<RequestInfo | undefined> {
  const { aggregation, discovery } = tools;
  const { user, info, attributes } = await identify(tools, exchange, audited);
  const api = remoteApi(aggregation, exchange, info);
  if (api && aggregation) {
    const call = { user, info, attributes, api, audited, track };
    await serveRemote(tools, aggregation, exchange, call);
  } else if (info && discovery.hasGroup(info.group)) {
    await serveResource(tools, exchange, { user, info, audited, track });
  } else {
    // System paths need no timeout, but an invalid one is still rejected.
    requestTimeoutMs(exchange.query);
    await serveSystemPath(exchange, { user, attributes, options: tools });
  }
  return info;
}

export function createDispatcher(options: DispatcherOptions): Dispatcher {
  const { clock, logger, metrics, handler, audit, aggregation } = options;
  const auditor = audit && createAuditor(audit, clock);
  const tools = { ...options, auditor };
  const known = new Set(
    options.resources.map(({ group, version, resource }) => `${group}/${version}/${resource}`),
  );

  const fail = async (exchange: HttpExchange, thrown: unknown) => {
    const error = toStatusError(thrown, { exchange, logger });
    if (error.code === 504) hangUpOnSender(exchange);
    if (exchange.reply.headersSent) exchange.reply.destroy();
    else await sendStatus(exchange, error, await yamlOf(exchange, error));
  };

  return {
    fail,
    isUpgrade(exchange) {
      if (exchange.path.startsWith(WEBHOOK_TUNNEL_PATH)) return asksForWebSocket(exchange);
      if (!offersUpgrade(exchange)) return false;
      const info = infoOrNothing(exchange);
      return info !== undefined && remoteApi(aggregation, exchange, info) === undefined;
    },
    async handle(exchange, track) {
      const startMs = monotonicMs(clock);
      const audited = newAudit(exchange, startMs);
      if (auditor) {
        exchange.onClose(() => auditor.complete(exchange, audited, exchange.reply.statusCode));
      }
      let info: RequestInfo | undefined;
      try {
        info = await route(tools, exchange, { audited, track });
      } catch (error) {
        if (error instanceof StatusError) audited.error = error;
        info = infoOrNothing(exchange);
        await fail(exchange, error).catch((failure: unknown) => {
          logger.error('cannot send the response', { error: errorMessage(failure) });
          exchange.reply.destroy();
        });
      }
      // Drain an unread body, which would otherwise keep its HTTP/2 stream open and hold on to flow
      // control credit.
      exchange.body.resume();
      const seconds = (monotonicMs(clock) - startMs) / 1000;
      metrics.observe(labelsOf(info, known), { code: exchange.reply.statusCode, seconds });
    },
    async ask(exchange) {
      const audited = newAudit(exchange, clock.now());
      try {
        const { user } = await identify(tools, exchange, audited);
        const response = await handler(await apiRequest(exchange, user, { audited }));
        auditor?.complete(exchange, audited, SWITCHING_PROTOCOLS);
        return response;
      } catch (error) {
        if (error instanceof StatusError) audited.error = error;
        auditor?.complete(exchange, audited, audited.error?.code ?? 500);
        throw error;
      }
    },
  };
}

const STREAMING_PATH = /\/(exec|attach|portforward)$/;
const LOG_PATH = /\/pods\/[^/]+\/log$/;

function offersUpgrade(exchange: HttpExchange): boolean {
  const { path } = exchange;
  return STREAMING_PATH.test(path) || (LOG_PATH.test(path) && asksForWebSocket(exchange));
}

function remoteApi(
  aggregation: Aggregation | undefined,
  { path }: HttpExchange,
  info: RequestInfo | undefined,
): RemoteApi | undefined {
  return info ? aggregation?.apis.find(info) : aggregation?.apis.findByPath(path);
}

function attributesOf(exchange: HttpExchange, info: RequestInfo | undefined): Attributes {
  if (info) return requestAttributes(info, exchange.query);
  return { verb: exchange.method.toLowerCase(), path: exchange.path };
}

function infoOrNothing(exchange: HttpExchange): RequestInfo | undefined {
  try {
    return parseRequestInfo(exchange);
  } catch {
    return undefined;
  }
}
