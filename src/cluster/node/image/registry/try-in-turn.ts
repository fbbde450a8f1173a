// Tries each endpoint and each login until one is accepted.
import type { ImageReference } from '../reference.ts';
import type { Credential, Keyring } from './credentials.ts';
import type { Endpoint } from './endpoints.ts';
import { pullError, type FailedAttempt } from './pull-error.ts';
import { RegistryFailure } from './registry-failure.ts';
import type { Session } from './session.ts';

export interface EndpointAttemptOptions<T> {
  readonly reference: ImageReference;
  /** In order; the last is the registry itself. */
  readonly endpoints: readonly Endpoint[];
  readonly keyring: Keyring;
  readonly signal: AbortSignal;
  readonly open: (endpoint: Endpoint, credential: Credential | undefined) => Session;
  readonly attempt: (session: Session) => Promise<T>;
}

export interface SuccessfulAttempt<T> {
  readonly value: T;
  readonly session: Session;
  /** The sources of the credentials that this endpoint has refused. */
  readonly refused: readonly string[];
}

/** Throws an ImagePullError with all failures if no endpoint provides the image. */
export async function tryEachEndpoint<T>(
  options: EndpointAttemptOptions<T>,
): Promise<SuccessfulAttempt<T>> {
  const { reference, endpoints, keyring } = options;
  const failed: FailedAttempt[] = [];
  const notes: string[] = [];
  for (const endpoint of endpoints) {
    const found = await keyring.lookup(endpoint.host, endpoint.repository);
    const result = await tryLogins(endpoint, withoutDoubles(found.credentials), options);
    if ('session' in result) return result;
    failed.push(...result.failed);
    notes.push(...found.notes);
  }
  throw pullError(reference, failed, [...new Set(notes)]);
}

async function tryLogins<T>(
  endpoint: Endpoint,
  credentials: readonly Credential[],
  { signal, open, attempt }: EndpointAttemptOptions<T>,
): Promise<SuccessfulAttempt<T> | { readonly failed: readonly FailedAttempt[] }> {
  const failed: FailedAttempt[] = [];
  for (const credential of [...credentials, undefined]) {
    // After a refusal, try anonymously: the login may have expired, and the image may be public.
    const isUseless = failed.length > 0 && !failed.some(({ failure }) => failure.denied);
    if (credential === undefined && isUseless) break;
    const session = open(endpoint, credential);
    try {
      const value = await attempt(session);
      return { value, session, refused: failed.flatMap(({ source }) => source ?? []) };
    } catch (error) {
      signal.throwIfAborted();
      if (!(error instanceof RegistryFailure)) throw error;
      failed.push({ endpoint, source: credential?.source, failure: error });
      // Another login can help only if the image is missing or denied.
      if (error.kind !== 'missing') break;
    }
  }
  return { failed };
}

/** Removes duplicate credentials, because the same login is often in both a Secret and a file. */
function withoutDoubles(credentials: readonly Credential[]): Credential[] {
  const key = (credential: Credential) => JSON.stringify({ ...credential, source: '' });
  const keys = credentials.map(key);
  return credentials.filter((_, index) => keys.indexOf(keys[index] ?? '') === index);
}
