// A common response interface for HTTP/1.1 and HTTP/2, and helpers to send responses.
import type { OutgoingHttpHeaders } from 'node:http';
import { pipeline, Readable, type Writable } from 'node:stream';
import { promisify } from 'node:util';
import { constants, createGzip, gzip } from 'node:zlib';
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import type { StatusError } from '../../../core/api/meta/status-error.ts';

/** The common part of http.ServerResponse and http2.Http2ServerResponse. */
export interface Reply {
  readonly headersSent: boolean;
  readonly writableEnded: boolean;
  /** Set for HTTP/1.1. */
  readonly destroyed?: boolean;
  /** Set for HTTP/2, where each write is a separate frame unless the stream is corked. */
  readonly stream?: { readonly destroyed: boolean; cork(): void };
  statusCode: number;
  writeHead(code: number, headers: OutgoingHttpHeaders): unknown;
  flushHeaders(): void;
  write(chunk: Buffer | string, callback?: (error?: Error | null) => void): boolean;
  end(chunk?: Buffer | string): unknown;
  destroy(error?: Error): unknown;
  on(event: 'close' | 'drain', listener: () => void): unknown;
  off(event: 'close' | 'drain', listener: () => void): unknown;
}

export interface ReplyContext {
  readonly reply: Reply;
  /** The request's Accept-Encoding, if any. */
  readonly acceptEncoding: string | undefined;
}

/** Bodies above this size are compressed for callers that accept it (API-108). */
const GZIP_BYTES_MIN = 128 * 1024;

/**
 * The gzip options. Chunks are large, because compression waits for an event loop turn after each
 * chunk.
 */
const GZIP_OPTIONS = { level: constants.Z_BEST_SPEED, chunkSize: 512 * 1024 };

const GZIP_HEADERS = { 'content-encoding': 'gzip', vary: 'Accept-Encoding' };

const compress = promisify(gzip);

const acceptsGzip = ({ acceptEncoding }: ReplyContext) => /\bgzip\b/.test(acceptEncoding ?? '');

const CACHE_CONTROL = 'no-cache, private';

/** Content type of our own plain texts. */
const TEXT = 'text/plain; charset=utf-8';

/** Sends a whole body, compressed when it is large and the caller accepts gzip. */
export async function send(
  context: ReplyContext,
  code: number,
  { body, headers }: { body: Buffer | string; headers: OutgoingHttpHeaders },
): Promise<void> {
  const { reply } = context;
  if (hasClientDisconnected(reply)) return;
  let bytes = typeof body === 'string' ? Buffer.from(body) : body;
  const head: OutgoingHttpHeaders = { 'cache-control': CACHE_CONTROL, ...headers };
  if (bytes.length > GZIP_BYTES_MIN && acceptsGzip(context)) {
    bytes = await compress(bytes, GZIP_OPTIONS);
    Object.assign(head, GZIP_HEADERS);
  }
  head['content-length'] = bytes.length;
  reply.writeHead(code, head);
  reply.end(bytes);
}

/** True if the client has disconnected. */
export function hasClientDisconnected({ destroyed, stream }: Reply): boolean {
  return destroyed === true || stream?.destroyed === true;
}

/** Resolves when the reply drains or closes. */
function drained(reply: Reply): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      reply.off('drain', done);
      reply.off('close', done);
      resolve();
    };
    reply.on('drain', done);
    reply.on('close', done);
  });
}

/** Sends a body piece by piece, as fast as the caller reads; compressed as `send` does. */
export async function sendChunkedBody(
  context: ReplyContext,
  { length, pieces }: { readonly length: number; readonly pieces: Iterable<Buffer> },
  headers: OutgoingHttpHeaders,
): Promise<void> {
  const { reply } = context;
  if (length <= GZIP_BYTES_MIN) {
    return send(context, 200, { body: Buffer.concat([...pieces], length), headers });
  }
  if (hasClientDisconnected(reply)) return;
  const head = { 'cache-control': CACHE_CONTROL, ...headers };
  if (acceptsGzip(context)) {
    reply.writeHead(200, { ...head, ...GZIP_HEADERS });
    const compressed = createGzip(GZIP_OPTIONS);
    // A disconnect just ends the pipeline, so there is no error to report.
    pipeline(Readable.from(pieces), compressed, reply as unknown as Writable, () => {});
    return;
  }
  reply.writeHead(200, { ...head, 'content-length': length });
  for (const piece of pieces) {
    if (hasClientDisconnected(reply)) return;
    if (!reply.write(piece)) await drained(reply);
  }
  reply.end();
}

const NEWLINE = Buffer.from('\n');

/** Like `send`, for JSON that is already encoded. Appends a newline. */
export function sendEncoded(
  context: ReplyContext,
  code: number,
  { encoded, headers }: { encoded: Buffer; headers: OutgoingHttpHeaders },
): Promise<void> | void {
  const { reply } = context;
  const type = { 'content-type': 'application/json' };
  if (encoded.length >= GZIP_BYTES_MIN) {
    const body = Buffer.concat([encoded, NEWLINE]);
    return send(context, code, { body, headers: { ...headers, ...type } });
  }
  if (hasClientDisconnected(reply)) return undefined;
  const length = { 'content-length': encoded.length + NEWLINE.length };
  const head = Object.assign({ 'cache-control': CACHE_CONTROL }, headers, type, length);
  reply.writeHead(code, head);
  reply.stream?.cork();
  reply.write(encoded);
  reply.end(NEWLINE);
  return undefined;
}

/** Sends a plain text; `nosniff` keeps browsers from guessing (API-109). */
export function sendText(context: ReplyContext, code: number, body: string): Promise<void> {
  const headers = { 'content-type': TEXT, 'x-content-type-options': 'nosniff' };
  return send(context, code, { body, headers });
}

/** Sends any JSON value. */
export function sendJson(context: ReplyContext, code: number, value: unknown): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  return send(context, code, { body: `${jsonText(value)}\n`, headers });
}

/**
 * If all warnings together are longer than WARNINGS_CHARS_MAX, each is truncated to
 * WARNING_CHARS_MAX (API-114).
 */
const WARNINGS_CHARS_MAX = 4096;
const WARNING_CHARS_MAX = 256;

/**
 * Formats Warning headers as quoted ASCII. Excess ones are dropped, as clients limit header size.
 */
export function warningHeaders(texts: readonly string[]): string[] {
  const total = texts.reduce((sum, text) => sum + text.length, 0);
  let written = 0;
  const told = texts.filter((text) => {
    const fits = written < WARNINGS_CHARS_MAX;
    written += Math.min(text.length, WARNING_CHARS_MAX);
    return fits || total <= WARNINGS_CHARS_MAX;
  });
  return told.map((text) => {
    const cut = total > WARNINGS_CHARS_MAX ? text.slice(0, WARNING_CHARS_MAX) : text;
    const plain = cut.replace(/[\r\n\t]+/g, ' ').replace(/[^\x20-\x7e]/g, '');
    return `299 - "${plain.replace(/["\\]/g, '\\$&')}"`;
  });
}

/**
 * Sends an error's Status as JSON, or sends `yaml` if the caller has already encoded the Status
 * that way. Sets Retry-After if the Status specifies a delay (API-110).
 */
export function sendStatus(
  context: ReplyContext,
  error: StatusError,
  yaml?: string,
): Promise<void> {
  const seconds = error.status.details?.retryAfterSeconds;
  const headers = {
    'content-type': yaml === undefined ? 'application/json' : 'application/yaml',
    ...(seconds ? { 'retry-after': String(seconds) } : {}),
    ...(error.warnings.length > 0 ? { Warning: warningHeaders(error.warnings) } : {}),
  };
  const body = yaml ?? `${jsonText(error.status)}\n`;
  return send(context, error.code, { body, headers });
}
