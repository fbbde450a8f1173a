// Identifies the user by a client certificate or a bearer token, or as anonymous (API-1101,
// API-1102). A front proxy, whose certificate has a CA of its own, may name the user instead.
import { X509Certificate } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { TLSSocket } from 'node:tls';
import { statusError } from '../../../core/api/meta/status-error.ts';
import type { Clock } from '../../../core/base/clock.ts';
import type { UserInfo } from '../api-request.ts';

export const ANONYMOUS: UserInfo = {
  name: 'system:anonymous',
  uid: '',
  groups: ['system:unauthenticated'],
};

export const AUTHENTICATED_GROUP = 'system:authenticated';
/** The key in a user's `extra` that identifies the credential with which the user authenticated. */
export const CREDENTIAL_ID = 'authentication.kubernetes.io/credential-id';

/** Caches the certificate's identity on the socket, because parsing it is slow. */
const PEER = Symbol('peer');

export interface Credentials {
  readonly headers: IncomingHttpHeaders;
  /** The TLS connection; undefined on plain ones. */
  readonly socket:
    | (Pick<TLSSocket, 'authorized' | 'getPeerCertificate'> & { [PEER]?: Peer })
    | undefined;
}

/** The identity that a client certificate gives a connection. */
type Peer =
  | { readonly kind: 'none' }
  | { readonly kind: 'untrusted' | 'proxy'; readonly expiresMs: number }
  | { readonly kind: 'user'; readonly user: UserInfo; readonly expiresMs: number };

const NO_PEER: Peer = { kind: 'none' };
const UNTRUSTED: Peer = { kind: 'untrusted', expiresMs: 0 };

/** Proxies that are trusted to name the user in request headers. */
export interface FrontProxy {
  /**
   * The PEM of the CA that signs the proxies' certificates. This CA must sign no other
   * certificates.
   */
  readonly ca: string;
  /** The allowed common names. */
  readonly names: readonly string[];
}

/** Resolves with the user of a request. Throws 401 for bad credentials. */
export type Authenticator = (credentials: Credentials) => Promise<UserInfo>;

/** An empty error means that this reviewer does not recognize the token. */
export type TokenReviewResult =
  | { readonly user: UserInfo; readonly audiences: readonly string[] }
  | { readonly error: string };

/**
 * Verifies that a token is valid for one of `audiences`, which default to those of the API server.
 */
export type TokenReviewer = (token: string, audiences?: readonly string[]) => TokenReviewResult;

export interface TokenReviewerOptions {
  /** Fixed tokens and their users. */
  readonly tokens: ReadonlyMap<string, UserInfo>;
  /** The audiences of static tokens, which are those of the API server. */
  readonly audiences: readonly string[];
  /** Verifies the tokens that are not in `tokens`, such as ServiceAccount tokens. */
  readonly reviewToken?: TokenReviewer;
}

const INVALID_TOKEN = 'invalid bearer token';
/** Browsers can't send headers with a WebSocket: the token is sent as a subprotocol. */
const TOKEN_PROTOCOL = /^base64url\.bearer\.authorization\.k8s\.io\.([\w-]+)$/;

const unauthorized = () => statusError('Unauthorized', 'Unauthorized');

/** `user` as a member of `group`. */
export function withGroup(user: UserInfo, group: string): UserInfo {
  return user.groups.includes(group) ? user : { ...user, groups: [...user.groups, group] };
}

/** All values of a header. */
export function headerValues(value: string | string[] | undefined): string[] {
  return value === undefined ? [] : Array.isArray(value) ? value : [value];
}

/** The groups that a service account of `namespace` is in. */
export function serviceAccountGroups(namespace: string): string[] {
  return ['system:serviceaccounts', `system:serviceaccounts:${namespace}`];
}

/** Creates a reviewer for static tokens and service account tokens. */
export function createTokenReviewer(options: TokenReviewerOptions): TokenReviewer {
  return (token, audiences = options.audiences) => {
    // A Map compares only strings with the same seeded hash, so its timing does not leak tokens.
    const user = options.tokens.get(token);
    const common = options.audiences.filter((audience) => audiences.includes(audience));
    if (user && common.length > 0) {
      return { user: withGroup(user, AUTHENTICATED_GROUP), audiences: common };
    }
    const result = options.reviewToken?.(token, audiences) ?? { error: '' };
    if (!('error' in result)) {
      return { ...result, user: withGroup(result.user, AUTHENTICATED_GROUP) };
    }
    const { error } = result;
    return { error: error === '' ? INVALID_TOKEN : `[${INVALID_TOKEN}, ${error}]` };
  };
}

export interface AuthenticatorOptions {
  readonly reviewToken: TokenReviewer;
  readonly clock: Pick<Clock, 'now'>;
  /** If absent, no proxy is trusted. */
  readonly frontProxy?: FrontProxy;
  /** Whether requests without credentials are accepted; default: true. */
  readonly allowsAnonymous?: boolean | undefined;
}

/**
 * Creates an authenticator for bearer tokens, and for client certificates that are signed by the
 * cluster CA or the front proxy CA. Requests without credentials, or with an unknown authorization
 * scheme, are anonymous.
 */
export function createAuthenticator(options: AuthenticatorOptions): Authenticator {
  const { reviewToken, clock, frontProxy, allowsAnonymous = true } = options;
  const readPeer = createPeerReader(frontProxy);
  // Async, so that a refusal is a rejection.
  return async ({ headers, socket }) => {
    const peer = socket ? (socket[PEER] ??= readPeer(socket)) : NO_PEER;
    // A connection may outlive the certificate it was opened with.
    const isGood = peer.kind !== 'none' && clock.now() < peer.expiresMs;
    if (isGood && peer.kind === 'user') return peer.user;
    const named = isGood && peer.kind === 'proxy' ? userOfHeaders(headers) : undefined;
    if (named) return named;
    const token = bearerToken(headers);
    if (token === undefined) {
      if (peer.kind !== 'none' || !allowsAnonymous) throw unauthorized();
      return ANONYMOUS;
    }
    const result = reviewToken(token);
    if ('error' in result) throw unauthorized();
    return result.user;
  };
}

type ReadPeer = (socket: NonNullable<Credentials['socket']>) => Peer;

function createPeerReader(frontProxy: FrontProxy | undefined): ReadPeer {
  const proxyCa = frontProxy && new X509Certificate(frontProxy.ca);
  const isProxys = (raw: Buffer) => {
    const certificate = new X509Certificate(raw);
    return proxyCa && certificate.checkIssued(proxyCa) && certificate.verify(proxyCa.publicKey);
  };
  return (socket) => {
    const certificate = socket.getPeerCertificate?.();
    const subject = certificate?.subject as Record<string, string | string[]> | undefined;
    if (!subject) return NO_PEER;
    const [name] = headerValues(subject['CN']);
    if (!socket.authorized || name === undefined) return UNTRUSTED;
    const expiresMs = Date.parse(certificate.valid_to);
    if (proxyCa && isProxys(certificate.raw) === true) {
      return frontProxy?.names.includes(name) === true ? { kind: 'proxy', expiresMs } : UNTRUSTED;
    }
    return { kind: 'user', user: certificateUser(certificate, name), expiresMs };
  };
}

/** CN is the user, each O a group (API-1102). */
function certificateUser(
  { subject, fingerprint256 }: ReturnType<TLSSocket['getPeerCertificate']>,
  name: string,
): UserInfo {
  const groups = headerValues((subject as unknown as Record<string, string | string[]>)['O']);
  const fingerprint = fingerprint256.replaceAll(':', '').toLowerCase();
  const extra = { [CREDENTIAL_ID]: [`X509SHA256=${fingerprint}`] };
  return withGroup({ name, uid: '', groups, extra }, AUTHENTICATED_GROUP);
}

/** The headers in which a front proxy names the user. The last one is a prefix. */
const REMOTE_HEADERS = {
  user: 'x-remote-user',
  uid: 'x-remote-uid',
  group: 'x-remote-group',
  extra: 'x-remote-extra-',
} as const;

function userOfHeaders(headers: IncomingHttpHeaders): UserInfo | undefined {
  const [name = ''] = headerValues(headers[REMOTE_HEADERS.user]);
  if (name === '') return undefined;
  const [uid = ''] = headerValues(headers[REMOTE_HEADERS.uid]);
  const groups = headerValues(headers[REMOTE_HEADERS.group]).filter((group) => group !== '');
  const extra = extraOfHeaders(headers, REMOTE_HEADERS.extra);
  return withGroup({ name, uid, groups, extra }, AUTHENTICATED_GROUP);
}

/**
 * Reads a user's `extra` from the headers whose names consist of `prefix` and a percent-encoded
 * key.
 */
export function extraOfHeaders(
  headers: IncomingHttpHeaders,
  prefix: string,
): Record<string, string[]> {
  const entries = Object.entries(headers).filter(([header]) => header.startsWith(prefix));
  return Object.fromEntries(
    entries.map(([header, value]) => [decodeKey(header.slice(prefix.length)), headerValues(value)]),
  );
}

function decodeKey(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function bearerToken(headers: IncomingHttpHeaders): string | undefined {
  const token = /^bearer +(\S+) *$/i.exec(headers.authorization ?? '')?.[1];
  if (token !== undefined) return token;
  const protocols = (headers['sec-websocket-protocol'] ?? '').split(',');
  for (const protocol of protocols) {
    const encoded = TOKEN_PROTOCOL.exec(protocol.trim())?.[1];
    if (encoded !== undefined) return Buffer.from(encoded, 'base64url').toString();
  }
  return undefined;
}
