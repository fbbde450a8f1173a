// Answers a registry's Basic or Bearer challenges, for one endpoint, repository and login.
import type { Clock } from '../../../../core/base/clock.ts';
import { parseChallenges, type Challenge } from './challenge.ts';
import type { Credential } from './credentials.ts';
import type { Http, HttpReply } from './http.ts';
import { RegistryFailure } from './registry-failure.ts';
import { requestToken } from './token.ts';

export interface Authorizer {
  /**
   * The Authorization header for the next request. A token that is about to expire is renewed
   * first.
   */
  header(signal: AbortSignal): Promise<string | undefined>;
  /**
   * Handles a 401 for a request that was sent with `used`. Returns false if a retry cannot help.
   * Throws RegistryFailure if the login is refused.
   */
  answer(reply: HttpReply, used: string | undefined, signal: AbortSignal): Promise<boolean>;
  /** Removes all credentials that were ever sent from a text. */
  redact(text: string): string;
}

export interface AuthorizerOptions {
  readonly http: Http;
  readonly clock: Clock;
  /** The registry host as written in image names. */
  readonly host: string;
  readonly plainHosts: ReadonlySet<string>;
  /** Undefined for anonymous access. */
  readonly credential: Credential | undefined;
  /** The repository name at this endpoint. */
  readonly repository: string;
  readonly isPush?: boolean;
}

interface Grant {
  readonly header: string;
  readonly expiresMs: number;
}

/** A token is renewed this long before it expires. */
const MARGIN_MS = 10_000;

export function createAuthorizer(options: AuthorizerOptions): Authorizer {
  const { clock, credential } = options;
  const { username = '', password = '', identityToken, registryToken } = credential ?? {};
  const encoded = Buffer.from(`${username}:${password}`).toString('base64');
  const login = username === '' ? undefined : `Basic ${encoded}`;
  const secrets = new Set([password, identityToken, registryToken, encoded]);
  let grant: Grant | undefined = registryToken
    ? { header: `Bearer ${registryToken}`, expiresMs: Infinity }
    : undefined;
  /** The last challenge, with which the token is renewed before it expires. */
  let asked: { readonly challenge: Challenge; readonly from: URL } | undefined;
  let renewal: Promise<void> | undefined;

  const redact = (text: string) => withoutAll(text, secrets);

  const fetchToken = async (
    { challenge, from }: NonNullable<typeof asked>,
    signal: AbortSignal,
  ) => {
    const request = { ...withScope(challenge, options), from, login, identityToken, signal };
    const { value, lifetimeMs } = await requestToken(request, { ...options, redact });
    secrets.add(value);
    grant = { header: `Bearer ${value}`, expiresMs: clock.now() + lifetimeMs - MARGIN_MS };
  };

  /** Downloads that run at the same time share one token. */
  const renew = async (
    challenge: NonNullable<typeof asked>,
    signal: AbortSignal,
  ): Promise<void> => {
    try {
      renewal ??= fetchToken(challenge, signal).finally(() => (renewal = undefined));
      await renewal;
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof RegistryFailure) throw error;
      // Another caller started the shared renewal and then aborted it, so start a new one.
      await renew(challenge, signal);
    }
  };

  return {
    redact,
    async header(signal) {
      if (grant && asked && clock.now() >= grant.expiresMs) await renew(asked, signal);
      return grant?.header;
    },
    async answer(reply, used, signal) {
      // A concurrent request has already renewed the token.
      if (grant && grant.header !== used) return true;
      const challenges = parseChallenges(reply.headers['www-authenticate']);
      const challenge = challenges.find(
        ({ scheme, parameters }) => scheme === 'bearer' && parameters.has('realm'),
      );
      if (challenge && !registryToken) {
        asked = { challenge, from: reply.url };
        await renew(asked, signal);
        return true;
      }
      const isBasic = challenges.some(({ scheme }) => scheme === 'basic');
      if (!isBasic || login === undefined || used === login) return false;
      grant = { header: login, expiresMs: Infinity };
      return true;
    },
  };
}

/** A push asks for both actions, because some registries deny reading a repository that is new. */
function withScope(challenge: Challenge, { repository, isPush }: AuthorizerOptions) {
  if (!isPush) return { challenge, scope: `repository:${repository}:pull` };
  const scope = `repository:${repository}:pull,push`;
  const parameters = new Map([...challenge.parameters, ['scope', scope]]);
  return { challenge: { ...challenge, parameters }, scope };
}

function withoutAll(text: string, secrets: ReadonlySet<string | undefined>): string {
  let safe = text;
  for (const secret of secrets) if (secret) safe = safe.replaceAll(secret, '***');
  return safe;
}
