// Forwards one request: finds its rule, asks a pod, and returns the response.
import type { Clock } from '../../../../core/base/clock.ts';
import { errorMessage } from '../../../../core/base/errors.ts';
import {
  changedPath,
  modifyHeaders,
  redirectLocation,
  type RequestListener,
  type Headers,
} from '../plan/change-request.ts';
import { chooseBackend, findRule, type RequestAttributes } from '../plan/match-request.ts';
import type { RouteFilters, ProxyRule, Upstream } from '../plan/routes.ts';
import {
  RequestNotSentError,
  type BackendResponse,
  type BackendClient,
  type BackendRequest,
} from './backend-client.ts';
import { respondNoRoute, isGrpc, respondWithError } from './error-responses.ts';
import type { ProxyExchange } from './exchange.ts';
import { endToEndHeaders, forwardedHeaders } from './headers.ts';

export interface ForwardingContext {
  readonly client: BackendClient;
  readonly clock: Clock;
  /** A request counter for each name, used for load balancing. */
  turn(name: string): number;
}

interface Routed {
  readonly exchange: ProxyExchange;
  readonly entrance: RequestListener;
  readonly request: RequestAttributes;
  readonly rule: ProxyRule;
  /** The filters of the rule, followed by those of its backend. */
  readonly changes: readonly RouteFilters[];
}

/** The maximum number of pods to try if connections fail. */
const TRIES_MAX = 3;
/** More hops than this indicate a loop, such as an ExternalName that points back here. */
const HOPS_MAX = 20;

/** Never throws. */
export async function forwardRequest(
  exchange: ProxyExchange,
  entrance: RequestListener,
  carrier: ForwardingContext,
): Promise<void> {
  try {
    await route(exchange, entrance, carrier);
  } catch (error) {
    if (!exchange.ended.aborted)
      respondWithError(exchange, { status: 502, message: errorMessage(error) });
  }
}

async function route(
  exchange: ProxyExchange,
  entrance: RequestListener,
  carrier: ForwardingContext,
): Promise<void> {
  const request = factsOf(exchange);
  if (!request)
    return respondWithError(exchange, { status: 400, message: 'a path must start with /' });
  if (String(request.headers['x-forwarded-for']).split(',').length > HOPS_MAX) {
    return respondWithError(exchange, {
      status: 508,
      message: 'the request is caught in a routing loop',
    });
  }
  const rule = findRule(entrance.site, request);
  if (!rule) return respondNoRoute(exchange, request, entrance);
  const backend = chooseBackend(
    rule.backends,
    carrier.turn(`${rule.source} ${entrance.site.rules.indexOf(rule)}`),
  );
  const changes = [rule.changes, ...(backend ? [backend.changes] : [])];
  const routed = { exchange, entrance, request, rule, changes };
  const redirect = changes.find((filters) => filters.redirect)?.redirect;
  if (redirect) {
    const headers: Headers = new Map([
      ['location', redirectLocation(redirect, routed)],
      ['content-length', '0'],
    ]);
    exchange.body?.resume();
    return exchange.answer(redirect.statusCode ?? 302, answerHeaders(headers, routed));
  }
  if (!backend)
    return respondWithError(exchange, {
      status: 500,
      message: `${rule.source} has no backend for this request`,
    });
  if ('status' in backend.to) {
    return respondWithError(exchange, {
      ...backend.to,
      message: `${rule.source}: ${backend.to.message}`,
    });
  }
  if (backend.to.targets.length > 0) return await forward(routed, backend.to, carrier);
  respondWithError(exchange, {
    status: 503,
    message: `no pod of the Service ${backend.to.name} is ready`,
  });
}

function factsOf({
  method,
  url,
  authority,
  headers,
}: ProxyExchange): RequestAttributes | undefined {
  const [, given, search = ''] = /^(?:https?:\/\/[^/]*)?(\/[^?]*)(\?.*)?$/s.exec(url) ?? [];
  if (given === undefined) return undefined;
  // The pod will normalize `/public/../admin`, so the rule must be matched on the normalized path.
  const hasDots = /\/(\.|%2e){1,2}(\/|$)/i.test(given);
  const path = hasDots ? new URL(`http://host${given}`).pathname : given;
  const host = authority.toLowerCase().replace(/\.?(:\d*)?$/, '');
  return { method, host, path, search, headers };
}

async function forward(
  routed: Routed,
  upstream: Upstream,
  carrier: ForwardingContext,
): Promise<void> {
  const {
    exchange,
    rule: { timeoutMs },
  } = routed;
  const late = new AbortController();
  const timer =
    timeoutMs === undefined
      ? undefined
      : carrier.clock.schedule(timeoutMs, () => {
          respondWithError(exchange, {
            status: 504,
            message: `${upstream.name} did not respond within ${timeoutMs} ms`,
          });
          late.abort();
        });
  const end = () => (timer?.cancel(), late.abort(exchange.ended.reason));
  exchange.ended.addEventListener('abort', end, { once: true });
  try {
    const answer = await askInTurn(upstream, questionOf(routed, late.signal), {
      ...carrier,
      exchange,
    });
    const headers = answerHeaders(endToEndHeaders(answer.headers), routed);
    if (!answer.tunnel) return exchange.answer(answer.status, headers, answer.content);
    timer?.cancel();
    openTunnel(exchange, { ...answer, tunnel: answer.tunnel }, headers);
  } catch (error) {
    if (late.signal.aborted) return;
    throw new Error(`the Service ${upstream.name}: ${errorMessage(error)}`, { cause: error });
  }
}

function questionOf(
  { exchange, entrance, request, rule, changes }: Routed,
  signal: AbortSignal,
): BackendRequest {
  const headers = forwardedHeaders(exchange, entrance).set('host', exchange.authority);
  modifyHeaders(
    headers,
    changes.flatMap((filters) => filters.request),
  );
  const rewrite = changes.findLast((filters) => filters.rewrite)?.rewrite;
  const authority = rewrite?.hostname ?? headers.get('host')?.toString() ?? exchange.authority;
  headers.delete('host');
  return {
    method: request.method,
    path: `${changedPath(rewrite, rule, request.path)}${request.search}`,
    authority,
    headers,
    body: exchange.body,
    upgrade: exchange.tunnel && exchange.headers.upgrade,
    signal,
    onBroken: () => {
      if (!signal.aborted) exchange.breakOff();
    },
  };
}

function answerHeaders(headers: Headers, { changes }: Routed): Headers {
  modifyHeaders(
    headers,
    changes.flatMap((filters) => filters.response),
  );
  return headers;
}

async function askInTurn(
  { name, targets, protocol: said }: Upstream,
  backendRequest: BackendRequest,
  carrier: ForwardingContext & { readonly exchange: ProxyExchange },
): Promise<BackendResponse> {
  const isTls = said === 'https' || said === 'h2';
  // gRPC requires HTTP/2 and upgrades require HTTP/1.1, whatever the Service specifies.
  const isHttp2 = !backendRequest.upgrade && (said.startsWith('h2') || isGrpc(carrier.exchange));
  const protocol = isHttp2 ? (isTls ? 'h2' : 'h2c') : isTls ? 'https' : 'http';
  const first = carrier.turn(name) % targets.length;
  let failure: unknown;
  for (const target of [...targets.slice(first), ...targets.slice(0, first)].slice(0, TRIES_MAX)) {
    try {
      return await carrier.client.ask(target, protocol, backendRequest);
    } catch (error) {
      failure = error;
      if (!(error instanceof RequestNotSentError)) break;
    }
  }
  throw failure;
}

function openTunnel(
  { tunnel: near }: ProxyExchange,
  answer: BackendResponse & Required<Pick<BackendResponse, 'tunnel'>>,
  headers: Headers,
): void {
  const far = answer.tunnel;
  if (!near) {
    far.socket.destroy();
    throw new Error('it switched protocols without an upgrade request');
  }
  headers.set('connection', 'Upgrade').set('upgrade', answer.headers.upgrade ?? '');
  const lines = [...headers].flatMap(([name, all]) =>
    [all].flat().map((value) => `${name}: ${value}\r\n`),
  );
  near.socket.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('')}\r\n`, 'latin1');
  for (const [from, to] of [
    [near, far],
    [far, near],
  ] as const) {
    to.socket.write(from.head);
    from.socket.once('close', () => to.socket.destroySoon()).pipe(to.socket);
  }
}
