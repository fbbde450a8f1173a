// Uploads an image to one repository, as the OCI distribution specification describes. The tag is
// written last, so a failure leaves none.
import { Readable } from 'node:stream';
import type { Clock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { digestOf } from '../digest.ts';
import { discardResponseBody } from './http.ts';
import { MANIFEST_TYPES } from './manifest.ts';
import { invalidContentFailure, RegistryFailure } from './registry-failure.ts';
import type { VerifiedContent } from './resolve-image.ts';
import { withRetries } from './retrying.ts';
import type { Session } from './session.ts';

export interface ImageContent {
  /** The layers and the configurations. */
  readonly blobs: readonly VerifiedContent[];
  /** The manifests that an index lists. */
  readonly manifests: readonly VerifiedContent[];
  /** The manifest or the index that gets the tag. */
  readonly tagged: VerifiedContent;
}

export interface BlobProgress {
  readonly digest: string;
  readonly totalBytes: number;
  /** Undefined if the registry already has the blob. */
  readonly doneBytes: number | undefined;
}

export interface PushOptions {
  readonly signal: AbortSignal;
  readonly onProgress: (progress: BlobProgress) => void;
  readonly onWarning?: (text: string) => void;
}

interface Push extends PushOptions {
  readonly session: Session;
  readonly clock: Clock;
  readonly tries: number;
}

const ANSWER_BYTES_MAX = 4 * 1024 * 1024;
/** Each piece restarts the idle timeout, so a slow connection does not run into it. */
const PIECE_BYTES = 256 * 1024;

/** Throws RegistryFailure, and OrdinalError `ORD_IMAGE_PUSH` if the tag has another image. */
export async function pushImage(content: ImageContent, tag: string, push: Push): Promise<void> {
  const { blobs, manifests, tagged } = content;
  await assertTagIsFree(tag, tagged.digest, push);
  for (const blob of new Map(
    blobs.map((verifiedContent) => [verifiedContent.digest, verifiedContent]),
  ).values())
    await withRetries(() => pushBlob(blob, push), push);
  for (const manifest of manifests) await putManifest(manifest.digest, manifest, push);
  // Somebody may have taken the tag during the upload. Some registries refuse any second write.
  if (await assertTagIsFree(tag, tagged.digest, push)) await putManifest(tag, tagged, push);
  await checkPushedTag(tag, tagged.digest, push);
}

/** A registry may refuse to serve an image that it has stored, as Harbor does before a scan. */
async function checkPushedTag(tag: string, digest: string, push: Push): Promise<void> {
  const { host } = push.session.endpoint;
  try {
    if ((await digestOfTag(tag, push)) === digest) return;
  } catch (error) {
    if (!(error instanceof RegistryFailure)) throw error;
    return push.onWarning?.(
      `${host} accepted the image, but it could not be read back, so nodes may not be able to pull it yet: ${error.message}`,
    );
  }
  throw invalidContentFailure(`${host} accepted the image, but does not serve it as ${tag}`);
}

/** Returns false if the tag already has this image. */
async function assertTagIsFree(tag: string, digest: string, push: Push): Promise<boolean> {
  const present = await digestOfTag(tag, push);
  if (present === undefined || present === digest) return present === undefined;
  const { host, repository } = push.session.endpoint;
  const message = `${host}/${repository}:${tag} already has another image (${present}), so it was not changed`;
  const action = 'choose a new tag, because nodes keep the image that they have for a tag';
  throw new OrdinalError('ORD_IMAGE_PUSH', message, { action });
}

async function digestOfTag(tag: string, { session, signal }: Push): Promise<string | undefined> {
  const { statusCode, bytes } = await session.load({
    path: `manifests/${tag}`,
    headers: { accept: MANIFEST_TYPES },
    accepts: [404],
    bytesMax: ANSWER_BYTES_MAX,
    signal,
  });
  return statusCode === 404 ? undefined : digestOf(bytes);
}

/** A retry begins a new upload, unless the registry has received the blob after all. */
async function pushBlob({ digest, bytes }: VerifiedContent, push: Push): Promise<void> {
  const { session, signal } = push;
  const tell = (doneBytes: number | undefined) =>
    push.onProgress({ digest, doneBytes, totalBytes: bytes.length });
  const found = await session.open({
    path: `blobs/${digest}`,
    method: 'HEAD',
    accepts: [404],
    signal,
  });
  await discardResponseBody(found);
  if (found.statusCode === 200) return tell(undefined);

  const begun = await session.open({
    path: 'blobs/uploads/',
    method: 'POST',
    accepts: [202],
    signal,
  });
  await discardResponseBody(begun);
  const { location } = begun.headers;
  if (typeof location !== 'string' || !URL.canParse(location, begun.url.href))
    throw invalidContentFailure(`${begun.url.host} did not say where to upload a blob`);
  const url = new URL(location, begun.url);
  // The rest of the query may be signed, so it is not encoded anew.
  url.search += `${url.search === '' ? '' : '&'}digest=${encodeURIComponent(digest)}`;
  const headers = {
    'content-type': 'application/octet-stream',
    'content-length': `${bytes.length}`,
  };
  const body = () => Readable.from(piecesOf(bytes, tell), { objectMode: false });
  await discardResponseBody(
    await session.open({ path: url, method: 'PUT', headers, body, accepts: [201], signal }),
  );
}

function* piecesOf(bytes: Uint8Array, onSent: (doneBytes: number) => void) {
  for (let start = 0; start < bytes.length; start += PIECE_BYTES) {
    yield bytes.subarray(start, start + PIECE_BYTES);
    onSent(Math.min(start + PIECE_BYTES, bytes.length));
  }
}

async function putManifest(name: string, manifest: VerifiedContent, push: Push): Promise<void> {
  await push.session.load({
    path: `manifests/${name}`,
    method: 'PUT',
    headers: { 'content-type': manifest.mediaType },
    body: manifest.bytes,
    accepts: [201],
    bytesMax: ANSWER_BYTES_MAX,
    signal: push.signal,
  });
}
