// An in-process registry on loopback. It keeps images in memory, records requests and injects
// faults.
import { createHash } from 'node:crypto';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';

export interface SeenRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
}

/**
 * A request hook. Returns true if it handles the request, which suppresses the default response.
 */
export type RequestHook = (
  request: SeenRequest,
  response: ServerResponse,
) => boolean | Promise<boolean>;

export interface MockRegistry {
  /** `http://127.0.0.1:PORT` */
  readonly url: string;
  /** `127.0.0.1:PORT` */
  readonly host: string;
  readonly requests: SeenRequest[];
  /** `GET /v2/…` of all requests so far. */
  lines(): string[];
  /** Sets a hook that runs before the default response. */
  behave(behaviour: RequestHook | undefined): void;
  /** Makes it a blob and returns its descriptor. */
  addBlob(content: Buffer | string, mediaType: string): TestDescriptor;
  /** Stores a manifest under its digest and the tags. */
  addManifest(repository: string, manifest: object, tags?: readonly string[]): TestDescriptor;
  close(): Promise<void>;
}

export interface TestDescriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
}

export const OCI_MANIFEST = 'application/vnd.oci.image.manifest.v1+json';
export const OCI_INDEX = 'application/vnd.oci.image.index.v1+json';
export const OCI_CONFIG = 'application/vnd.oci.image.config.v1+json';
export const OCI_LAYER = 'application/vnd.oci.image.layer.v1.tar+gzip';

interface Stored {
  readonly mediaType: string;
  readonly content: Buffer;
}

export async function startMockRegistry(tls?: {
  readonly cert: string;
  readonly key: string;
}): Promise<MockRegistry> {
  const stored = new Map<string, Stored>();
  const requests: SeenRequest[] = [];
  let behaviour: RequestHook | undefined;

  const answer = async (incoming: IncomingMessage, response: ServerResponse) => {
    const { method = '', url = '', headers } = incoming;
    const chunks: Buffer[] = [];
    for await (const chunk of incoming) chunks.push(chunk as Buffer);
    const request = { method, url, headers, body: Buffer.concat(chunks).toString() };
    requests.push(request);
    if (await behaviour?.(request, response)) return;
    serve(stored, request, response);
  };
  const listener = (incoming: IncomingMessage, response: ServerResponse) => {
    answer(incoming, response).catch((error: unknown) => response.destroy(error as Error));
  };
  const server: Server = tls ? createTlsServer(tls, listener) : createServer(listener);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;

  const store = (key: string, content: Buffer, mediaType: string): TestDescriptor => {
    const digest = digestOf(content);
    stored.set(`${key}/${digest}`, { mediaType, content });
    return { mediaType, digest, size: content.length };
  };

  return {
    url: `${tls ? 'https' : 'http'}://${host}`,
    host,
    requests,
    lines: () => requests.map(({ method, url }) => `${method} ${url}`),
    behave(next) {
      behaviour = next;
    },
    addBlob: (content, mediaType) => store('blobs', Buffer.from(content), mediaType),
    addManifest(repository, manifest, tags = []) {
      const { mediaType = OCI_MANIFEST } = manifest as { mediaType?: string };
      const content = Buffer.from(JSON.stringify(manifest));
      for (const tag of tags) stored.set(`${repository}/manifests/${tag}`, { mediaType, content });
      return store(`${repository}/manifests`, content, mediaType);
    },
    async close() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

/** The plain registry: manifests and blobs, with ranges. */
function serve(
  stored: ReadonlyMap<string, Stored>,
  { method, url, headers }: SeenRequest,
  response: ServerResponse,
): void {
  const path = new URL(url, 'http://x').pathname.replace(/^\/v2\//, '');
  const found = stored.get(path) ?? stored.get(path.replace(/^.*\/(?=blobs\/)/, ''));
  if (!found)
    return sendRegistryError(response, 404, {
      code: 'MANIFEST_UNKNOWN',
      message: 'manifest unknown',
    });
  const { mediaType, content } = found;
  const start = Number(/^bytes=(\d+)-$/.exec(headers.range ?? '')?.[1] ?? -1);
  if (start >= content.length)
    return sendRegistryError(response, 416, { message: 'no such range' });
  const part = start >= 0 ? content.subarray(start) : content;
  response.writeHead(start >= 0 ? 206 : 200, {
    'content-type': mediaType,
    'content-length': part.length,
    'docker-content-digest': digestOf(content),
    ...(start >= 0
      ? { 'content-range': `bytes ${start}-${content.length - 1}/${content.length}` }
      : {}),
  });
  response.end(method === 'HEAD' ? undefined : part);
}

/** An error in the registries' own form. */
export function sendRegistryError(
  response: ServerResponse,
  status: number,
  error: { code?: string; message: string },
  headers: Record<string, string> = {},
): void {
  response.writeHead(status, { 'content-type': 'application/json', ...headers });
  response.end(JSON.stringify({ errors: [error] }));
}

export function digestOf(content: Buffer | string): string {
  return `sha256:${createHash('sha256').update(content).digest('hex')}`;
}

export interface TestImage {
  readonly manifest: TestDescriptor;
  readonly config: TestDescriptor;
  readonly layers: readonly TestDescriptor[];
}

/** Puts an image with these layers into the registry. */
export function addImage(
  registry: MockRegistry,
  repository: string,
  options: {
    readonly layers?: readonly (Buffer | string)[];
    readonly architecture?: string;
    readonly tags?: readonly string[];
  } = {},
): TestImage {
  const { layers: contents = ['layer'], architecture = 'amd64', tags = [] } = options;
  const config = registry.addBlob(JSON.stringify({ os: 'linux', architecture }), OCI_CONFIG);
  const layers = contents.map((content) => registry.addBlob(content, OCI_LAYER));
  const document = { schemaVersion: 2, mediaType: OCI_MANIFEST, config, layers };
  return { manifest: registry.addManifest(repository, document, tags), config, layers };
}
