// The few S3 requests that backups need, with retries after server and network failures.
import { unescape } from 'node:querystring';
import { Readable } from 'node:stream';
import type { SecureContextOptions } from 'node:tls';
import { Agent, buildConnector, type Dispatcher } from 'undici';
import { humanDuration } from '../../../../core/api/meta/duration.ts';
import { systemClock } from '../../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import { withPlainParser } from '../../../../core/client/connection/plain-parser.ts';
import { proxyFor, type Environment } from '../../../../core/client/connection/proxy.ts';
import {
  OUTAGE_MS_MAX,
  OutageRetrier,
  ServerUnavailableError,
  type OutageOptions,
} from '../../../../core/client/outage.ts';
import { operationContextOf } from '../../../../core/volume-copy/operation-context.ts';
import { readStreamUpTo } from '../../format/bounded-read.ts';
import { digestsOf, piecesOf, type FileContent } from '../../format/content.ts';
import { certificateAdvice } from '../certificate-advice.ts';
import type { S3Settings } from './s3-settings.ts';
import { encodeS3, signS3, type S3Credentials } from './s3-signature.ts';
import { StallLimits, type StallLimit, type StallOptions } from './stall-limits.ts';
import { StallError, StallWatch } from './stall-watch.ts';

export interface S3Object {
  readonly key: string;
  readonly modifiedMs: number;
  readonly bytes: number;
  readonly storageClass: string | undefined;
}

interface Copied {
  readonly sha256: string | undefined;
}

export interface S3Client {
  put(key: string, content: FileContent): Promise<void>;
  /** Returns undefined if the object does not exist. Throws ResponseTooLarge. */
  get(key: string, bytesMax: number): Promise<Buffer | undefined>;
  has(key: string): Promise<boolean>;
  /** Whether the object has to be retrieved before it can be read. */
  isArchived(key: string): Promise<boolean>;
  /**
   * Copies an object on the server. The result has the copy's checksum if the server computes one.
   * Undefined if no copy was made.
   */
  copy(from: string, to: string): Promise<Copied | undefined>;
  delete(key: string): Promise<void>;
  list(prefix: string): Promise<S3Object[]>;
  /** Lists the path segments that follow the prefix, up to the next `/`. */
  folders(prefix: string): Promise<string[]>;
}

/**
 * The S3 storage classes whose objects must be retrieved before they can be read. The archive tiers
 * of Intelligent-Tiering need that too.
 */
export const ARCHIVE_CLASSES = ['GLACIER', 'DEEP_ARCHIVE'];

/**
 * The short retry period. It applies to an endpoint that has never answered and may be wrong, and
 * to a server-side copy, which can fall back to an upload.
 */
const SHORT_RETRY_MS_MAX = 10_000;
/** How often a download is attempted. A response without a stated length may have been cut off. */
const DOWNLOADS_MAX = 3;
const CONNECT_TIMEOUT_MS = 10_000;
/** The size limit of a response. A page of a listing has 1,000 keys of at most 1 KiB each. */
const RESPONSE_BYTES_MAX = 8 * 2 ** 20;
/**
 * The limits of one listing. Both are high enough for the two million parts that a backup can have.
 */
const PAGES_MAX = 5000;
const LISTING_BYTES_MAX = 2 ** 30;

export class ResponseTooLarge extends OrdinalError {
  constructor(what: string, bytesMax: number) {
    super('ORD_S3', `${what}: the response is larger than the limit of ${bytesMax / 2 ** 20} MiB`);
  }
}

export class S3Refusal extends OrdinalError {
  readonly status: number;
  /** Such as `AccessDenied`. */
  readonly reason: string | undefined;

  constructor(what: string, { code, body }: Answer) {
    const text = body.toString();
    const [reason] = xmlValuesOf(text, 'Code');
    const why = [reason, xmlValuesOf(text, 'Message')[0]].filter(Boolean).join(': ');
    super('ORD_S3', `${what}: ${why.slice(0, 1000) || `HTTP status ${code}`}`);
    this.status = code;
    this.reason = reason;
  }
}

interface Call {
  readonly method: string;
  readonly key?: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: FileContent;
  /** The SHA-256 digest of the body. */
  readonly digest?: string;
  readonly bytesMax?: number;
}

interface Answer {
  readonly code: number;
  readonly body: Buffer;
  readonly headers: Dispatcher.ResponseData['headers'];
}

/**
 * The endpoints that have responded before. They are shared between clients, because a restore
 * opens its bucket a second time to store the replaced data.
 */
const reached = new Set<string>();

type S3Patience = OutageOptions & StallOptions;

/**
 * Creates a client for one bucket. With `patience`, requests keep retrying through an outage,
 * provided that the bucket has responded before.
 */
export function s3Client(bucket: string, settings: S3Settings, patience?: S3Patience): S3Client {
  const outages = new OutageRetrier(`the bucket ${bucket}`, patience ?? operationContextOf({}));
  const stalls = new StallLimits(patience ?? {});
  let { region } = settings;
  let endpoint = endpointOf(bucket, settings);
  let dispatcher: Promise<Dispatcher> | undefined;
  const attempt = async (wanted: Call, what: string, limit: StallLimit): Promise<Answer> => {
    const credentials = { ...(await settings.credentials()), region };
    const url = urlOf(endpoint, wanted);
    dispatcher ??= createS3Dispatcher(url, settings.environment);
    const request = { ...wanted, url, credentials, what, stallMs: limit.nextMs() };
    const sending = dispatcher.then((ready) => send(ready, request));
    const answer = await sending.catch((cause: unknown) => {
      if (cause instanceof ResponseTooLarge) throw cause;
      const message = `${what}: ${errorMessage(cause)}`;
      if (cause instanceof StallError) {
        if (!limit.mayRepeat(cause)) throw timedOut(what, patience?.timeoutMs ?? cause.silentMs);
        patience?.warn(message);
      }
      const action = certificateAdvice(message, 'NODE_EXTRA_CA_CERTS');
      throw new ServerUnavailableError(
        new OrdinalError('ORD_S3', message, { cause, ...(action && { action }) }),
      );
    });
    stalls.noteAnswer();
    const home = regionIn(answer);
    if (home && home !== credentials.region) {
      // Only the region is taken from the answer, so a request never goes to another service.
      region = home;
      endpoint = endpointOf(bucket, { ...settings, region });
    } else if (!isTransient(answer)) return answer;
    throw new ServerUnavailableError(new S3Refusal(what, answer));
  };
  return requestsWith(bucket, async (wanted) => {
    const what = `${wanted.method} s3://${bucket}/${wanted.key ?? ''}`;
    const isCopy = wanted.headers?.['x-amz-copy-source'] !== undefined;
    const waits = patience && reached.has(endpoint) && !isCopy;
    const outageMs = waits ? OUTAGE_MS_MAX : SHORT_RETRY_MS_MAX;
    const limitMs = Math.min(outageMs, patience?.timeoutMs ?? Infinity);
    const limit = isCopy ? stalls.forCopy() : stalls.forTransfer();
    const answer = await outages.outlast(() => attempt(wanted, what, limit), limitMs);
    if (answer.code < 300) reached.add(endpoint);
    else if (answer.code !== 404) throw new S3Refusal(what, answer);
    return answer;
  });
}

const timedOut = (what: string, timeoutMs: number) =>
  new OrdinalError('ORD_S3', `${what}: timed out after ${humanDuration(timeoutMs)}`, {
    action: 'check the connection to the bucket, or raise --timeout',
  });

function urlOf(endpoint: string, { key = '', query = {} }: Call): URL {
  const path = key.split('/').map(encodeS3).join('/');
  const search = Object.entries(query).map(([name, value]) => `${name}=${encodeS3(value)}`);
  return new URL(`${endpoint}/${path}${search.length > 0 ? `?${search.join('&')}` : ''}`);
}

interface Request extends Call {
  readonly url: URL;
  readonly credentials: S3Credentials;
  readonly what: string;
  readonly stallMs: number;
}

/** Throws StallError and ResponseTooLarge, besides the errors of the network. */
async function send(dispatcher: Dispatcher, wanted: Request): Promise<Answer> {
  const { method, url, headers = {}, body, digest } = wanted;
  const request = { method, url, headers, body: Buffer.alloc(0), digest };
  const signed = await signS3(request, wanted.credentials, systemClock.now());
  const watch = new StallWatch(wanted.stallMs, signed['authorization']!);
  try {
    const answer = await dispatcher.request({
      origin: url.origin,
      path: `${url.pathname}${url.search}`,
      method: method as Dispatcher.HttpMethod,
      headers: signed,
      body: body ? Readable.from(watch.watching(piecesOf(body)), { objectMode: false }) : null,
      signal: watch.signal,
      headersTimeout: 0,
      bodyTimeout: 0,
    });
    const bytesMax = (answer.statusCode === 200 && wanted.bytesMax) || RESPONSE_BYTES_MAX;
    const content = await readStreamUpTo(watch.watching(answer.body), bytesMax);
    if (!content) throw new ResponseTooLarge(wanted.what, bytesMax);
    return { code: answer.statusCode, body: content, headers: answer.headers };
  } finally {
    watch.stop();
  }
}

type Caller = (wanted: Call) => Promise<Answer>;

/** The contents of the elements named `element` on all pages of a listing. */
async function* listing(call: Caller, query: Record<string, string>, element: string) {
  let token = '';
  let bytes = 0;
  for (let page = 0; page < PAGES_MAX && bytes < LISTING_BYTES_MAX; page++) {
    const next: Record<string, string> = token === '' ? {} : { 'continuation-token': token };
    const all = { 'list-type': '2', 'encoding-type': 'url', ...query, ...next };
    const answer = await call({ method: 'GET', query: all });
    if (answer.code === 404) throw new S3Refusal('listing the bucket', answer);
    const text = answer.body.toString();
    bytes += text.length;
    yield* xmlValuesOf(text, element);
    const [nextToken] = xmlValuesOf(text, 'NextContinuationToken');
    if (!nextToken && xmlValuesOf(text, 'IsTruncated')[0] === 'true') {
      const message = 'the service returns only part of a listing, because it lacks ListObjectsV2';
      throw new OrdinalError('ORD_S3', message, { action: 'upgrade it, or use another location' });
    }
    if (!nextToken) return;
    if (nextToken === token) break;
    token = nextToken;
  }
  throw new OrdinalError(
    'ORD_S3',
    `the listing of "${query['prefix']}" in the bucket does not end`,
  );
}

function requestsWith(bucket: string, call: Caller): S3Client {
  return {
    async put(key, body) {
      // Buckets with Object Lock reject uploads that have no checksum.
      const { md5, sha256: digest } = await digestsOf(body);
      const headers = { 'content-md5': md5, 'content-length': `${body.length}` };
      const answer = await call({ method: 'PUT', key, headers, body, digest });
      if (answer.code === 404) throw new S3Refusal(`PUT ${key}`, answer);
    },
    get: (key, bytesMax) => download(call, key, bytesMax),
    has: async (key) => (await call({ method: 'HEAD', key })).code !== 404,
    async isArchived(key) {
      const { headers } = await call({ method: 'HEAD', key });
      if (headers['x-amz-restore']?.includes('ongoing-request="false"')) return false;
      const storageClass = headers['x-amz-storage-class']?.toString() ?? '';
      return 'x-amz-archive-status' in headers || ARCHIVE_CLASSES.includes(storageClass);
    },
    copy: copier(bucket, call),
    async delete(key) {
      await call({ method: 'DELETE', key });
    },
    async list(prefix) {
      const objects: S3Object[] = [];
      for await (const text of listing(call, { prefix }, 'Contents')) {
        objects.push({
          key: keyOf(xmlValuesOf(text, 'Key')[0] ?? '', prefix),
          modifiedMs: Date.parse(xmlValuesOf(text, 'LastModified')[0] ?? ''),
          bytes: Number(xmlValuesOf(text, 'Size')[0] ?? 0),
          storageClass: xmlValuesOf(text, 'StorageClass')[0],
        });
      }
      return objects.filter(({ key }) => key.startsWith(prefix));
    },
    async folders(prefix) {
      const folders: string[] = [];
      for await (const text of listing(call, { prefix, delimiter: '/' }, 'CommonPrefixes')) {
        folders.push(keyOf(xmlValuesOf(text, 'Prefix')[0] ?? '', prefix));
      }
      return folders;
    },
  };
}

/**
 * Downloads an object, and retries if the response was cut off. Callers treat a missing or short
 * object as damage, so a connection problem must not look like one.
 */
async function download(call: Caller, key: string, bytesMax: number) {
  for (let count = 0; count < DOWNLOADS_MAX; count++) {
    const answer = await call({ method: 'GET', key, bytesMax });
    const { code, body, headers } = answer;
    if (code === 404 && body.includes('NoSuchBucket')) throw new S3Refusal(`GET ${key}`, answer);
    if (code === 404) return undefined;
    if ('content-length' in headers || 'transfer-encoding' in headers) return body;
    const length = (await call({ method: 'HEAD', key })).headers['content-length'];
    if (Number(length ?? body.length) === body.length) return body;
  }
  throw new OrdinalError('ORD_S3', `GET ${key}: the download was cut off ${DOWNLOADS_MAX} times`);
}

/** From the best method to the last resort. Not every service implements the first two. */
const COPY_METHODS = ['with-checksum', 'plain', 'none'] as const;

function copier(bucket: string, call: Caller): S3Client['copy'] {
  let method = 0;
  let first: Promise<unknown> | undefined;
  const copy = async (from: string, to: string): Promise<Copied | undefined> => {
    const used = method;
    if (COPY_METHODS[used] === 'none') return undefined;
    const headers = {
      'x-amz-copy-source': `/${encodeS3(bucket)}/${from.split('/').map(encodeS3).join('/')}`,
      ...(COPY_METHODS[used] === 'with-checksum' && { 'x-amz-checksum-algorithm': 'SHA256' }),
    };
    try {
      const text = (await call({ method: 'PUT', key: to, headers })).body.toString();
      // A server may report a failure after it has sent the status 200.
      if (!text.includes('<CopyObjectResult')) return undefined;
      const checksum = Buffer.from(xmlValuesOf(text, 'ChecksumSHA256')[0] ?? '', 'base64');
      return { sha256: checksum.length === 32 ? checksum.toString('hex') : undefined };
    } catch (error) {
      // Any other failure of the copy, such as an archived source, makes the caller upload the part
      // instead.
      if (!(error instanceof S3Refusal) || ![400, 501].includes(error.status)) return undefined;
      method = Math.max(method, used + 1);
      return await copy(from, to);
    }
  };
  // The other copies wait until the first one has found a method that the server supports.
  return async (from, to) => {
    if (first) return await first.then(() => copy(from, to));
    const trial = copy(from, to);
    first = trial;
    return await trial;
  };
}

/**
 * Decodes a name from a listing. URL encoding is requested, but some services do not apply it to
 * keys or to folders.
 */
function keyOf(listed: string, prefix: string): string {
  const decoded = unescape(listed.replaceAll('+', ' '));
  return decoded.startsWith(prefix) ? decoded : listed;
}

/**
 * Returns the text of all XML elements with this name. S3 responses are flat enough that no real
 * parser is needed.
 */
export function xmlValuesOf(xml: string, name: string): string[] {
  const pieces = xml.split(`<${name}>`).slice(1);
  return pieces.map((piece) => (piece.split(`</${name}>`, 1)[0] ?? '').replaceAll('&amp;', '&'));
}

/**
 * True if the error may be transient. This includes some 4xx responses, because S3 reports a slow
 * connection and a concurrent write as client errors.
 */
function isTransient({ code, body }: Answer): boolean {
  // A missing feature and a full disk are not transient.
  if (code >= 500) return code !== 501 && code !== 507;
  const [reason = ''] = code >= 400 ? xmlValuesOf(body.toString(), 'Code') : [];
  // A 404 without an S3 error code is the error page of an ingress whose backend is down.
  if (code === 404) return body.length > 0 && reason === '';
  return code === 408 || code === 429 || ['RequestTimeout', 'OperationAborted'].includes(reason);
}

/** The region that a server names when a request was sent to, or signed for, another one. */
function regionIn({ code, body, headers }: Answer): string | undefined {
  if (![301, 307, 400].includes(code)) return undefined;
  const named =
    headers['x-amz-bucket-region']?.toString() ?? xmlValuesOf(body.toString(), 'Region')[0];
  // The region becomes part of a host name.
  return /^[a-z0-9][a-z0-9-]{0,40}$/.exec(named ?? '')?.[0];
}

export async function createS3Dispatcher(
  url: URL,
  environment: Environment,
  tls: SecureContextOptions = {},
): Promise<Dispatcher> {
  const connect = { ...tls, timeout: CONNECT_TIMEOUT_MS };
  const proxy = proxyFor(url, environment);
  if (!proxy) return new Agent({ connect: withPlainParser(buildConnector(connect)) });
  const { createProxyAgent } = await import('../../../../core/client/connection/proxy-agent.ts');
  return createProxyAgent(proxy, { connect, connectProxy: connect });
}

/** Address of the bucket, without a final slash. */
export function endpointOf(
  bucket: string,
  { endpoint: own = '', region }: Pick<S3Settings, 'endpoint' | 'region'>,
): string {
  const path = encodeS3(bucket);
  if (own === '') {
    const server = `s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
    // A bucket name with dots needs a path-style URL, because the server's wildcard certificate
    // covers only one DNS label.
    const isLabel = /^[a-z0-9-]+$/.test(bucket);
    return isLabel ? `https://${bucket}.${server}` : `https://${server}/${path}`;
  }
  if (URL.canParse(own)) return `${own.replace(/\/$/, '')}/${path}`;
  throw new OrdinalError('ORD_S3', `the S3 endpoint is not a valid URL: ${own}`);
}
