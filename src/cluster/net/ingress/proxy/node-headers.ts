// Makes Node's HTTP/1.1 modules pass headers on byte for byte.
import type { IncomingHttpHeaders, OutgoingHttpHeaders, OutgoingMessage } from 'node:http';
import type { Headers } from '../plan/change-request.ts';

/**
 * Moves Content-Length to the end, because Node decodes a Content-Disposition header that follows
 * it (nodejs/node#58240).
 */
export function withContentLengthLast(headers: Headers): OutgoingHttpHeaders {
  const { 'content-length': length, ...others } = Object.fromEntries(headers);
  return length === undefined ? others : { ...others, 'content-length': String(length) };
}

/**
 * Flushes the headers with an empty write, because `flushHeaders()` would encode bytes above 127 as
 * UTF-8 a second time.
 */
export function sendHeadersNow(message: OutgoingMessage): void {
  message.write(Buffer.alloc(0));
}

/**
 * Restores separate WWW-Authenticate headers. Node joins repeated headers with commas, and browsers
 * cannot split joined challenges.
 */
export function withSeparateChallenges<T extends IncomingHttpHeaders>(
  headers: T,
  raw: readonly string[],
): T {
  if (headers['www-authenticate'] === undefined) return headers;
  const isChallenge = (index: number) =>
    index % 2 === 1 && raw[index - 1]?.toLowerCase() === 'www-authenticate';
  return { ...headers, 'www-authenticate': raw.filter((_, index) => isChallenge(index)) };
}
