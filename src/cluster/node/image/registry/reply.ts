// Reads registry responses with a size limit, and extracts their error messages.
import { connectionFailure } from './connection-failure.ts';
import type { HttpReply } from './http.ts';
import { describePullLimit, limitAdvice, readPullLimit } from './notices.ts';
import { invalidContentFailure, RegistryFailure, type FailureDetails } from './registry-failure.ts';

/** The most bytes of an error body to read. */
const ERROR_BYTES_MAX = 64 * 1024;
const TEXT_LENGTH_MAX = 300;

/** The whole body. Throws RegistryFailure if there is more than `bytesMax`, or if it breaks off. */
export async function readBody(
  { body, url }: HttpReply,
  { bytesMax, signal }: { bytesMax: number; signal: AbortSignal },
): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let length = 0;
  try {
    for await (const chunk of body as AsyncIterable<Buffer>) {
      length += chunk.length;
      if (length > bytesMax)
        throw invalidContentFailure(`${url.host} sent more than ${bytesMax} bytes`);
      chunks.push(chunk);
    }
  } catch (error) {
    signal.throwIfAborted();
    throw connectionFailure(url.host, error);
  }
  return Buffer.concat(chunks);
}

export interface FailureContext {
  /** The registry host as written in image names. */
  readonly host: string;
  readonly signal: AbortSignal;
  /** Removes credentials, which a server may echo in its error. */
  readonly redact: (text: string) => string;
  /** Milliseconds since the epoch. */
  readonly nowMs: number;
}

/** Converts an unexpected response to a RegistryFailure. */
export async function failureOf(
  reply: HttpReply,
  { host, signal, redact, nowMs }: FailureContext,
): Promise<RegistryFailure> {
  const { statusCode, headers, url } = reply;
  const bytes = await readBody(reply, { bytesMax: ERROR_BYTES_MAX, signal }).catch(() => undefined);
  signal.throwIfAborted();
  const text = redact(errorText(bytes?.toString() ?? '')).slice(0, TEXT_LENGTH_MAX);
  const said = `${url.host}: ${text || `status ${statusCode}`}`;
  if (statusCode === 404) {
    const advice = 'Check the name and the tag.';
    return new RegistryFailure('missing', `not found (${said})`, {
      notFound: true,
      advice,
      answer: said,
    });
  }
  if (statusCode === 401 || statusCode === 403) return deniedFailure(host, said, statusCode);
  if (statusCode === 407) {
    const advice =
      'Add the credentials to HTTP_PROXY or HTTPS_PROXY: http://USER:PASSWORD@HOST:PORT.';
    return new RegistryFailure('unreachable', 'the proxy requires credentials', { advice });
  }
  if (statusCode === 429) return tooMany(reply, { host, said, nowMs });
  const isTransient = statusCode === 408 || (statusCode >= 500 && statusCode !== 501);
  const details: FailureDetails = isTransient
    ? { retryAfterMs: retryAfterMs(headers['retry-after'], nowMs) ?? 0 }
    : {};
  const status = text === '' ? '' : ` (status ${statusCode})`;
  const advice = /HTTPS server/i.test(text)
    ? `The registry uses HTTPS; add a tls entry for it in registries.yaml (configs, "${host}").`
    : undefined;
  return new RegistryFailure('failing', `the registry returned an error: ${said}${status}`, {
    advice,
    statusCode,
    ...details,
  });
}

/** Uses containerd's message, which users search for. */
function deniedFailure(host: string, said: string, statusCode: number): RegistryFailure {
  const login = host === 'docker.io' ? 'docker login' : `docker login ${host}`;
  const rule = 'pull access denied, repository does not exist or may require authorization';
  return new RegistryFailure('missing', `${rule} (${said})`, {
    denied: true,
    answer: said,
    statusCode,
    advice: `Check the name; for a private image, log in (${login}) or specify an imagePullSecret.`,
  });
}

function tooMany(
  { headers }: HttpReply,
  { host, said, nowMs }: { host: string; said: string; nowMs: number },
): RegistryFailure {
  const limit = readPullLimit(headers);
  const wait = retryAfterMs(headers['retry-after'], nowMs);
  // An exhausted pull limit takes hours to reset, so it is not retried.
  const isUsedUp = limit?.remaining === 0;
  const left = limit === undefined ? '' : `; ${describePullLimit(limit)}`;
  const later = wait ? `; retry after ${Math.ceil(wait / 1000)} s` : '';
  return new RegistryFailure('failing', `too many requests (${said}${left}${later})`, {
    advice: limitAdvice(host),
    ...(isUsedUp && wait === undefined ? {} : { retryAfterMs: wait ?? 0 }),
  });
}

/** Seconds or a date. */
function retryAfterMs(header: string | string[] | undefined, nowMs: number): number | undefined {
  if (typeof header !== 'string') return undefined;
  if (/^\d{1,9}$/.test(header.trim())) return Number(header) * 1000;
  const at = Date.parse(header);
  return Number.isNaN(at) ? undefined : Math.max(at - nowMs, 0);
}

/** Extracts the message from the usual error formats. HTML pages give none. */
function errorText(body: string): string {
  let text = body;
  try {
    const { errors, details, message, error_description: description } = JSON.parse(body);
    const first = Array.isArray(errors) ? errors[0] : undefined;
    text = [first?.message, first?.code, details, message, description].find(
      (candidate) => typeof candidate === 'string' && candidate !== '',
    );
  } catch {
    // Plain text.
  }
  if (typeof text !== 'string' || text.trimStart().startsWith('<')) return '';
  return text
    .replace(/[\p{C}\s]+/gu, ' ')
    .trim()
    .replace(/\.$/, '');
}
