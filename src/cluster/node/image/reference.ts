// Names of images, as Docker and containerd read them: `postgres:17` is
// `docker.io/library/postgres:17`. Pure.
import { goQuote } from '../../../core/api/meta/go-quote.ts';
import { OrdinalError } from '../../../core/base/errors.ts';

export interface ImageReference {
  /**
   * `docker.io`, `ghcr.io`, `localhost:5000`: as written in image names, which may differ from the
   * API host.
   */
  readonly registry: string;
  /** `library/postgres` */
  readonly repository: string;
  /** `latest` where the name has neither tag nor digest. */
  readonly tag: string | undefined;
  /** `sha256:…`. It takes precedence over the tag. */
  readonly digest: string | undefined;
}

const DOCKER_HUB = 'docker.io';
/** Docker Hub's legacy name, which `docker login` still stores. */
const DOCKER_HUB_INDEX = 'index.docker.io';
const OFFICIAL = 'library/';
const REPOSITORY_LENGTH_MAX = 255;

const HOST_PART = '(?:[a-zA-Z0-9]|[a-zA-Z0-9][a-zA-Z0-9-]*[a-zA-Z0-9])';
const HOST = `(?:${HOST_PART}(?:\\.${HOST_PART})*|\\[[a-fA-F0-9:]+\\])(?::[0-9]+)?`;
const PATH_PART = '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*';
const REPOSITORY = `${PATH_PART}(?:/${PATH_PART})*`;
const TAG = '[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}';
const DIGEST = '[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,}';
const REFERENCE = new RegExp(
  `^(?<registry>${HOST})/(?<repository>${REPOSITORY})` +
    `(?::(?<tag>${TAG}))?(?:@(?<digest>${DIGEST}))?$`,
);

/** The supported digest algorithms, with their lengths in hex digits. */
const DIGEST_LENGTHS: ReadonlyMap<string, number> = new Map([
  ['sha256', 64],
  ['sha384', 96],
  ['sha512', 128],
]);

/**
 * Reads the name of an image. Throws OrdinalError `ORD_IMAGE_NAME` with upstream's message for
 * InvalidImageName.
 */
export function parseImageReference(text: string): ImageReference {
  const fault = (reason: string) =>
    new OrdinalError('ORD_IMAGE_NAME', `couldn't parse image name ${goQuote(text)}: ${reason}`, {
      action: 'Write the image as [REGISTRY/]NAME[:TAG][@DIGEST], in lower case, without https://.',
    });
  if (/^[a-f0-9]{64}$/.test(text)) {
    const rule = 'cannot specify 64-byte hexadecimal strings';
    throw fault(`invalid repository name (${text}), ${rule}`);
  }
  const { registry, rest } = splitRegistry(text);
  const name = rest.split(':', 1)[0] ?? '';
  if (name.toLowerCase() !== name) {
    throw fault(`invalid reference format: repository name (${name}) must be lowercase`);
  }
  const { repository, tag, digest } = REFERENCE.exec(`${registry}/${rest}`)?.groups ?? {};
  if (repository === undefined) throw fault('invalid reference format');
  if (repository.length > REPOSITORY_LENGTH_MAX) {
    throw fault(`repository name must not be more than ${REPOSITORY_LENGTH_MAX} characters`);
  }
  const badDigest = digest === undefined ? undefined : digestErrorMessage(digest);
  if (badDigest !== undefined) throw fault(badDigest);
  return { registry, repository, tag: tag ?? (digest ? undefined : 'latest'), digest };
}

/** The whole name: `docker.io/library/postgres:17`. Parsing it gives the same reference. */
export function formatReference(reference: ImageReference): string {
  return `${repositoryName(reference)}${suffix(reference)}`;
}

/** The short name that people know: `postgres:17`. Parsing it gives the same reference. */
export function familiarReference(reference: ImageReference): string {
  const { registry, repository } = reference;
  const short = /^library\/[^/]+$/.test(repository)
    ? repository.slice(OFFICIAL.length)
    : repository;
  // docker.io/localhost/app has no short name: localhost/app is another image.
  const isClear = registry === DOCKER_HUB && splitRegistry(short).registry === DOCKER_HUB;
  return isClear ? `${short}${suffix(reference)}` : formatReference(reference);
}

/** Can this be the name of a repository, without a registry? */
export function isRepository(name: string): boolean {
  return name.length <= REPOSITORY_LENGTH_MAX && new RegExp(`^${REPOSITORY}$`).test(name);
}

/** Registry and repository: `docker.io/library/postgres`. */
export function repositoryName({ registry, repository }: ImageReference): string {
  return `${registry}/${repository}`;
}

function suffix({ tag, digest }: ImageReference): string {
  return `${tag === undefined ? '' : `:${tag}`}${digest === undefined ? '' : `@${digest}`}`;
}

/**
 * Splits off the registry. The first path segment is a registry if it is `localhost`, or has a dot,
 * a colon or an upper-case letter.
 */
function splitRegistry(text: string): { registry: string; rest: string } {
  const slash = text.indexOf('/');
  const first = text.slice(0, Math.max(slash, 0));
  const isRegistry = first === 'localhost' || /[.:]/.test(first) || first.toLowerCase() !== first;
  const registry = isRegistry && first !== DOCKER_HUB_INDEX ? first : DOCKER_HUB;
  const rest = isRegistry ? text.slice(slash + 1) : text;
  const isOfficial = registry === DOCKER_HUB && !rest.includes('/');
  return { registry, rest: isOfficial ? `${OFFICIAL}${rest}` : rest };
}

/** Upstream's error message for an invalid digest; undefined if it is valid. */
export function digestErrorMessage(digest: string): string | undefined {
  const colon = digest.indexOf(':');
  const encoded = digest.slice(colon + 1);
  const length = DIGEST_LENGTHS.get(digest.slice(0, Math.max(colon, 0)));
  if (length === undefined) return 'unsupported digest algorithm';
  if (encoded.length !== length) return 'invalid checksum digest length';
  return /^[a-f0-9]+$/.test(encoded) ? undefined : 'invalid checksum digest format';
}
