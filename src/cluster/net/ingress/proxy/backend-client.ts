// Sends requests to pods over HTTP/1.1 or HTTP/2, with Node's own clients.
import { once } from 'node:events';
import { Agent, request, type ClientRequest, type IncomingHttpHeaders } from 'node:http';
import { connect as connectHttp2, constants, type ClientHttp2Session } from 'node:http2';
import { connect, isIP, type Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { errorMessage } from '../../../../core/base/errors.ts';
import type { TargetEndpoint } from '../../services/plan/traffic.ts';
import type { Headers } from '../plan/change-request.ts';
import type { Upstream } from '../plan/routes.ts';
import type { ResponseContent } from './exchange.ts';
import { sendHeadersNow, withContentLengthLast, withSeparateChallenges } from './node-headers.ts';

export interface BackendRequest {
  readonly method: string;
  readonly path: string;
  readonly authority: string;
  readonly headers: Headers;
  readonly body: Readable | undefined;
  /** The protocol in the client's Upgrade header. */
  readonly upgrade: string | undefined;
  readonly signal: AbortSignal;
  /** Called if the response is cut off after it has started. */
  readonly onBroken: () => void;
}

export interface BackendResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly content?: ResponseContent | undefined;
  /** The pod has agreed to the upgrade. */
  readonly tunnel?: { readonly socket: Socket; readonly head: Buffer };
}

/** The connection failed before the request was sent, so another pod may be tried. */
export class RequestNotSentError extends Error {
  override name = 'RequestNotSentError';
}

/**
 * The size limit of the request line and headers, in bytes. It is generous because single sign-on
 * cookies are long.
 */
export const HEADER_BYTES_MAX = 64 * 1024;
/**
 * The connection timeout, because a connection to a pod on a partitioned node hangs instead of
 * being refused.
 */
const CONNECT_MS = 5000;
/**
 * How long an idle connection is kept. This is short, so that it does not delay a pod's shutdown.
 */
const IDLE_MS = 4000;
/**
 * Only these methods use keep-alive connections, because they can be resent if the connection was
 * closed.
 */
const SAFE_METHODS = new Set(['GET', 'HEAD', 'OPTIONS']);

type Protocol = Upstream['protocol'];

export class BackendClient {
  readonly #resolve: (name: string) => Promise<string>;
  readonly #keeping = this.#agent(true);
  readonly #single = this.#agent(false);
  readonly #sessions = new Map<string, Promise<ClientHttp2Session>>();

  /** `resolve` looks up a name in the cluster's DNS. */
  constructor(resolve: (name: string) => Promise<string>) {
    this.#resolve = resolve;
  }

  /** Resolves with the response headers. Throws RequestNotSentError, or Node's error. */
  async ask(
    target: TargetEndpoint,
    protocol: Protocol,
    backendRequest: BackendRequest,
  ): Promise<BackendResponse> {
    if (protocol === 'h2c' || protocol === 'h2') {
      return await askOnSession(await this.#session(target, protocol), backendRequest);
    }
    const { method, path, body, upgrade, signal } = backendRequest;
    const mayRepeat = !body && !upgrade && SAFE_METHODS.has(method);
    const agent = (mayRepeat ? this.#keeping : this.#single)[protocol];
    const options = { agent, method, path, host: target.address, port: target.port };
    for (;;) {
      signal.throwIfAborted();
      const headers = plainHeaders(backendRequest);
      const sent = request({ ...options, headers, maxHeaderSize: HEADER_BYTES_MAX });
      try {
        return await answerTo(sent, backendRequest);
      } catch (error) {
        if (!sent.reusedSocket) throw error;
      }
    }
  }

  stop(): void {
    for (const agent of [this.#keeping, this.#single].flatMap(Object.values<Agent>))
      agent.destroy();
    for (const session of this.#sessions.values())
      void session.then(
        (one) => one.destroy(),
        () => {},
      );
  }

  #agent(keepAlive: boolean): Record<'http' | 'https', Agent> {
    const agentOf = (protocol: Protocol) =>
      Object.assign(new Agent(keepAlive ? { keepAlive, timeout: IDLE_MS } : {}), {
        createConnection: (
          { host, port }: { host: string; port: number },
          done: (error: Error | null, socket?: Socket) => void,
        ) =>
          void this.#connect({ address: host, port }, protocol).then(
            (socket) => done(null, socket),
            done,
          ),
      });
    return { http: agentOf('http'), https: agentOf('https') };
  }

  #session(target: TargetEndpoint, protocol: Protocol): Promise<ClientHttp2Session> {
    const key = `${protocol} ${target.address}:${target.port}`;
    const known = this.#sessions.get(key);
    if (known) return known;
    const forget = () => {
      if (this.#sessions.get(key) === made) this.#sessions.delete(key);
    };
    const made = this.#connect(target, protocol).then((socket) => {
      const origin = `${protocol === 'h2' ? 'https' : 'http'}://${target.address}:${target.port}`;
      const session = connectHttp2(origin, { createConnection: () => socket });
      // Closes an idle session gracefully, so its open streams continue.
      session.setTimeout(IDLE_MS, () => (forget(), session.close()));
      return session.on('error', forget).on('goaway', forget).on('close', forget);
    });
    made.catch(forget);
    this.#sessions.set(key, made);
    return made;
  }

  /** Like ingress-nginx, does not verify the pods' certificates, whose CAs are unknown. */
  async #connect({ address, port }: TargetEndpoint, protocol: Protocol): Promise<Socket> {
    let socket: Socket | undefined;
    try {
      const isName = isIP(address) === 0;
      const at = { host: isName ? await this.#resolve(address) : address, port };
      const isTls = protocol === 'https' || protocol === 'h2';
      const ALPNProtocols = [protocol === 'h2' ? 'h2' : 'http/1.1'];
      const tls = {
        ALPNProtocols,
        rejectUnauthorized: false,
        ...(isName && { servername: address }),
      };
      const made = (socket = isTls ? connectTls({ ...at, ...tls }) : connect(at));
      const giveUp = () => made.destroy(new Error(`${address}:${port} does not respond`));
      made.setNoDelay().setTimeout(CONNECT_MS).once('timeout', giveUp);
      await once(made, isTls ? 'secureConnect' : 'connect');
      return made
        .setTimeout(0)
        .off('timeout', giveUp)
        .on('error', () => {});
    } catch (cause) {
      socket?.destroy();
      throw new RequestNotSentError(errorMessage(cause), { cause });
    }
  }
}

function plainHeaders({ headers, authority, body, upgrade }: BackendRequest) {
  return {
    host: authority,
    ...withContentLengthLast(headers),
    ...(body && !headers.has('content-length') && { 'transfer-encoding': 'chunked' }),
    ...(upgrade && { connection: 'Upgrade', upgrade }),
  };
}

function answerTo(
  sent: ClientRequest,
  { body, signal, onBroken }: BackendRequest,
): Promise<BackendResponse> {
  return new Promise((resolve, reject) => {
    const abort = () => sent.destroy();
    signal.addEventListener('abort', abort, { once: true });
    sent.on('error', reject).once('close', () => {
      signal.removeEventListener('abort', abort);
      // A pod may respond before reading the whole body, so the rest is drained from the client.
      if (sent.socket) body?.unpipe(sent).resume();
      reject(new Error('the connection has ended'));
    });
    sent.once('response', (reply) => {
      reply.on('error', onBroken);
      const content = { body: reply, trailers: () => reply.trailers };
      resolve({
        status: reply.statusCode ?? 502,
        headers: withSeparateChallenges(reply.headers, reply.rawHeaders),
        content,
      });
    });
    sent.once('upgrade', ({ headers }, socket, head) =>
      resolve({ status: 101, headers, tunnel: { socket, head } }),
    );
    // Waits for a connection, because the body can be read only once.
    if (body) sent.once('socket', () => (sendHeadersNow(sent), body.pipe(sent)));
    else sent.end();
  });
}

function askOnSession(
  session: ClientHttp2Session,
  backendRequest: BackendRequest,
): Promise<BackendResponse> {
  const { method, path, authority, headers, body, signal, onBroken } = backendRequest;
  signal.throwIfAborted();
  const own = { ':method': method, ':path': path, ':authority': authority };
  const stream = session.request({ ...Object.fromEntries(headers), ...own }, { endStream: !body });
  signal.addEventListener('abort', () => stream.destroy(new Error('cancelled')), { once: true });
  body?.pipe(stream);
  let trailers: IncomingHttpHeaders = {};
  stream.once('trailers', (all: IncomingHttpHeaders) => (trailers = all));
  return new Promise((resolve, reject) => {
    stream.on('error', reject).once('close', () => reject(new Error('the stream has ended')));
    stream.once('response', (all, flags, raw: string[] = []) => {
      // Node emits 'end' for a reset stream as well as for a complete one.
      const check = () => {
        if (stream.rstCode) onBroken();
      };
      stream.once('error', onBroken).prependOnceListener('end', check).once('close', check);
      // gRPC reports a failure in headers that also end the stream, so such a response is forwarded
      // without a body.
      const isEnd = (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0;
      if (isEnd) stream.resume();
      const content = isEnd ? undefined : { body: stream, trailers: () => trailers };
      resolve({
        status: all[':status'] ?? 502,
        headers: withSeparateChallenges(all, raw),
        content,
      });
    });
  });
}
