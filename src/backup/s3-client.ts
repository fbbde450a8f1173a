// The few requests of S3 that backups need, tried again where the server or the network fails.
import { createHash } from 'node:crypto';
import { setTimeout as wait } from 'node:timers/promises';
import { Agent, type Dispatcher } from 'undici';
import { systemClock } from '../base/clock.ts';
import { errorMessage, OrdinalError } from '../base/errors.ts';
import { proxyFor, type Environment } from '../client/connection/proxy.ts';
import { encodeS3, signS3, type S3Credentials } from './s3-signature.ts';

export interface S3Object {
  readonly key: string;
  readonly modifiedMs: number;
  readonly bytes: number;
}

export interface S3Client {
  put(key: string, content: Buffer): Promise<void>;
  /** Undefined: there is none. */
  get(key: string): Promise<Buffer | undefined>;
  has(key: string): Promise<boolean>;
  /** False: there is no such source. */
  copy(from: string, to: string): Promise<boolean>;
  delete(key: string): Promise<void>;
  list(prefix: string): Promise<S3Object[]>;
  /** What keys with the prefix have up to the next `/`. */
  folders(prefix: string): Promise<string[]>;
}

const TRIES_MAX = 6;
const PAUSE_MS = 200;
const CONNECT_TIMEOUT_MS = 10_000;

interface Call {
  readonly method: string;
  readonly key?: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Buffer;
}

interface Answer {
  readonly code: number;
  readonly body: Buffer;
}

/** Reads who we are and where the server is from the variables that all tools of S3 read. */
export function s3Client(bucket: string, environment: Environment): S3Client {
  const credentials = credentialsOf(environment);
  const endpoint = endpointOf(bucket, { environment, region: credentials.region });
  let dispatcher: Promise<Dispatcher> | undefined;
  const once = async ({ method, key = '', query = {}, headers = {}, body }: Call) => {
    const path = key.split('/').map(encodeS3).join('/');
    const search = Object.entries(query).map(([name, value]) => `${name}=${encodeS3(value)}`);
    const url = new URL(`${endpoint}/${path}${search.length > 0 ? `?${search.join('&')}` : ''}`);
    const request = { method, url, headers, body: body ?? Buffer.alloc(0) };
    dispatcher ??= createDispatcher(url, environment);
    const answer = await (
      await dispatcher
    ).request({
      origin: url.origin,
      path: `${url.pathname}${url.search}`,
      method: method as Dispatcher.HttpMethod,
      headers: signS3(request, credentials, systemClock.now()),
      body: body ?? null,
    });
    return { code: answer.statusCode, body: Buffer.from(await answer.body.arrayBuffer()) };
  };
  const call = async (wanted: Call): Promise<Answer> => {
    const what = `${wanted.method} s3://${bucket}/${wanted.key ?? ''}`;
    for (let tries = 1; ; tries++) {
      const answer = await once(wanted).catch((error: unknown) => failure(what, error));
      const isFinal = !(answer instanceof OrdinalError) && !mayPass(answer);
      if (isFinal && (answer.code < 300 || answer.code === 404)) return answer;
      if (isFinal || tries === TRIES_MAX) {
        throw answer instanceof OrdinalError ? answer : refusal(what, answer);
      }
      await wait(PAUSE_MS * 2 ** tries);
    }
  };
  return requestsWith(bucket, call);
}

function requestsWith(bucket: string, call: (wanted: Call) => Promise<Answer>): S3Client {
  const pages = async (query: Record<string, string>) => {
    const texts: string[] = [];
    for (let token: string | undefined = ''; token !== undefined;) {
      const next: Record<string, string> = token === '' ? {} : { 'continuation-token': token };
      const all = { 'list-type': '2', 'encoding-type': 'url', ...query, ...next };
      const answer = await call({ method: 'GET', query: all });
      if (answer.code === 404) throw refusal('s3', answer);
      const text = answer.body.toString();
      texts.push(text);
      token = valuesOf(text, 'NextContinuationToken')[0];
    }
    return texts;
  };
  return {
    async put(key, body) {
      // Buckets that protect their objects (Object Lock) take none without a checksum.
      const headers = { 'content-md5': createHash('md5').update(body).digest('base64') };
      const answer = await call({ method: 'PUT', key, headers, body });
      if (answer.code === 404) throw refusal(`PUT ${key}`, answer);
    },
    async get(key) {
      const answer = await call({ method: 'GET', key });
      return answer.code === 404 ? undefined : answer.body;
    },
    has: async (key) => (await call({ method: 'HEAD', key })).code !== 404,
    async copy(from, to) {
      const source = `/${bucket}/${from.split('/').map(encodeS3).join('/')}`;
      const headers = { 'x-amz-copy-source': source };
      const answer = await call({ method: 'PUT', key: to, headers });
      // A server may begin to answer before it has failed.
      return answer.code !== 404 && answer.body.includes('<CopyObjectResult');
    },
    async delete(key) {
      await call({ method: 'DELETE', key });
    },
    async list(prefix) {
      const objects = (await pages({ prefix })).flatMap((text) => valuesOf(text, 'Contents'));
      return objects.map((text) => ({
        key: keyOf(valuesOf(text, 'Key')[0]),
        modifiedMs: Date.parse(valuesOf(text, 'LastModified')[0] ?? ''),
        bytes: Number(valuesOf(text, 'Size')[0] ?? 0),
      }));
    },
    async folders(prefix) {
      const texts = await pages({ prefix, delimiter: '/' });
      const found = texts.flatMap((text) => valuesOf(text, 'CommonPrefixes'));
      return found.map((text) => keyOf(valuesOf(text, 'Prefix')[0]));
    },
  };
}

/** Names come as in a URL. */
const keyOf = (name = '') => decodeURIComponent(name.replaceAll('+', ' '));

/** The contents of all elements of a name: the answers are flat enough for that. */
function valuesOf(xml: string, name: string): string[] {
  const pattern = new RegExp(`<${name}>(.*?)</${name}>`, 'gs');
  return [...xml.matchAll(pattern)].map(([, value = '']) => value.replaceAll('&amp;', '&'));
}

/** A slow line makes the server say RequestTimeout, which counts as a fault of the client. */
function mayPass({ code, body }: Answer): boolean {
  return code === 429 || code >= 500 || (code === 400 && body.includes('<Code>RequestTimeout<'));
}

function refusal(what: string, { code, body }: Answer): OrdinalError {
  const text = body.toString();
  const why = [valuesOf(text, 'Code')[0], valuesOf(text, 'Message')[0]].filter(Boolean).join(': ');
  return new OrdinalError('ORD_S3', `${what}: ${why || `the server answered ${code}`}`);
}

function failure(what: string, cause: unknown): OrdinalError {
  return new OrdinalError('ORD_S3', `${what}: ${errorMessage(cause)}`, { cause });
}

async function createDispatcher(url: URL, environment: Environment): Promise<Dispatcher> {
  const connect = { timeout: CONNECT_TIMEOUT_MS };
  const proxy = proxyFor(url, environment);
  if (!proxy) return new Agent({ connect });
  const { createProxyAgent } = await import('../client/connection/proxy-agent.ts');
  return createProxyAgent(proxy, { connect, connectProxy: connect });
}

function credentialsOf(environment: Environment): S3Credentials {
  const accessKeyId = environment['AWS_ACCESS_KEY_ID'] ?? '';
  const secretAccessKey = environment['AWS_SECRET_ACCESS_KEY'] ?? '';
  if (accessKeyId === '' || secretAccessKey === '') {
    throw new OrdinalError('ORD_S3', 'there are no credentials for S3', {
      action: 'set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY',
    });
  }
  const region = environment['AWS_REGION'] || environment['AWS_DEFAULT_REGION'] || 'us-east-1';
  const sessionToken = environment['AWS_SESSION_TOKEN'] || undefined;
  return { accessKeyId, secretAccessKey, sessionToken, region };
}

/** Address of the bucket, without a final slash. */
export function endpointOf(
  bucket: string,
  { environment, region }: { environment: Environment; region: string },
): string {
  const own = environment['AWS_ENDPOINT_URL_S3'] || environment['AWS_ENDPOINT_URL'] || '';
  if (own === '') {
    const server = `s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
    // The server's certificate is good for one more label, not for two.
    return bucket.includes('.') ? `https://${server}/${bucket}` : `https://${bucket}.${server}`;
  }
  if (URL.canParse(own)) return `${own.replace(/\/$/, '')}/${bucket}`;
  throw new OrdinalError('ORD_S3', `AWS_ENDPOINT_URL is no address: ${own}`);
}
