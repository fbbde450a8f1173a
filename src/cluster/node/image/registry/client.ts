// The registry client: resolves images, downloads their layers and pushes images. endpoints.ts
// chooses the hosts, and credentials.ts the logins.
import type { Clock } from '../../../../core/base/clock.ts';
import type { Environment } from '../../../../core/client/connection/proxy.ts';
import type { ImageReference } from '../reference.ts';
import { createConnections, type Connections } from './connections.ts';
import type { Credential, Keyring } from './credentials.ts';
import {
  configOf,
  endpointsOf,
  noRegistries,
  plainHostsOf,
  type Endpoint,
  type Registries,
} from './endpoints.ts';
import { createHttp } from './http.ts';
import type { Descriptor } from './manifest.ts';
import { describePullLimit, isRunningLow, limitAdvice } from './notices.ts';
import { pullBlob, type BlobOptions } from './pull-blob.ts';
import { ImagePullError } from './pull-error.ts';
import { pushError } from './push-error.ts';
import { pushImage, type ImageContent, type PushOptions } from './push-image.ts';
import {
  isUnchanged,
  resolveImage,
  type ResolvedImage,
  type ResolveImageOptions,
} from './resolve-image.ts';
import { createSession, type Session, type SessionOptions } from './session.ts';
import { tryEachEndpoint, type SuccessfulAttempt } from './try-in-turn.ts';

export interface RemoteImage extends Omit<ResolvedImage, 'notices'> {
  readonly reference: ImageReference;
  /** The host that served the image: `docker.io`, `mirror.lan:5000`. */
  readonly host: string;
  /** Warnings for the user. A client returns each warning only once. */
  readonly warnings: readonly string[];
}

export interface ResolveOptions extends ResolveImageOptions {
  /** The logins for this pull; default: those of the client. */
  readonly keyring?: Keyring;
}

export interface RegistryClient {
  /**
   * Fetches the image's manifest and configuration, and verifies each against its digest. From an
   * index, the manifest is chosen by platform. Throws ImagePullError.
   */
  resolve(reference: ImageReference, options: ResolveOptions): Promise<RemoteImage>;
  /** As `resolve`, but undefined if a HEAD request shows one of the `known` digests. */
  resolveIfChanged(
    reference: ImageReference,
    known: readonly string[],
    options: ResolveOptions,
  ): Promise<RemoteImage | undefined>;
  /**
   * Appends the missing rest of the blob to `file`, and verifies it. Throws ImagePullError, or
   * OrdinalError `ORD_IMAGE_FILE` for disk errors. A partial download is kept.
   */
  download(image: RemoteImage, blob: Descriptor, options: BlobOptions): Promise<void>;
  /** Writes to the registry itself, never to a mirror. Throws OrdinalError `ORD_IMAGE_PUSH`. */
  push(reference: ImageReference, content: ImageContent, options: PushOptions): Promise<void>;
  /** Ends all connections. */
  close(): Promise<void>;
}

export interface RegistryClientOptions {
  /** The clock's timers do not keep the process alive, so the caller must do that. */
  readonly clock: Clock;
  /** For HTTP_PROXY, HTTPS_PROXY, NO_PROXY, SSL_CERT_FILE and NODE_EXTRA_CA_CERTS. */
  readonly env: Environment;
  /** `ordinal/0.1.0 (linux/x64)` */
  readonly userAgent: string;
  readonly keyring: Keyring;
  readonly registries?: Registries;
  /** The idle timeout of a request. Default: a minute. */
  readonly stallMs?: number;
  /** Default: real ones. */
  readonly connections?: Connections;
}

const STALL_MS = 60_000;
const REMEMBERED_MAX = 1_000;
/** The number of attempts per request. With the pauses between them, they take about 8 s. */
const TRIES = 5;
/**
 * The number of tries at any endpoint but the last. It is lower, because there is another endpoint
 * to fall back to.
 */
const TRIES_AT_MIRROR = 2;

export function createRegistryClient(options: RegistryClientOptions): RegistryClient {
  const { clock, env, userAgent, registries = noRegistries, stallMs = STALL_MS } = options;
  const tlsOf = (host: string) => configOf(host, registries)?.tls;
  const connections = options.connections ?? createConnections({ env, tlsOf });
  const plainHosts = plainHostsOf(registries);
  const http = createHttp({ connections, userAgent, stallMs, plainHosts });
  const firstTime = createMemory();
  /** The session and keyring with which each image was resolved. */
  const origins = new WeakMap<RemoteImage, { session: Session; keyring: Keyring }>();

  const opener = (endpoints: readonly Endpoint[]) => {
    return (endpoint: Endpoint, credential: Credential | undefined) => {
      const tries = endpoint === endpoints.at(-1) ? TRIES : TRIES_AT_MIRROR;
      return createSession({ http, clock, plainHosts, endpoint, credential, tries });
    };
  };

  const ask = <T>(
    reference: ImageReference,
    { keyring = options.keyring, signal }: ResolveOptions,
    attempt: (session: Session) => Promise<T>,
  ) => {
    const endpoints = endpointsOf(reference, registries);
    const open = opener(endpoints);
    return tryEachEndpoint({ reference, endpoints, keyring, signal, open, attempt });
  };

  const remoteImageOf = (reference: ImageReference, answer: Answer, resolving: ResolveOptions) => {
    const image = imageIn(answer, reference, firstTime);
    origins.set(image, { session: answer.session, keyring: resolving.keyring ?? options.keyring });
    return image;
  };
  return {
    async resolve(reference, resolving) {
      const attempt = (session: Session) => resolveImage(session, reference, resolving);
      return remoteImageOf(reference, await ask(reference, resolving, attempt), resolving);
    },

    async resolveIfChanged(reference, known, resolving) {
      const { value, ...answer } = await ask(reference, resolving, async (session) =>
        (await isUnchanged(session, reference, { ...resolving, known }))
          ? undefined
          : resolveImage(session, reference, resolving),
      );
      return value && remoteImageOf(reference, { ...answer, value }, resolving);
    },

    async download(image, blob, blobOptions) {
      const { reference } = image;
      const { session, keyring = options.keyring } = origins.get(image) ?? {};
      const endpoints = endpointsOf(reference, registries);
      const login = async (endpoint: Endpoint) => {
        const { credentials } = await keyring.lookup(endpoint.host, endpoint.repository);
        return opener(endpoints)(endpoint, credentials[0]);
      };
      // Try the endpoint that served the manifest first, and then the others.
      const others = endpoints.filter((endpoint) => !isSame(endpoint, session?.endpoint));
      const places = [
        ...(session ? [{ endpoint: session.endpoint, open: async () => session }] : []),
        ...others.map((endpoint) => ({ endpoint, open: () => login(endpoint) })),
      ];
      const context = { http, clock, plainHosts, tries: TRIES, reference, places };
      await pullBlob(blob, context, blobOptions);
    },

    push: (...request) => pushToRegistry({ ...options, http, plainHosts, registries }, ...request),
    close: () => connections.close(),
  };
}

type PushContext = Pick<SessionOptions, 'http' | 'clock' | 'plainHosts'> & {
  readonly keyring: Keyring;
  readonly registries: Registries;
};

async function pushToRegistry(
  { registries, keyring, ...context }: PushContext,
  reference: ImageReference,
  content: ImageContent,
  options: PushOptions,
): Promise<void> {
  const push = { ...options, ...context, tries: TRIES };
  await tryEachEndpoint({
    reference,
    endpoints: endpointsOf(reference, registries)
      .filter(({ mirrorOf }) => !mirrorOf)
      .slice(-1),
    keyring,
    signal: options.signal,
    open: (endpoint, credential) => createSession({ ...push, endpoint, credential, isPush: true }),
    attempt: (session) => pushImage(content, reference.tag ?? 'latest', { ...push, session }),
  }).catch((error: unknown) => {
    throw error instanceof ImagePullError ? pushError(reference, error) : error;
  });
}

type Answer = SuccessfulAttempt<ResolvedImage>;

function imageIn(
  { value, session, refused }: Answer,
  reference: ImageReference,
  firstTime: (text: string) => boolean,
): RemoteImage {
  const { host } = session.endpoint;
  const { notices, ...resolved } = value;
  const { pullLimit: limit } = resolved;
  const texts = [...refused.map((source) => `rejected the credentials of ${source}`), ...notices];
  const warnings = texts.map((text) => `${host}: ${text}`).filter((text) => firstTime(text));
  // Warn once per host, although the remaining count changes.
  if (limit && isRunningLow(limit) && firstTime(`limit of ${host}`)) {
    warnings.push(`${host}: ${describePullLimit(limit)}. ${limitAdvice(host)}`);
  }
  return { ...resolved, reference, host, warnings };
}

function isSame(a: Endpoint, b: Endpoint | undefined): boolean {
  return a.base === b?.base && a.repository === b.repository;
}

/** Returns a function that is true the first time it sees a string. */
function createMemory(): (text: string) => boolean {
  const known = new Set<string>();
  return (text) => {
    const isNew = !known.has(text);
    if (known.size >= REMEMBERED_MAX) known.clear();
    known.add(text);
    return isNew;
  };
}
