// Gets a token from the token server that a registry names. The login is sent only to that server.
import type { Clock } from '../../../../core/base/clock.ts';
import type { Challenge } from './challenge.ts';
import { assertNoDowngrade, type Http, type HttpRequest } from './http.ts';
import { parseObject } from './manifest.ts';
import { invalidContentFailure, RegistryFailure } from './registry-failure.ts';
import { failureOf, readBody } from './reply.ts';

export interface TokenOptions {
  readonly http: Http;
  readonly clock: Clock;
  /** The registry host as written in image names. */
  readonly host: string;
  readonly plainHosts: ReadonlySet<string>;
  readonly redact: (text: string) => string;
}

export interface TokenRequest {
  readonly challenge: Challenge;
  /** The URL that sent the challenge. */
  readonly from: URL;
  /** `Basic …`; undefined for anonymous access. */
  readonly login: string | undefined;
  readonly identityToken: string | undefined;
  /** The scope to request if the challenge names none. */
  readonly scope: string;
  readonly signal: AbortSignal;
}

export interface Token {
  readonly value: string;
  readonly lifetimeMs: number;
}

/** The lifetime of a token without `expires_in`. */
const LIFETIME_SECONDS = 60;
const TOKEN_BYTES_MAX = 1024 * 1024;
/** Names us in the logs of token servers. */
const CLIENT_ID = 'ordinal';

/**
 * Requests a token, without retries. Throws RegistryFailure, which has the kind `missing` and the
 * flag `denied` if the login is refused.
 */
export async function requestToken(
  wanted: TokenRequest,
  { http, clock, host, plainHosts, redact }: TokenOptions,
): Promise<Token> {
  const { from, signal } = wanted;
  const request = requestOf(wanted);
  assertNoDowngrade(request.url, { from, plainHosts });
  const reply = await http.send({ ...request, signal });
  if (reply.statusCode !== 200) {
    const failure = await failureOf(reply, { host, signal, redact, nowMs: clock.now() });
    // A 404 here means that the token server was not found, so it must not count as a missing
    // image.
    throw failure.notFound ? new RegistryFailure('failing', failure.message) : failure;
  }
  const bytes = await readBody(reply, { bytesMax: TOKEN_BYTES_MAX, signal });
  const { token, access_token: accessToken, expires_in: seconds } = parseObject(bytes, 'the token');
  const value = accessToken || token;
  if (typeof value !== 'string' || !/^[\x21-\x7e]+$/.test(value)) {
    throw invalidContentFailure(`the token server of ${host} returned no token`);
  }
  const isKnown = typeof seconds === 'number' && seconds > 0;
  return { value, lifetimeMs: (isKnown ? seconds : LIFETIME_SECONDS) * 1000 };
}

/** Requests the challenge's scope. If less is granted, the registry reports that later. */
function requestOf({
  challenge: { parameters },
  from,
  login,
  identityToken,
  scope: usualScope,
}: TokenRequest): Omit<HttpRequest, 'signal'> {
  const realm = parameters.get('realm') ?? '';
  if (!URL.canParse(realm, from.href))
    throw invalidContentFailure(`${from.host} did not specify a token server`);
  const url = new URL(realm, from);
  const service = parameters.get('service') ?? '';
  const scope = parameters.get('scope') || usualScope;
  if (identityToken) {
    // Send the refresh token in the body, so that it does not appear in access logs.
    const grant = { grant_type: 'refresh_token', refresh_token: identityToken };
    const form = new URLSearchParams({ ...grant, client_id: CLIENT_ID, service, scope });
    const headers = { 'content-type': 'application/x-www-form-urlencoded' };
    return { url, method: 'POST', headers, body: form.toString() };
  }
  if (service !== '') url.searchParams.append('service', service);
  for (const part of scope.split(' ')) if (part !== '') url.searchParams.append('scope', part);
  url.searchParams.append('client_id', CLIENT_ID);
  return { url, authorization: login };
}
