// Connects to extension API servers with the front proxy's client certificate, which makes them
// trust the user in the X-Remote-* headers.
import {
  Agent,
  request as httpRequest,
  type ClientRequestArgs,
  type IncomingMessage,
  type OutgoingHttpHeaders,
} from 'node:http';
import { Readable, type Duplex } from 'node:stream';
import type { APIServiceSpec } from '../../../core/api/generated/types.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { tls } from '../../../core/base/late-builtins.ts';
import type { KeyedCertificate } from '../../../core/pki/certificate-authority.ts';
import type { UserInfo } from '../api-request.ts';
import { createTlsOptionsForCaBundle, type TlsOptionsForCaBundle } from '../identity/trust.ts';
import {
  findServiceEndpoint,
  type ServiceEndpoint,
  type ServiceNetwork,
} from '../service-endpoint.ts';
import { waitForTlsHandshake } from '../wire/handshake.ts';
import type { RemoteApi } from './remote-apis.ts';

export interface RemoteCall {
  readonly method: string;
  /** Path and query. */
  readonly uri: string;
  readonly user: UserInfo;
  readonly headers: OutgoingHttpHeaders;
  /** Streams are forwarded as they arrive. */
  readonly body?: Readable | Buffer | undefined;
  readonly signal: AbortSignal;
}

/** The head of an answer; its body is still to be read. */
export interface RemoteAnswer {
  readonly message: IncomingMessage;
  /** Set after a protocol upgrade: the socket, and the bytes that were already read from it. */
  readonly upgraded?: { readonly socket: Duplex; readonly head: Buffer };
}

export interface RemoteClient {
  /** Resolves the server's current endpoint. Throws Error if it has none. */
  locate(api: RemoteApi): ServiceEndpoint;
  /** Asks the server at the endpoint. Throws Error. */
  send(api: RemoteApi, endpoint: ServiceEndpoint, call: RemoteCall): Promise<RemoteAnswer>;
  /** Ends all connections. */
  close(): void;
}

export interface RemoteClientOptions extends ServiceNetwork {
  readonly clock: Clock;
  /** The client certificate of the front proxy. */
  readonly identity: KeyedCertificate;
}

/** How long idle connections are kept, as in Go's HTTP client. */
const IDLE_MS = 90_000;
/** The timeout of the TLS handshake, as in Go's HTTP client. */
const HANDSHAKE_MS_MAX = 10_000;

interface Target {
  readonly endpoint: ServiceEndpoint;
  readonly spec: APIServiceSpec;
}

type PooledArgs = ClientRequestArgs & { readonly target?: Target };

/** Pools connections by endpoint and trusted CAs. */
class ConnectionPool extends Agent {
  readonly #open: (target: Target) => Promise<Duplex>;

  constructor(open: (target: Target) => Promise<Duplex>) {
    super({ keepAlive: true, timeout: IDLE_MS });
    this.#open = open;
  }

  override getName({ target }: PooledArgs = {}): string {
    const { endpoint, spec } = target ?? {};
    const { caBundle, insecureSkipTLSVerify, service } = spec ?? {};
    return JSON.stringify([endpoint, service, insecureSkipTLSVerify, caBundle]);
  }

  override createConnection(
    { target }: PooledArgs,
    callback?: (error: Error | null, socket: Duplex) => void,
  ): undefined {
    if (target && callback) opened(this.#open(target), callback);
  }
}

/** Returns a connection through the callback that Node.js expects. */
function opened(
  connection: Promise<Duplex>,
  callback: (error: Error | null, socket: Duplex) => void,
): void {
  connection.then(
    (socket) => callback(null, socket),
    // On an error there is no socket, although the type requires one.
    (error: unknown) => (callback as (error: unknown) => void)(error),
  );
}

export function createRemoteClient(options: RemoteClientOptions): RemoteClient {
  const { certificate: cert, key } = options.identity;
  const trust = createTlsOptionsForCaBundle(options.moreAuthorities, { cert, key });
  const open = (target: Target) => openConnection(target, { clock: options.clock, trust });
  const pool = new ConnectionPool(open);
  return {
    locate({ spec: { service } }) {
      const { name = '', namespace = '', port } = service ?? {};
      return findServiceEndpoint({ name, namespace, port }, options);
    },
    async send({ spec }, endpoint, call) {
      const target = { endpoint, spec };
      const fresh = {
        createConnection(_: unknown, callback: (error: Error | null, socket: Duplex) => void) {
          opened(open(target), callback);
          return undefined;
        },
      };
      // A request that cannot be retried gets a new connection, because a pooled one may be stale.
      if (call.method !== 'GET' || call.body || call.headers['upgrade']) return ask(call, fresh);
      try {
        return await ask(call, { agent: pool, target } as PooledArgs);
      } catch (error) {
        if (!(error instanceof StaleError)) throw error;
        return ask(call, fresh);
      }
    },
    close: () => pool.destroy(),
  };
}

async function openConnection(
  { endpoint: { host, port, dial }, spec }: Target,
  { clock, trust }: { clock: Clock; trust: TlsOptionsForCaBundle },
): Promise<Duplex> {
  const { service, caBundle = '', insecureSkipTLSVerify } = spec;
  const servername = `${service?.name}.${service?.namespace}.svc`;
  const ca = Buffer.from(caBundle, 'base64').toString();
  const where = dial ? { socket: await dial() } : { host, port };
  const socket = tls().connect({
    ...where,
    ...trust(ca),
    servername,
    rejectUnauthorized: insecureSkipTLSVerify !== true,
  });
  const timer = clock.schedule(HANDSHAKE_MS_MAX, () =>
    socket.destroy(new Error('net/http: TLS handshake timeout')),
  );
  return waitForTlsHandshake(socket).finally(() => timer.cancel());
}

/** The other server closed a pooled connection just as it was being reused. */
class StaleError extends Error {
  override name = 'StaleError';
}

function ask(call: RemoteCall, connection: PooledArgs): Promise<RemoteAnswer> {
  const { method, uri, user, headers, body, signal } = call;
  const options = {
    ...connection,
    method,
    path: uri,
    headers: { ...headers, ...framing(call), ...identityHeaders(user) },
    signal,
  };
  return new Promise((resolve, reject) => {
    const outgoing = httpRequest(options);
    outgoing.once('response', (message) => resolve({ message }));
    outgoing.once('upgrade', (message, socket, head) =>
      resolve({ message, upgraded: { socket, head } }),
    );
    outgoing.on('error', (error) => {
      const isStale = outgoing.reusedSocket && !signal.aborted;
      reject(isStale ? new StaleError(error.message, { cause: error }) : error);
    });
    if (body instanceof Readable) body.pipe(outgoing);
    else outgoing.end(body);
  });
}

/** Sets Content-Length or Transfer-Encoding, which Node.js omits for some methods. */
function framing({ body, headers }: RemoteCall): OutgoingHttpHeaders {
  if (Buffer.isBuffer(body)) return { 'content-length': body.length };
  return body && headers['content-length'] === undefined ? { 'transfer-encoding': 'chunked' } : {};
}

/** Encodes a header value as UTF-8 bytes, because Node.js writes headers as Latin-1. */
const headerText = (text: string) => Buffer.from(text).toString('latin1');

/** Escapes the characters that are invalid in a header name, as upstream. */
const headerKey = (key: string) =>
  encodeURIComponent(key).replace(/[()]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`);

/** The headers that identify the original user. */
function identityHeaders({ name, uid, groups, extra = {} }: UserInfo): OutgoingHttpHeaders {
  const extras = Object.entries(extra).map(([key, values]) => [
    `X-Remote-Extra-${headerKey(key)}`,
    values.map(headerText),
  ]);
  return {
    'X-Remote-User': headerText(name),
    ...(uid === '' ? {} : { 'X-Remote-Uid': headerText(uid) }),
    'X-Remote-Group': groups.map(headerText),
    ...(Object.fromEntries(extras) as OutgoingHttpHeaders),
  };
}
