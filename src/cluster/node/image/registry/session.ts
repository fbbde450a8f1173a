// Talks to one endpoint about one repository, as one user.
import type { Clock } from '../../../../core/base/clock.ts';
import { createAuthorizer, type Authorizer } from './authorizer.ts';
import type { Credential } from './credentials.ts';
import type { Endpoint } from './endpoints.ts';
import {
  assertNoDowngrade,
  discardResponseBody,
  type Http,
  type HttpReply,
  type HttpRequest,
} from './http.ts';
import { failureOf, readBody } from './reply.ts';
import { withRetries } from './retrying.ts';

export interface Session {
  readonly endpoint: Endpoint;
  /**
   * Sends one request, without retries, for a path such as `blobs/sha256:…`. Throws RegistryFailure
   * unless the status is 200 or is one that the caller `accepts`.
   */
  open(request: SessionRequest): Promise<HttpReply>;
  /** Loads a small document into memory, with retries. */
  load(request: SessionRequest & { readonly bytesMax: number }): Promise<LoadedReply>;
}

export interface SessionRequest extends Pick<
  HttpRequest,
  'method' | 'headers' | 'body' | 'signal'
> {
  /** Relative to the repository, or the URL that the registry has named for an upload. */
  readonly path: string | URL;
  readonly accepts?: readonly number[];
}

export interface LoadedReply {
  readonly statusCode: number;
  readonly headers: HttpReply['headers'];
  readonly bytes: Buffer;
}

export interface SessionOptions {
  readonly http: Http;
  readonly clock: Clock;
  readonly plainHosts: ReadonlySet<string>;
  readonly endpoint: Endpoint;
  readonly credential: Credential | undefined;
  /** Asks for tokens that allow writing. */
  readonly isPush?: boolean;
  /** The maximum number of attempts. */
  readonly tries: number;
}

export function createSession(options: SessionOptions): Session {
  const { http, clock, endpoint, tries } = options;
  const { base, repository, host, mirrorOf } = endpoint;
  const authorizer = createAuthorizer({ ...options, host, repository });
  const stranger = { ...options, repository, credential: undefined };
  const send = createSender(http, authorizer, (address) =>
    createAuthorizer({ ...stranger, host: address }),
  );
  const query = mirrorOf === undefined ? '' : `?ns=${encodeURIComponent(mirrorOf)}`;

  const open = async (request: SessionRequest): Promise<HttpReply> => {
    const { path, headers = {}, method = 'GET', body, accepts = [], signal } = request;
    const url = path instanceof URL ? path : new URL(`${base}/${repository}/${path}${query}`);
    const from = new URL(base);
    assertNoDowngrade(url, { from, plainHosts: options.plainHosts });
    const sent = { url, headers, method, body, signal };
    // An upload may go to a storage service, which gets no credentials.
    const reply = await (url.origin === from.origin ? send(sent) : http.send(sent));
    if (reply.statusCode === 200 || accepts.includes(reply.statusCode)) return reply;
    const redact = (text: string) => authorizer.redact(text);
    throw await failureOf(reply, { host, signal, redact, nowMs: clock.now() });
  };

  return {
    endpoint,
    open,
    async load(request) {
      const { signal, bytesMax } = request;
      const attempt = async () => {
        const reply = await open(request);
        const { statusCode, headers } = reply;
        return { statusCode, headers, bytes: await readBody(reply, { bytesMax, signal }) };
      };
      return withRetries(attempt, { clock, signal, tries });
    },
  };
}

/** Sends requests with the `own` credentials, and retries after an authentication challenge. */
function createSender(
  http: Http,
  own: Authorizer,
  createStranger: (host: string) => Authorizer,
): (request: HttpRequest) => Promise<HttpReply> {
  /** Anonymous authorizers for the hosts of redirects, which never get our credentials. */
  const strangers = new Map<string, Authorizer>();

  const sendAs = async (who: Authorizer, request: HttpRequest): Promise<HttpReply> => {
    const { url, signal } = request;
    const authorization = await who.header(signal);
    const reply = await http.send({ ...request, authorization });
    if (reply.statusCode !== 401) return reply;
    const { host } = reply.url;
    if (host !== url.host) {
      if (who !== own) return reply;
      await discardResponseBody(reply);
      // The redirect's target may issue anonymous tokens from its own token server.
      const stranger = strangers.get(host) ?? createStranger(host);
      strangers.set(host, stranger);
      return sendAs(stranger, { ...request, url: reply.url });
    }
    try {
      if (!(await who.answer(reply, authorization, signal))) return reply;
    } catch (error) {
      await discardResponseBody(reply);
      throw error;
    }
    await discardResponseBody(reply);
    return http.send({ ...request, authorization: await who.header(signal) });
  };
  return (request) => sendAs(own, request);
}
