// Sends one request to a registry, and follows its redirects. Authorization is one layer above, and
// retries are in retrying.ts.
import type { Readable } from 'node:stream';
import type { Dispatcher } from 'undici';
import { connectionFailure, isUnknownCaError } from './connection-failure.ts';
import type { Connections } from './connections.ts';
import { RegistryFailure } from './registry-failure.ts';

export interface HttpRequest {
  readonly url: URL;
  /** Default: GET */
  readonly method?: 'GET' | 'HEAD' | 'POST' | 'PUT';
  readonly headers?: Readonly<Record<string, string>>;
  /** Sent to the host of `url` only, never to where it redirects. */
  readonly authorization?: string | undefined;
  /** A stream is opened anew for each attempt. */
  readonly body?: string | Uint8Array | (() => Readable) | undefined;
  readonly signal: AbortSignal;
}

export interface HttpReply {
  readonly statusCode: number;
  readonly headers: Dispatcher.ResponseData['headers'];
  /** Must be read or dumped. */
  readonly body: Dispatcher.ResponseData['body'];
  /** The final URL after redirects. */
  readonly url: URL;
}

export interface Http {
  /**
   * Resolves with the response, whatever its status. Throws RegistryFailure if there is no
   * response.
   */
  send(request: HttpRequest): Promise<HttpReply>;
}

export interface HttpOptions {
  readonly connections: Connections;
  readonly userAgent: string;
  /** The idle timeout. */
  readonly stallMs: number;
  /** The `host[:port]` entries that the user has configured for plain HTTP. */
  readonly plainHosts: ReadonlySet<string>;
}

const REDIRECTS_MAX = 10;

export function createHttp({ connections, userAgent, stallMs, plainHosts }: HttpOptions): Http {
  const dispatch = async (request: HttpRequest): Promise<HttpReply> => {
    const { url, method = 'GET', headers, authorization, body = null, signal } = request;
    const dispatcher = await connections.to(url);
    const reply = await dispatcher.request({
      origin: url.origin,
      path: `${url.pathname}${url.search}`,
      method,
      headers: {
        'user-agent': userAgent,
        // A content encoding would change the digest.
        'accept-encoding': 'identity',
        ...headers,
        ...(authorization === undefined ? {} : { authorization }),
      },
      body: typeof body === 'function' ? body() : body,
      signal,
      headersTimeout: stallMs,
      bodyTimeout: stallMs,
    });
    return { statusCode: reply.statusCode, headers: reply.headers, body: reply.body, url };
  };

  const exchange = async (request: HttpRequest, isLast = false): Promise<HttpReply> => {
    try {
      return await dispatch(request);
    } catch (error) {
      request.signal.throwIfAborted();
      if (isLast || !isUnknownCaError(error)) throw connectionFailure(request.url.host, error);
      connections.trustMachine();
      return exchange(request, true);
    }
  };

  return {
    async send(request) {
      let next = request;
      for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
        const reply = await exchange(next);
        const { location } = reply.headers;
        const isRedirect = [301, 302, 303, 307, 308].includes(reply.statusCode);
        // A POST carries credentials, so its redirects are not followed.
        if (!isRedirect || typeof location !== 'string' || next.method === 'POST') return reply;
        await discardResponseBody(reply);
        next = followed(next, location, plainHosts);
      }
      throw new RegistryFailure('failing', `${request.url.host} sent too many redirects`);
    },
  };
}

/** Frees the connection of an answer that nobody reads. Never throws. */
export async function discardResponseBody({ body }: HttpReply): Promise<void> {
  await body.dump().catch(() => {});
}

/** The request that a redirect asks for. */
function followed(
  request: HttpRequest,
  location: string,
  plainHosts: ReadonlySet<string>,
): HttpRequest {
  const from = request.url;
  if (!URL.canParse(location, from.href)) {
    throw new RegistryFailure('failing', `${from.host} redirected to an invalid URL`);
  }
  const url = new URL(location, from);
  assertNoDowngrade(url, { from, plainHosts });
  const isHome =
    url.origin === from.origin ||
    (url.hostname === from.hostname && from.protocol === 'http:' && url.protocol === 'https:');
  // Dropped credentials stay dropped, even if a later redirect returns to the first host.
  return { ...request, url, authorization: isHome ? request.authorization : undefined };
}

/**
 * Throws RegistryFailure for a downgrade from https to http, which could be intercepted or could
 * reach services in the local network.
 */
export function assertNoDowngrade(
  url: URL,
  { from, plainHosts }: { from: URL; plainHosts: ReadonlySet<string> },
): void {
  if (url.protocol === 'https:') return;
  const isAllowed = from.protocol === 'http:' || plainHosts.has(url.host);
  if (url.protocol === 'http:' && isAllowed) return;
  throw new RegistryFailure('failing', `${from.host} refers to ${url.protocol}//${url.host}`, {
    advice:
      'Only HTTPS URLs are followed; to trust a host without HTTPS, list it in registries.yaml.',
  });
}
