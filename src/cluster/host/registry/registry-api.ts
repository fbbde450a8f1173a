// The part of the OCI distribution API that clients need to push and pull.
import { createReadStream } from 'node:fs';
import type { IncomingMessage, OutgoingHttpHeaders, RequestListener } from 'node:http';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { errorMessage } from '../../../core/base/errors.ts';
import { isHostName } from '../../net/dns/machine-names.ts';
import type { Stranger } from '../network/connection-owner.ts';
import {
  digestOf,
  isDigest,
  referencedDigests,
  type PushedImages,
  UploadTooLarge,
} from './pushed-images.ts';

interface Call {
  readonly images: PushedImages;
  readonly request: IncomingMessage;
  readonly query: URLSearchParams;
  readonly name: string;
  /** A tag, a digest, or the id of an upload. */
  readonly reference: string;
}

interface Reply {
  readonly status: number;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: Buffer;
  readonly file?: { readonly path: string; readonly start: number; readonly end: number };
}

type Handler = (call: Call) => Promise<Reply>;

const WORD = '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*';
const NAME = new RegExp(`^(?=.{1,255}$)${WORD}(?:/${WORD})*$`);
const TAG = /^\w[\w.-]{0,127}$/;
const PATH = /^\/v2\/(.+)\/(blobs\/uploads|blobs|manifests|tags)\/([^/]*)$/;
/** The manifest size that the specification asks registries to accept. */
const MANIFEST_BYTES_MAX = 4 * 1024 * 1024;
const DIGEST = 'docker-content-digest';

const json = (status: number, value: object): Reply => ({
  status,
  headers: { 'content-type': 'application/json' },
  body: Buffer.from(JSON.stringify(value)),
});
const failure = (status: number, code: string, message: string) =>
  json(status, { errors: [{ code, message }] });
const noDigest = (text: string) =>
  failure(400, 'DIGEST_INVALID', `${JSON.stringify(text)} is not a valid digest`);

/**
 * Clients print no message for their first request, and a reply to HEAD has none. These statuses
 * make them go on to a request whose refusal they print.
 */
function refusalStatus({ method, url = '' }: IncomingMessage): number {
  if (url === '/v2/') return 401;
  return method === 'HEAD' && url.includes('/blobs/') ? 404 : 403;
}

function refusalOf(request: IncomingMessage, { uid }: Stranger): Reply {
  const client =
    uid === undefined ? 'the user of this connection was not found' : `you have UID ${uid}`;
  return failure(
    refusalStatus(request),
    'DENIED',
    `this registry serves only root and the user who started its cluster, but ${client}; run the command on this machine as one of them, or start your own cluster with \`ordinal up\` and use the registry that \`ordinal status\` reports`,
  );
}

export function createRegistryApi(
  images: PushedImages,
  findStranger: (client: Socket) => Promise<Stranger | undefined>,
): RequestListener {
  return (request, response) => {
    const send = async ({ status, headers, body, file }: Reply) => {
      const length = file ? file.end + 1 - file.start : (body?.length ?? 0);
      const version = { 'docker-distribution-api-version': 'registry/2.0' };
      response.writeHead(status, { ...version, ...headers, 'content-length': length });
      if (!file || length === 0 || request.method === 'HEAD') response.end(body);
      else await pipeline(createReadStream(file.path, file), response);
    };
    void findStranger(request.socket)
      .then((stranger) => (stranger ? refusalOf(request, stranger) : answer(images, request)))
      .catch((error: unknown) => {
        request.resume();
        const isTooLarge = error instanceof UploadTooLarge;
        return failure(
          isTooLarge ? 413 : 500,
          isTooLarge ? 'SIZE_INVALID' : 'UNKNOWN',
          errorMessage(error),
        );
      })
      .then(send)
      .catch(() => response.destroy());
  };
}

async function answer(images: PushedImages, request: IncomingMessage): Promise<Reply> {
  if (isOfWebPage(request))
    return failure(403, 'DENIED', 'this registry does not accept requests from web pages');
  // An Ingress passes on the requests of every user of the machine, over the owner's connection.
  if ('x-forwarded-for' in request.headers)
    return failure(
      403,
      'DENIED',
      'this registry cannot tell which user has sent a request through a proxy or an Ingress; connect to the address that `ordinal status` reports',
    );
  const { pathname, searchParams: query } = new URL(`http://registry${request.url}`);
  if (pathname === '/v2/' || pathname === '/v2') return json(200, {});
  if (pathname === '/v2/_catalog') return json(200, { repositories: await images.repositories() });
  const [, name, part, last = ''] = PATH.exec(pathname) ?? [];
  if (name === undefined)
    return failure(404, 'UNSUPPORTED', 'this is an image registry; see /v2/_catalog');
  if (!NAME.test(name))
    return failure(400, 'NAME_INVALID', `${name} is not a valid repository name`);
  const method = request.method === 'HEAD' ? 'GET' : request.method;
  const handler = HANDLERS.get(`${method} ${part}`);
  if (!handler) return failure(405, 'UNSUPPORTED', `${method} is not supported for ${part}`);
  return await handler({ images, request, query, name, reference: last.replace(/%3a/i, ':') });
}

/**
 * Detects browser requests. With DNS rebinding, any web page could push an image that then runs.
 */
function isOfWebPage({ headers: { origin, host = '' } }: IncomingMessage): boolean {
  const name = host.replace(/:\d+$/, '').toLowerCase();
  const isOurs = /^([\d.]+|\[::1\]|(.+\.)?localhost)$/.test(name) || isHostName(name);
  return origin !== undefined || !isOurs;
}

const getBlob: Handler = async ({ images, request, reference: digest }) => {
  if (!isDigest(digest)) return noDigest(digest);
  const size = await images.blobSize(digest);
  if (size === undefined) return failure(404, 'BLOB_UNKNOWN', `blob ${digest} was not found`);
  const headers = { [DIGEST]: digest, 'content-type': 'application/octet-stream' };
  const path = images.blobPath(digest);
  const [, from, to] = /^bytes=(\d+)-(\d*)$/.exec(request.headers.range ?? '') ?? [];
  if (from === undefined) return { status: 200, headers, file: { path, start: 0, end: size - 1 } };
  const start = Number(from);
  const end = Math.min(Number(to || Infinity), size - 1);
  if (start > end) return { status: 416, headers: { 'content-range': `bytes */${size}` } };
  const range = { 'content-range': `bytes ${start}-${end}/${size}` };
  return { status: 206, headers: { ...headers, ...range }, file: { path, start, end } };
};

const created = (name: string, part: string, digest: string): Reply => ({
  status: 201,
  headers: { location: `/v2/${name}/${part}/${digest}`, [DIGEST]: digest },
});

async function progress(status: number, { images, name, reference: id }: Call): Promise<Reply> {
  const range = `0-${Math.max(((await images.uploadSize(id)) ?? 0) - 1, 0)}`;
  const location = `/v2/${name}/blobs/uploads/${id}`;
  return { status, headers: { location, range, 'docker-upload-uuid': id } };
}

const beginUpload: Handler = async (call) => {
  const { images, query, name } = call;
  const mount = query.get('mount') ?? '';
  if (isDigest(mount) && (await images.blobSize(mount)) !== undefined)
    return created(name, 'blobs', mount);
  const begun = { ...call, reference: await images.beginUpload() };
  return await (query.has('digest') ? finishUpload(begun) : progress(202, begun));
};

/** Requires that the upload exists and that the chunk starts at its current end. */
const ofUpload =
  (handler: Handler): Handler =>
  async (call) => {
    const { images, request, reference: id } = call;
    const size = /^[0-9a-f-]{36}$/.test(id) ? await images.uploadSize(id) : undefined;
    if (size === undefined)
      return failure(404, 'BLOB_UPLOAD_UNKNOWN', `upload ${id} was not found`);
    const [start = size] = /\d+/.exec(request.headers['content-range'] ?? '') ?? [];
    return await (Number(start) === size ? handler(call) : progress(416, call));
  };

const finishUpload: Handler = async ({ images, request, query, name, reference: id }) => {
  const digest = query.get('digest') ?? '';
  if (!isDigest(digest)) return noDigest(digest);
  await images.append(id, request);
  if (await images.finishUpload(id, digest)) return created(name, 'blobs', digest);
  return failure(400, 'DIGEST_INVALID', `the uploaded data does not match the digest ${digest}`);
};

/** Requires that the manifest exists. */
const ofManifest =
  (handler: (call: Call, found: Reply) => Promise<Reply>): Handler =>
  async (call) => {
    const { images, name, reference } = call;
    const isReference = isDigest(reference) || TAG.test(reference);
    const found = isReference ? await images.manifest(name, reference) : undefined;
    if (!found) return failure(404, 'MANIFEST_UNKNOWN', `${name}:${reference} has not been pushed`);
    const headers = { 'content-type': found.mediaType, [DIGEST]: found.digest };
    return await handler(call, { status: 200, headers, body: found.content });
  };

const putManifest: Handler = async ({ images, request, name, reference }) => {
  const tag = isDigest(reference) ? undefined : reference;
  if (tag !== undefined && !TAG.test(tag))
    return failure(400, 'TAG_INVALID', `${tag} is not a valid tag`);
  const content = await readUpTo(request, MANIFEST_BYTES_MAX);
  if (!content) return failure(413, 'MANIFEST_INVALID', 'a manifest must not be larger than 4 MiB');
  const digest = digestOf(content, tag === undefined ? reference.split(':')[0] : undefined);
  if (tag === undefined && digest !== reference) {
    return failure(400, 'DIGEST_INVALID', `the manifest has the digest ${digest}`);
  }
  let parts: string[];
  try {
    parts = referencedDigests(content);
  } catch {
    return failure(
      400,
      'MANIFEST_INVALID',
      'the body is not an OCI manifest or a Docker schema 2 manifest',
    );
  }
  for (const part of parts) {
    if ((await images.blobSize(part)) !== undefined) continue;
    return failure(400, 'MANIFEST_BLOB_UNKNOWN', `${part} has not been pushed`);
  }
  const mediaType = request.headers['content-type'] || 'application/vnd.oci.image.manifest.v1+json';
  await images.putManifest(name, tag, { digest, mediaType, content });
  return created(name, 'manifests', digest);
};

/** Returns undefined if the body exceeds `bytesMax`. */
async function readUpTo(request: IncomingMessage, bytesMax: number): Promise<Buffer | undefined> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    if ((size += chunk.length) <= bytesMax) chunks.push(chunk);
  }
  return size <= bytesMax ? Buffer.concat(chunks) : undefined;
}

const listTags: Handler = async ({ images, name, query }) => {
  const all = await images.tags(name);
  if (all.length === 0 && (await images.digests(name)).length === 0) {
    return failure(404, 'NAME_UNKNOWN', `${name} has not been pushed`);
  }
  const rest = all.filter((tag) => tag > (query.get('last') ?? ''));
  const tags = rest.slice(0, Number(query.get('n') ?? Infinity));
  const reply = json(200, { name, tags });
  if (tags.length === 0 || tags.length === rest.length) return reply;
  const link = `</v2/${name}/tags/list?n=${tags.length}&last=${tags.at(-1)}>; rel="next"`;
  return { ...reply, headers: { ...reply.headers, link } };
};

const HANDLERS = new Map<string, Handler>([
  ['GET blobs', getBlob],
  ['POST blobs/uploads', beginUpload],
  ['GET blobs/uploads', ofUpload((call) => progress(204, call))],
  [
    'PATCH blobs/uploads',
    ofUpload((call) =>
      call.images.append(call.reference, call.request).then(() => progress(202, call)),
    ),
  ],
  ['PUT blobs/uploads', ofUpload(finishUpload)],
  [
    'DELETE blobs/uploads',
    ofUpload(({ images, reference }) =>
      images.cancelUpload(reference).then(() => ({ status: 204 })),
    ),
  ],
  ['GET manifests', ofManifest(async (_call, found) => found)],
  ['PUT manifests', putManifest],
  [
    'DELETE manifests',
    ofManifest(({ images, name, reference }) =>
      images.remove(name, reference).then(() => ({ status: 202 })),
    ),
  ],
  ['GET tags', listTags],
]);
