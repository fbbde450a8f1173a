// Where an image is looked for, in order: the mirrors of its registry, then the registry itself.
// Pure; the semantics are those of k3s' registries.yaml.
import { isLoopback } from '../../../../core/api/meta/ip-address.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { isRepository, type ImageReference } from '../reference.ts';
import type { TlsFiles } from './tls-context.ts';

/** What registries.yaml says (registries-file.ts reads it). */
export interface Registries {
  /**
   * The mirrors, keyed by the registry as written in image names. `*` applies to all registries
   * without their own entry.
   */
  readonly mirrors: ReadonlyMap<string, Mirror>;
  /** Keyed by `host[:port]`, or `*` for all hosts that have no entry of their own. */
  readonly configs: ReadonlyMap<string, HostConfig>;
}

export interface Mirror {
  readonly endpoints: readonly MirrorEndpoint[];
  /** Maps a repository to its name on the mirror. */
  readonly rewrite: (repository: string) => string;
}

export interface MirrorEndpoint {
  /** `http:` or `https:` */
  readonly protocol: string;
  /** The host, including the port if the user wrote one, even if that is the default port. */
  readonly host: string;
  /** `/v2`, or what the user wrote instead. */
  readonly path: string;
}

export interface HostConfig {
  readonly login?: HostLogin | undefined;
  readonly tls?: TlsFiles | undefined;
}

export interface HostLogin {
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  readonly identityToken?: string | undefined;
}

/** One place that may have the image. */
export interface Endpoint {
  /** `https://registry-1.docker.io/v2`, without a slash at its end. */
  readonly base: string;
  /** The repository name at this endpoint. */
  readonly repository: string;
  /** The host as written in image names and logins: `docker.io`, `mirror.lan:5000`. */
  readonly host: string;
  /** The registry that it mirrors, if any. */
  readonly mirrorOf: string | undefined;
}

export const noRegistries: Registries = { mirrors: new Map(), configs: new Map() };

export const DOCKER_HUB_HOST = 'registry-1.docker.io';
const DOCKER_HUB_HOSTS = [DOCKER_HUB_HOST, 'index.docker.io', 'docker.io'];

/**
 * Normalizes a host: drops the default port 443, and maps all of Docker Hub's names to `docker.io`.
 */
export function hostName(host: string): string {
  const plain = host.toLowerCase().replace(/:443$/, '');
  return DOCKER_HUB_HOSTS.includes(plain) ? 'docker.io' : plain;
}

/** Throws OrdinalError `ORD_REGISTRIES_FILE` when a rewrite makes an invalid name. */
export function endpointsOf(
  { registry, repository }: ImageReference,
  registries: Registries,
): Endpoint[] {
  const own = ownEndpoint(registry, registries);
  const mirror = entryOf(registries.mirrors, registry);
  const mirrors = (mirror?.endpoints ?? [])
    // Drops the registry itself from the mirrors, because it is tried last and without rewrites. If
    // it is spelled differently, such as with its port, it counts as a mirror and the rewrites
    // apply.
    .filter((endpoint) => addressOf(endpoint) !== addressOf(own))
    .map((endpoint) => ({ endpoint, name: rewritten(repository, mirror) }));
  // If the user has configured http for this host and port, do not try https there.
  const isPlain = mirrors.some(
    ({ endpoint }) => endpoint.protocol === 'http:' && endpoint.host === own.host,
  );
  const all = [...mirrors, ...(isPlain ? [] : [{ endpoint: own, name: repository }])];
  const places = all.map(({ endpoint, name }): Endpoint => {
    const host = hostName(endpoint.host);
    const mirrorOf = host === hostName(registry) ? undefined : registry;
    return { base: addressOf(endpoint), repository: name, host, mirrorOf };
  });
  const key = ({ base, repository: name }: Endpoint) => `${base.replace(/:443\//, '/')} ${name}`;
  return places.filter((place, index) => places.findIndex((p) => key(p) === key(place)) === index);
}

/** True for the registry's default endpoint, to which rewrites do not apply. */
export function isOwnEndpoint(registry: string, endpoint: MirrorEndpoint): boolean {
  return addressOf(endpoint) === addressOf(ownEndpoint(registry, noRegistries));
}

/**
 * The registries.yaml settings for a URL's host. The host's own entry takes precedence over `*`,
 * even if it is empty.
 */
export function configOf(host: string, { configs }: Registries): HostConfig | undefined {
  const name = hostName(host);
  return configs.get(name) ?? configs.get('*');
}

/** The hosts that the user has configured for plain HTTP. */
export function plainHostsOf({ mirrors }: Registries): ReadonlySet<string> {
  const endpoints = [...mirrors.values()].flatMap((mirror) => mirror.endpoints);
  const plain = endpoints.filter(({ protocol }) => protocol === 'http:');
  return new Set(plain.map(({ host }) => host.toLowerCase().replace(/:80$/, '')));
}

function entryOf<T>(entries: ReadonlyMap<string, T>, registry: string): T | undefined {
  return entries.get(hostName(registry)) ?? entries.get('*');
}

function ownEndpoint(registry: string, registries: Registries): MirrorEndpoint {
  const host = registry === 'docker.io' ? DOCKER_HUB_HOST : registry;
  const [, hostname = '', port] = /^(.*?)(?::(\d+))?$/.exec(host) ?? [];
  // Many resolvers do not map *.localhost to loopback (RFC 6761).
  if (hostname.endsWith('.localhost') && port !== '443' && !configOf(host, registries)) {
    return { protocol: 'http:', host: host.replace(hostname, 'localhost'), path: '/v2' };
  }
  // Loopback registries default to HTTP, because they rarely have certificates.
  const isPlain =
    isLoopback(hostname) && port !== '443' && configOf(host, registries)?.tls === undefined;
  return { protocol: isPlain ? 'http:' : 'https:', host, path: '/v2' };
}

function addressOf({ protocol, host, path }: MirrorEndpoint): string {
  return `${protocol}//${host}${path}`;
}

function rewritten(repository: string, mirror: Mirror | undefined): string {
  const name = mirror?.rewrite(repository) ?? repository;
  if (isRepository(name)) return name;
  const message = `registries.yaml rewrites ${repository} to ${JSON.stringify(name)}`;
  throw new OrdinalError('ORD_REGISTRIES_FILE', message, {
    action: 'Correct the rewrite so that it produces a valid repository name.',
  });
}
