// Downloads one blob into a file, resuming where an earlier try stopped, and verifies the result
// against the digest. Memory use does not depend on the blob's size.
import type { Clock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { connectionFailure } from './connection-failure.ts';
import { discardResponseBody, type HttpReply } from './http.ts';
import type { Descriptor } from './manifest.ts';
import { openPartialFile, type PartialFile } from './partial-file.ts';
import { invalidContentFailure, RegistryFailure } from './registry-failure.ts';
import { isTransient, waitBeforeRetry } from './retrying.ts';

/** Requests the blob, or a range of it, from one source. */
export type BlobSource = (request: {
  readonly headers: Readonly<Record<string, string>>;
  readonly accepts: readonly number[];
  readonly signal: AbortSignal;
}) => Promise<HttpReply>;

export interface DownloadOptions {
  readonly file: string;
  readonly signal: AbortSignal;
  /** How many bytes of the blob the file has by now. */
  readonly onProgress: (bytes: number) => void;
  readonly clock: Clock;
  /** How many tries without progress each source gets. */
  readonly tries: number;
}

/** A connection that has delivered this much resets the count of retries. */
const PROGRESS_BYTES = 1024 * 1024;

/** Throws RegistryFailure when no source has the blob or its digest does not match. */
export async function downloadBlob(
  blob: Descriptor,
  sources: readonly BlobSource[],
  options: DownloadOptions,
): Promise<void> {
  const { digest, size } = blob;
  const part = await openPartialFile(options.file, { digest, size, signal: options.signal });
  try {
    await fill(part, { blob, sources, options });
    if (part.isComplete()) return;
    // The resumed part or the source may be corrupt, so start again with the next source.
    await part.clear();
    await fill(part, { blob, sources: [...sources.slice(1), ...sources.slice(0, 1)], options });
    if (part.isComplete()) return;
    await part.clear();
  } finally {
    await part.close();
  }
  throw invalidContentFailure(`${digest} arrived damaged twice`, {
    advice: 'Try again; if the error persists, the registry or a proxy has a damaged copy.',
  });
}

interface Transfer {
  readonly blob: Descriptor;
  readonly sources: readonly BlobSource[];
  readonly options: DownloadOptions;
}

/** Downloads until the file has the size of the blob. */
async function fill(part: PartialFile, { blob, sources, options }: Transfer): Promise<void> {
  const { signal, onProgress, clock, tries } = options;
  let first: unknown;
  for (const source of sources) {
    let furthest = part.length;
    for (let failures = 0; part.length < blob.size;) {
      onProgress(part.length);
      try {
        await receive(part, { blob, source, options });
      } catch (error) {
        signal.throwIfAborted();
        if (!(error instanceof RegistryFailure)) throw error;
        const isWorth = part.length >= furthest + PROGRESS_BYTES;
        furthest = Math.max(furthest, part.length);
        failures = isWorth ? 1 : failures + 1;
        first ??= error;
        if (failures >= tries || !isTransient(error)) break;
        await waitBeforeRetry(error, { clock, signal, failures: failures - 1 });
      }
    }
    onProgress(part.length);
    if (part.length === blob.size) return;
  }
  throw first;
}

/** Makes one request, and throws unless it completes the file. */
async function receive(
  part: PartialFile,
  { blob, source, options }: { blob: Descriptor; source: BlobSource; options: DownloadOptions },
): Promise<void> {
  const { signal, onProgress } = options;
  const start = part.length;
  const headers = start === 0 ? {} : { range: `bytes=${start}-` };
  const reply = await source({ headers, accepts: start === 0 ? [] : [206, 416], signal });
  const { host } = reply.url;
  const incomplete = (what: string) =>
    new RegistryFailure('failing', `${host} ${what} of ${blob.digest}`, { retryAfterMs: 0 });
  if (!continuesAt(reply, start)) {
    await discardResponseBody(reply);
    await part.clear();
    throw incomplete(`has no byte ${start}`);
  }
  // A server without range support sends the whole blob again.
  if (reply.statusCode === 200 && start > 0) await part.clear();
  try {
    for await (const chunk of reply.body as AsyncIterable<Buffer>) {
      if (part.length + chunk.length > blob.size) {
        throw invalidContentFailure(
          `${host} sent more than the ${blob.size} bytes of ${blob.digest}`,
        );
      }
      await part.append(chunk);
      onProgress(part.length);
    }
  } catch (error) {
    signal.throwIfAborted();
    throw error instanceof OrdinalError ? error : connectionFailure(host, error);
  }
  if (part.length < blob.size) throw incomplete(`sent only ${part.length} of ${blob.size} bytes`);
}

/** Whether the response continues where the file ends, or starts from the beginning. */
function continuesAt({ statusCode, headers }: HttpReply, start: number): boolean {
  if (statusCode !== 206) return statusCode === 200;
  const range = headers['content-range'];
  return typeof range === 'string' && range.startsWith(`bytes ${start}-`);
}
