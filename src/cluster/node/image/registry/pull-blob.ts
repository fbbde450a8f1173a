// Pulls a blob from the image's endpoints or its manifest's URLs. The digest verifies any source.
import type { Clock } from '../../../../core/base/clock.ts';
import { assertDefined } from '../../../../core/base/pure/assert.ts';
import type { ImageReference } from '../reference.ts';
import { downloadBlob, type BlobSource } from './download.ts';
import type { Endpoint } from './endpoints.ts';
import { assertNoDowngrade, type Http } from './http.ts';
import type { Descriptor } from './manifest.ts';
import { pullError } from './pull-error.ts';
import { invalidContentFailure, RegistryFailure } from './registry-failure.ts';
import { failureOf } from './reply.ts';
import type { Session } from './session.ts';

export interface BlobOptions {
  /** The download file, which may already hold the start of the blob. */
  readonly file: string;
  readonly signal: AbortSignal;
  /** The bytes of the blob that the file has so far. The number falls if the download restarts. */
  readonly onProgress: (bytes: number) => void;
}

export interface BlobEndpoint {
  readonly endpoint: Endpoint;
  /** Called lazily, for the first request. */
  readonly open: () => Promise<Session>;
}

export interface PullBlobOptions {
  readonly http: Http;
  readonly clock: Clock;
  readonly plainHosts: ReadonlySet<string>;
  readonly tries: number;
  readonly reference: ImageReference;
  /** In order. */
  readonly places: readonly BlobEndpoint[];
}

/** Throws ImagePullError, and OrdinalError `ORD_IMAGE_FILE` for faults of the disk. */
export async function pullBlob(
  blob: Descriptor,
  options: PullBlobOptions,
  { file, signal, onProgress }: BlobOptions,
): Promise<void> {
  const { reference, places, clock, tries } = options;
  const { endpoint } = assertDefined(places[0], 'an endpoint');
  const from = new URL(endpoint.base);
  const sources = [
    ...places.map(({ open }) => sessionSource(blob.digest, open)),
    ...blob.urls.map((url) => linkSource(url, from, options)),
  ];
  try {
    await downloadBlob(blob, sources, { file, signal, onProgress, clock, tries });
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof RegistryFailure)) throw error;
    const failure = error.notFound ? lostBlob(blob, error) : error;
    throw pullError(reference, [{ endpoint, source: undefined, failure }]);
  }
}

function sessionSource(digest: string, open: () => Promise<Session>): BlobSource {
  let session: Promise<Session> | undefined;
  return async (request) => {
    session ??= open();
    return (await session).open({ ...request, path: `blobs/${digest}` });
  };
}

/**
 * A blob source for a URL from the manifest. Such a URL never gets credentials, even if it asks for
 * them (CVE-2020-15157).
 */
function linkSource(
  link: string,
  from: URL,
  { http, clock, plainHosts }: PullBlobOptions,
): BlobSource {
  return async ({ headers, accepts, signal }) => {
    if (!URL.canParse(link)) throw invalidContentFailure('the manifest contains an invalid URL');
    const url = new URL(link);
    assertNoDowngrade(url, { from, plainHosts });
    const reply = await http.send({ url, headers, signal });
    if (reply.statusCode === 200 || accepts.includes(reply.statusCode)) return reply;
    const redact = (text: string) => text;
    throw await failureOf(reply, { host: url.host, signal, redact, nowMs: clock.now() });
  };
}

/**
 * The failure for a missing blob. It must not be reported as "no such image", because the image
 * exists.
 */
function lostBlob({ digest }: Descriptor, cause: RegistryFailure): RegistryFailure {
  return invalidContentFailure(`a part of the image is missing, ${digest}: ${cause.message}`, {
    advice: 'Push the image again, or use another tag.',
    cause,
  });
}
