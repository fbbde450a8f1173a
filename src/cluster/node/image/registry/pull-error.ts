// Combines the failures at all endpoints into one ImagePullError.
import type { ErrorCode } from '../../../../core/base/error-codes.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { formatReference, type ImageReference } from '../reference.ts';
import { DOCKER_HUB_HOST, type Endpoint } from './endpoints.ts';
import type { FailureKind, RegistryFailure } from './registry-failure.ts';

const CODES: Readonly<Record<FailureKind, ErrorCode>> = {
  missing: 'ORD_IMAGE_MISSING',
  unreachable: 'ORD_REGISTRY_UNREACHABLE',
  failing: 'ORD_REGISTRY_FAILING',
  invalid: 'ORD_IMAGE_INVALID',
};

export class ImagePullError extends OrdinalError {
  override name = 'ImagePullError';
  readonly kind: FailureKind;
  /** A registry has reported that the image does not exist. */
  readonly notFound: boolean;
  /** Access was denied. Anonymous users also get this for images that do not exist. */
  readonly denied: boolean;

  constructor(
    message: string,
    facts: { kind: FailureKind; notFound: boolean; denied: boolean },
    { action, cause }: { action: string | undefined; cause: unknown },
  ) {
    super(CODES[facts.kind], message, { ...(action ? { action } : {}), cause });
    this.kind = facts.kind;
    this.notFound = facts.notFound;
    this.denied = facts.denied;
  }
}

/** A try that failed. */
export interface FailedAttempt {
  readonly endpoint: Endpoint;
  /** The source of the credentials that were used. */
  readonly source: string | undefined;
  readonly failure: RegistryFailure;
}

/** `notes` describe logins that could not be read. */
export function pullError(
  reference: ImageReference,
  tries: readonly FailedAttempt[],
  notes: readonly string[] = [],
): ImagePullError {
  const places = [...new Set(tries.map(({ endpoint }) => endpoint))].map((endpoint) =>
    mostTelling(tries.filter((attempt) => attempt.endpoint === endpoint)),
  );
  // Prefer the last reachable endpoint, which is normally the registry itself.
  const answers = places.filter(({ failure }) => failure.kind !== 'unreachable');
  const main = (answers.at(-1) ?? places[0])?.failure;
  if (!main) throw new Error('a pull can only fail where it was tried');
  const others = places.filter(({ failure }) => failure !== main);
  const denied = tries.some(({ failure }) => failure.denied);
  const sources = new Set(tries.flatMap(({ source }) => source ?? []));
  const remarks = [
    ...others.map(({ endpoint, failure }) => `${endpoint.host}: ${failure.message}`),
    ...(denied && sources.size > 0 ? [`tried the credentials of ${[...sources].join(', ')}`] : []),
    ...(denied ? notes : []),
  ];
  const message = [`${formatReference(reference)}: ${main.message}`, ...remarks].join('; ');
  const notFound = tries.some(({ failure }) => failure.notFound);
  const action = movedAdvice(reference, main) ?? main.advice;
  return new ImagePullError(
    message,
    { kind: main.kind, notFound, denied },
    { action, cause: main },
  );
}

/** A "not found" is more informative than a "denied". */
function mostTelling(tries: readonly FailedAttempt[]): FailedAttempt {
  const found = tries.find(({ failure }) => failure.notFound) ?? tries[0];
  if (!found) throw new Error('there is a try for each endpoint');
  return found;
}

/**
 * Advice for Bitnami's images, which were removed from Docker Hub in 2025 but are still used by
 * many charts.
 */
function movedAdvice(
  { registry, repository }: ImageReference,
  { kind }: RegistryFailure,
): string | undefined {
  if (kind !== 'missing' || registry !== 'docker.io' || !repository.startsWith('bitnami/')) return;
  const name = repository.replace('bitnami/', 'bitnamilegacy/');
  const endpoint = `endpoint: ["https://${DOCKER_HUB_HOST}:443"]`;
  return (
    `Bitnami moved its free images: use docker.io/${name}, or rewrite them all in registries.yaml: ` +
    `mirrors: {docker.io: {${endpoint}, rewrite: {"^bitnami/(.*)": "bitnamilegacy/$1"}}}`
  );
}
