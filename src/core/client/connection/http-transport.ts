// The HTTP transport to any Kubernetes API server. undici is loaded with the first request, so that
// in-process users never pay for it.
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { buildConnector, Dispatcher } from 'undici';
import { canonicalJson } from '../../api/meta/canonical-json.ts';
import { jsonText } from '../../api/meta/exact-json.ts';
import type { Json } from '../../api/meta/object.ts';
import { keepAlive, sleep, type Clock } from '../../base/clock.ts';
import { errorMessage, OrdinalError, systemErrorCode } from '../../base/errors.ts';
import type { Logger } from '../../base/logger.ts';
import type {
  Transport,
  TransportRequest,
  WatchEvent,
  WatchHandler,
  WatchStream,
} from '../transport.ts';
import type { RequestHeaders } from './impersonation.ts';
import { LineSplitter } from './line-splitter.ts';
import { ListParser } from './list-parser.ts';
import { withPlainParser } from './plain-parser.ts';
import { proxyFor, type Environment } from './proxy.ts';
import { parseObject, refusalFrom } from './refusal.ts';
import { renewableAgent, type ClientIdentity } from './renewed-agent.ts';
import { tlsOptions, type TlsSettings } from './tls-options.ts';

/** Where and as whom to connect; what loadKubeconfig and loadInClusterConfig return. */
export interface HttpConnection extends TlsSettings {
  /** `https://host:port`, possibly with a path prefix. */
  readonly server: string;
  /** Rereads the certificate and key files. Called for every request, because they are renewed. */
  readonly identity?: () => Promise<ClientIdentity | undefined>;
  /**
   * The bearer token. If this is a function, it is called for every request, because token files
   * are renewed. An empty string means no token.
   */
  readonly token?: string | (() => Promise<string>);
  /** Sent with every request. */
  readonly headers?: RequestHeaders;
  /**
   * Called when the credentials of a request sent at `sinceMs` were refused. True asks for a retry.
   */
  readonly refused?: (sinceMs: number) => boolean;
  /** Called with the HTTP status of each WebSocket upgrade, which is 101 on success. */
  readonly onUpgrade?: (path: string, code: number) => void;
  /** `http://host:port`. It overrides the proxy variables of the environment. */
  readonly proxyUrl?: string;
  /** Opens a connection to a server that is not reached directly; TLS is spoken over it. */
  readonly dial?: () => Promise<Duplex>;
}

export interface HttpTransportOptions extends HttpConnection {
  /** The User-Agent header, such as `ordinal/0.1.0 (linux/x64)`. */
  readonly userAgent: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * The environment variables that select proxies, such as HTTPS_PROXY and NO_PROXY. Default: no
   * proxy.
   */
  readonly environment?: Environment;
}

/** API-110: the maximum number of attempts for a request, as in client-go. */
const TRIES_MAX = 10;
const CONNECT_TIMEOUT_MS = 30_000;
/** Somewhat longer than the server's own request timeout of 60 s (API-113). */
const REPLY_TIMEOUT_MS = 90_000;

type Response = Dispatcher.ResponseData;

/** Sends a request once. Throws as the transport does, but not for HTTP error statuses. */
function createSender(options: HttpTransportOptions) {
  // Node's own error would print the whole argument, which may be sensitive.
  if (!URL.canParse(options.server)) {
    throw new OrdinalError('ORD_CONNECTION', 'the address of the server is not a URL');
  }
  const base = new URL(options.server);
  const create = (identity?: ClientIdentity) => createAgent({ ...options, ...identity });
  const agents = renewableAgent(create, options.identity);

  const dispatch = async (request: TransportRequest, isWatch: boolean): Promise<Response> => {
    const { signal } = request;
    const dispatcher = await agents.get();
    try {
      return await dispatcher.request({
        ...target(request, base),
        headers: await headersOf(request, options),
        headersTimeout: REPLY_TIMEOUT_MS,
        // Watches have their own idle timeout.
        bodyTimeout: isWatch ? 0 : REPLY_TIMEOUT_MS,
        // Otherwise undici closes the connection after a DELETE with options.
        reset: false,
      });
    } catch (error) {
      signal?.throwIfAborted();
      throw connectionError(options.server, error);
    }
  };
  return { dispatch, close: () => agents.destroy() };
}

/**
 * Connects with the first request. Throws StatusError for answers that are not 2xx, OrdinalError
 * `ORD_CONNECTION` when there is no answer, the signal's reason when aborted.
 */
export function createHttpTransport(options: HttpTransportOptions): Transport {
  const { dispatch, close } = createSender(options);

  /**
   * Returns a 2xx response. It retries a request that gets Retry-After (API-110), and also retries
   * a read that hit a dead socket.
   */
  const send = async (request: TransportRequest, watch?: WatchHandler): Promise<Response> => {
    const { signal, method, path } = request;
    let isRefused = false;
    for (let tries = 1; ; tries++) {
      const startMs = options.clock.now();
      let response: Response;
      try {
        response = await dispatch(request, watch !== undefined);
      } catch (error) {
        if (method === 'GET' && tries === 1 && isReset(error)) continue;
        throw error;
      }
      const { statusCode } = response;
      if (statusCode >= 200 && statusCode < 300) return response;
      if (statusCode === 401 && !isRefused && options.refused?.(startMs)) {
        isRefused = true;
        await response.body.dump();
        continue;
      }
      const waitMs = retryAfterMs(response);
      if (waitMs === undefined || tries >= TRIES_MAX) throw await failureOf(response);
      await response.body.dump();
      options.logger.debug('retrying the request as the server has asked', {
        method,
        path,
        statusCode,
        waitMs,
      });
      watch?.wait?.(waitMs);
      await keepAlive(options.clock, sleep(options.clock, waitMs, signal));
      signal?.throwIfAborted();
    }
  };

  return {
    async request(request) {
      const response = await send(request);
      if (request.onWarning) for (const text of warningsOf(response)) request.onWarning(text);
      try {
        return await readBody(response, request);
      } catch (error) {
        request.signal?.throwIfAborted();
        throw error instanceof OrdinalError ? error : connectionError(options.server, error);
      }
    },
    async watch(request, handler) {
      return readWatch(await send(request, handler), handler, request.signal);
    },
    close,
  };
}

/** The URL, method and body of a request, as undici takes them. */
function target({ method, path, query = {}, body, signal }: TransportRequest, base: URL) {
  const prefix = base.pathname.replace(/\/$/, '');
  const search = new URLSearchParams(query).toString();
  return {
    origin: base.origin,
    path: `${prefix}${path}${search === '' ? '' : `?${search}`}`,
    method,
    body: body === undefined ? null : bodyText(body),
    ...(signal === undefined ? {} : { signal }),
  };
}

/**
 * Serializes a request body. A ControllerRevision must be encoded exactly as Go does it, or it can
 * never be patched (SS-536): Kubernetes stores its data as sent, re-encodes the data on every
 * patch, and compares the bytes.
 */
function bodyText(body: unknown): string {
  const isRevision = (body as { kind?: unknown } | null)?.kind === 'ControllerRevision';
  return isRevision ? canonicalJson(body) : jsonText(body);
}

async function createAgent(options: HttpTransportOptions): Promise<Dispatcher> {
  const connect = { timeout: CONNECT_TIMEOUT_MS, ...(await tlsOptions(options)) };
  const { server, proxyUrl, dial, environment = {} } = options;
  if (dial) {
    const { Agent, buildConnector } = await import('undici');
    return new Agent({ connect: connectorOver(dial, buildConnector(connect)) });
  }
  const proxy = proxyUrl === undefined ? proxyFor(new URL(server), environment) : new URL(proxyUrl);
  if (proxy) {
    const { createProxyAgent } = await import('./proxy-agent.ts');
    return createProxyAgent(proxy, { connect, connectProxy: { timeout: CONNECT_TIMEOUT_MS } });
  }
  const [{ Agent, buildConnector }, tls] = await Promise.all([
    import('undici'),
    import('node:tls'),
  ]);
  try {
    // Share one secure context, or the connection of each watch would parse the keys again.
    const shared = server.startsWith('https:') && {
      secureContext: tls.createSecureContext(connect),
    };
    return new Agent({ connect: withPlainParser(buildConnector({ ...connect, ...shared })) });
  } catch (error) {
    throw connectionError(server, error);
  }
}

function connectorOver(
  dial: () => Promise<Duplex>,
  secure: buildConnector.connector,
): buildConnector.connector {
  return (target, done) => {
    dial()
      .then((stream) => {
        const httpSocket = stream as Socket;
        if (target.protocol === 'https:') secure({ ...target, httpSocket }, done);
        else done(null, httpSocket);
      })
      .catch((error: unknown) => done(error as Error, null));
  };
}

async function headersOf(
  { body, contentType = 'application/json', accept = 'application/json' }: TransportRequest,
  { token, userAgent, headers }: HttpTransportOptions,
): Promise<Record<string, string | string[]>> {
  const bearer = typeof token === 'function' ? await token() : token;
  return {
    accept,
    'user-agent': userAgent,
    ...headers,
    ...(body === undefined ? {} : { 'content-type': contentType }),
    ...(bearer === undefined || bearer === '' ? {} : { authorization: `Bearer ${bearer}` }),
  };
}

function isReset(error: unknown): boolean {
  const cause = error instanceof OrdinalError ? error.cause : undefined;
  return ['UND_ERR_SOCKET', 'ECONNRESET', 'EPIPE'].includes(systemErrorCode(cause) ?? '');
}

function connectionError(server: string, cause: unknown): OrdinalError {
  if (cause instanceof OrdinalError) return cause;
  // An AggregateError of several addresses has no message of its own.
  const text = errorMessage(cause) || (systemErrorCode(cause) ?? 'no answer');
  const address = server.replace(/\/\/[^/@]*@/, '//');
  return new OrdinalError('ORD_CONNECTION', `${address}: ${text}`, { cause });
}

/** Milliseconds to wait before a retry, or undefined when the answer is final (API-110). */
function retryAfterMs({ statusCode, headers }: Response): number | undefined {
  const seconds = headers['retry-after'];
  if (statusCode !== 429 && statusCode < 500) return undefined;
  return typeof seconds === 'string' && /^\d+$/.test(seconds) ? Number(seconds) * 1000 : undefined;
}

/** A header has one or more warnings of the form `299 - "text"`, in UTF-8. */
function warningsOf({ headers }: Response): string[] {
  const all = Buffer.from([headers['warning'] ?? []].flat().join(), 'latin1').toString();
  return Array.from(all.matchAll(/299 \S+ "((?:[^"\\]|\\.)*)"/g), ([, quoted = '']) =>
    quoted.replaceAll(/\\(.)/g, '$1'),
  );
}

function isJsonResponse({ headers }: Response): boolean {
  const type = headers['content-type'];
  return typeof type === 'string' && /[/+]json\b/i.test(type);
}

/** Text that is not JSON (logs, health checks) stays text. */
async function readBody(response: Response, { trimItem }: TransportRequest): Promise<Json> {
  if (!isJsonResponse(response)) return await response.body.text();
  const parser = new ListParser(trimItem);
  try {
    for await (const chunk of response.body) parser.push(chunk as Buffer);
    return parser.end();
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    // The parser's message would quote the text, which may be part of a Secret.
    throw new OrdinalError('ORD_CONNECTION', 'the server sent malformed JSON');
  }
}

const failureOf = async ({ statusCode, body }: Response) =>
  refusalFrom(statusCode, await body.text().catch(() => ''));

/** Passes one event per line to the handler (API-508) until end, stop or abort. */
function readWatch(
  { body }: Response,
  handler: WatchHandler,
  signal: AbortSignal | undefined,
): WatchStream {
  let over = false;
  const stop = () => {
    over = true;
    body.destroy();
  };
  const finish = (error?: Error) => {
    if (over) return;
    // Aborting the request's signal also destroys the body. That counts as stop(), so the handler's
    // `end` is not called.
    if (!signal?.aborted) handler.end(error);
    stop();
  };
  const lines = new LineSplitter((line) => {
    if (over || line === '') return;
    const event = parseObject(line);
    if (event === undefined) finish(new Error('malformed watch event'));
    else handler.event(event as unknown as WatchEvent);
  });
  body.on('data', (chunk: Buffer) => {
    if (!over) lines.push(chunk);
  });
  body.on('end', () => {
    if (!over) lines.flush();
    finish();
  });
  body.on('error', (error) => finish(error));
  body.on('close', () => finish(new Error('the connection was closed')));
  return { stop };
}
