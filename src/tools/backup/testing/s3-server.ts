// A test server that implements the part of S3 that backups need. It verifies every signature and
// checksum against the request as received.
import { createHash, createHmac } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

interface StoredObject {
  content: Buffer;
  modified: string;
  /** Such as `x-amz-storage-class`. */
  headers?: Record<string, string>;
}

export interface S3Server {
  readonly objects: Map<string, StoredObject>;
  /** Changes a page of a listing. */
  rewriteListing?: (xml: string) => string;
  /** The keys of the objects that were uploaded, as opposed to copied on the server. */
  readonly uploads: string[];
  /** The number of upcoming requests that fail with a server error. */
  failures: number;
  /** The number of upcoming requests that fail with a request timeout. */
  timeouts: number;
  /** Whether it reports the checksum of a copy. Not every server does. */
  hasChecksums: boolean;
  /** The keys of the objects that were downloaded. */
  readonly downloads: string[];
  /** A download waits for this. */
  beforeDownload?: (key: string) => Promise<void>;
  /** Returns the status and the contents of an error for a request that is to be refused. */
  refuse?: (request: IncomingMessage, key: string) => [number, string] | undefined;
  readonly environment: Record<string, string>;
  stop(): Promise<void>;
}

type State = Omit<S3Server, 'environment' | 'stop'>;

const SECRET = 'secret/key+1';
const PAGE_SIZE = 3;

export async function startS3Server(bucket: string): Promise<S3Server> {
  const state: State = {
    objects: new Map(),
    uploads: [],
    failures: 0,
    timeouts: 0,
    hasChecksums: true,
    downloads: [],
  };
  const server = createServer((request, response) => {
    answer(request, response, { state, bucket }).catch((error: unknown) => {
      response.writeHead(500).end(String(error));
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return Object.assign(state, {
    environment: {
      AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`,
      AWS_ACCESS_KEY_ID: 'me',
      AWS_SECRET_ACCESS_KEY: SECRET,
      AWS_REGION: 'eu-central-1',
      AWS_EC2_METADATA_DISABLED: 'true',
    },
    async stop() {
      server.closeAllConnections();
      server.close();
      await once(server, 'close');
    },
  });
}

interface Context {
  readonly state: State;
  readonly bucket: string;
}

async function answer(
  request: IncomingMessage,
  response: ServerResponse,
  { state, bucket }: Context,
): Promise<void> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  const body = Buffer.concat(chunks);
  const url = new URL(request.url ?? '/', 'http://s3');
  const [, first, ...rest] = url.pathname.split('/');
  const key = decodeURIComponent(rest.join('/'));
  const end = (code: number, text: string | Buffer = '') => void response.writeHead(code).end(text);
  if (!isSigned(request, body)) {
    return end(403, '<Error><Code>SignatureDoesNotMatch</Code><Message>no</Message></Error>');
  }
  if (state.failures > 0) {
    state.failures--;
    return end(503, '<Error><Code>SlowDown</Code></Error>');
  }
  if (state.timeouts > 0) {
    state.timeouts--;
    return end(400, '<Error><Code>RequestTimeout</Code></Error>');
  }
  const refusal = state.refuse?.(request, key);
  if (refusal) return end(refusal[0], `<Error>${refusal[1]}</Error>`);
  if (decodeURIComponent(first ?? '') !== bucket)
    return end(404, '<Error><Code>NoSuchBucket</Code></Error>');
  const { objects } = state;
  const source = request.headers['x-amz-copy-source'];
  const wanted =
    typeof source === 'string' ? decodeURIComponent(source).slice(bucket.length + 2) : key;
  const found = objects.get(wanted);
  const modified = new Date(0).toISOString();
  if (request.method === 'DELETE') return end(objects.delete(key) ? 204 : 204);
  if (request.method === 'GET' && key === '') {
    const page = listing(objects, url.searchParams);
    return end(200, state.rewriteListing?.(page) ?? page);
  }
  if (request.method === 'HEAD' && found) return void response.writeHead(200, found.headers).end();
  if (request.method === 'GET') {
    state.downloads.push(key);
    await state.beforeDownload?.(key);
  }
  if (request.method !== 'PUT') return found ? end(200, found.content) : end(404);
  if (source === undefined) {
    const sum = createHash('md5').update(body).digest('base64');
    if (request.headers['content-md5'] !== sum) {
      return end(400, '<Error><Code>InvalidRequest</Code></Error>');
    }
    state.uploads.push(key);
    objects.set(key, { content: body, modified });
    return end(200);
  }
  if (!found) return end(404, '<Error><Code>NoSuchKey</Code></Error>');
  objects.set(key, found);
  const isAsked = state.hasChecksums && request.headers['x-amz-checksum-algorithm'] === 'SHA256';
  const digest = createHash('sha256').update(found.content).digest('base64');
  const checksum = isAsked ? `<ChecksumSHA256>${digest}</ChecksumSHA256>` : '';
  end(200, `<CopyObjectResult>${checksum}</CopyObjectResult>`);
}

function listing(objects: S3Server['objects'], query: URLSearchParams): string {
  const prefix = query.get('prefix') ?? '';
  const keys = [...objects.keys()].filter((key) => key.startsWith(prefix)).toSorted();
  const isFolded = query.has('delimiter');
  const fold = (key: string) => prefix + key.slice(prefix.length).replace(/\/.*/s, '/');
  const entries = [...new Set(isFolded ? keys.map(fold) : keys)];
  const start = Number(query.get('continuation-token') ?? 0);
  const next = start + PAGE_SIZE;
  const parts = entries.slice(start, next).map((key) => {
    const name = encodeURIComponent(key);
    if (isFolded) return `<CommonPrefixes><Prefix>${name}</Prefix></CommonPrefixes>`;
    const { modified, content, headers } = objects.get(key) ?? {};
    const storageClass = headers?.['x-amz-storage-class'] ?? 'STANDARD';
    const facts = `<LastModified>${modified}</LastModified><Size>${content?.length}</Size>`;
    return `<Contents><Key>${name}</Key>${facts}<StorageClass>${storageClass}</StorageClass></Contents>`;
  });
  if (next < entries.length) {
    parts.push('<IsTruncated>true</IsTruncated>');
    parts.push(`<NextContinuationToken>${next}</NextContinuationToken>`);
  }
  return `<ListBucketResult>${parts.join('')}</ListBucketResult>`;
}

/** Verifies the request's signature, following the steps in the AWS documentation. */
function isSigned(request: IncomingMessage, body: Buffer): boolean {
  const { headers, method, url = '' } = request;
  const pattern = /^AWS4-HMAC-SHA256 Credential=me\/(.+), SignedHeaders=(.+), Signature=(.+)$/;
  const [, scope = '', names = '', signature] = pattern.exec(headers.authorization ?? '') ?? [];
  const hash = createHash('sha256').update(body).digest('hex');
  if (headers['x-amz-content-sha256'] !== hash || !names.includes('host')) return false;
  const [path = '', query = ''] = url.split('?');
  let canonical = `${method}\n${path}\n${query.split('&').sort().join('&')}\n`;
  for (const name of names.split(';')) canonical += `${name}:${String(headers[name])}\n`;
  canonical += `\n${names}\n${hash}`;
  const digest = createHash('sha256').update(canonical).digest('hex');
  let key: Buffer | string = `AWS4${SECRET}`;
  for (const part of scope.split('/')) key = createHmac('sha256', key).update(part).digest();
  const text = `AWS4-HMAC-SHA256\n${String(headers['x-amz-date'])}\n${scope}\n${digest}`;
  return createHmac('sha256', key).update(text).digest('hex') === signature;
}
