// The proxy subresource of pods and Services, which forwards an HTTP request to a pod through its
// node (API-207). The name may include a scheme and a port, as in `http:web-0:8080`.
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { pipeline, type Duplex } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { servingBackends, backendsOf } from '../../../../core/api/discovery/slices-of-service.ts';
import type { Pod, Service } from '../../../../core/api/generated/types.ts';
import { badRequest, notFound, statusError } from '../../../../core/api/meta/status-error.ts';
import { pods, services } from '../../../../core/api/resources.ts';
import { errorMessage } from '../../../../core/base/errors.ts';
import { tls } from '../../../../core/base/late-builtins.ts';
import type { ApiRequest, ApiResponse, StreamResponse } from '../../api-request.ts';
import { requireObject } from '../../registry/object-store.ts';
import { slicesOf } from '../../service-endpoint.ts';
import { proxyRequestHeaders, proxiedHeaders } from '../../wire/forwarded-headers.ts';
import type { HandlerContext, ResourceRequest } from '../handler-context.ts';
import { prefixLinks } from './page-links.ts';
import { connectToPodNode } from './pod-container.ts';

interface PortName {
  /** The empty string when the path has none. */
  readonly scheme: string;
  readonly name: string;
  /** Number or name of the port; the empty string when the path has none. */
  readonly port: string;
}

/** Reads `[scheme:]name[:port]`. Throws 400. */
export function splitProxyName(text: string): PortName {
  const parts = text.split(':');
  const [scheme = '', name = '', port = ''] = parts.length === 3 ? parts : ['', ...parts];
  const isKnown = ['', 'http', 'https'].includes(scheme);
  if (parts.length > 3 || name === '' || !isKnown) {
    throw badRequest(`invalid proxy request ${text}`);
  }
  return { scheme, name, port };
}

function unavailable(why: string) {
  return statusError('ServiceUnavailable', why);
}

/** Throws 400, 404 and 503. */
export async function handlePodProxy(
  context: HandlerContext,
  { request, info }: ResourceRequest,
): Promise<ApiResponse> {
  const { scheme, name, port } = splitProxyName(info.name);
  const target = { resource: pods, namespace: info.namespace, name };
  const pod = requireObject<Pod>(context.store, target).object;
  const isPlaced = (pod.spec?.nodeName ?? '') !== '';
  if (!isPlaced && (pod.status?.podIP ?? '') === '') throw badRequest('address not allowed');
  const containers = pod.spec?.containers ?? [];
  const declared = containers.flatMap(({ ports }) => ports ?? []);
  const named = declared.find((own) => own.name === port)?.containerPort;
  const number = port === '' ? (declared[0]?.containerPort ?? 80) : (named ?? Number(port));
  return forward(context, request, { pod, port: number, scheme });
}

/** Throws 400, 404 and 503. */
export async function handleServiceProxy(
  context: HandlerContext,
  { request, info }: ResourceRequest,
): Promise<ApiResponse> {
  const { scheme, name, port } = splitProxyName(info.name);
  const { namespace } = info;
  const service = requireObject<Service>(context.store, { resource: services, namespace, name });
  const wanted = service.object.spec?.ports?.find(
    (own) => port === '' || own.name === port || String(own.port) === port,
  );
  if (!wanted)
    throw unavailable(`no service port ${JSON.stringify(port)} found for service ${name}`);
  const slices = slicesOf(context.store, { namespace, name });
  // The Service exists, but has no EndpointSlices yet.
  if (slices.length === 0) throw notFound(services, name);
  for (const { endpoint, port: number } of servingBackends(backendsOf(slices, wanted.name ?? ''))) {
    const { kind, name: podName } = endpoint.targetRef ?? {};
    if (kind !== 'Pod' || podName === undefined) continue;
    const target = { resource: pods, namespace, name: podName };
    const pod = requireObject<Pod>(context.store, target).object;
    return forward(context, request, { pod, port: number, scheme });
  }
  throw unavailable(`no endpoints available for service ${JSON.stringify(name)}`);
}

interface PodPort {
  readonly pod: Pod;
  readonly port: number;
  readonly scheme: string;
}

async function forward(
  context: HandlerContext,
  request: ApiRequest,
  { pod, port, scheme }: PodPort,
): Promise<ApiResponse> {
  if (!Number.isInteger(port) || port < 1 || port > 65_535) {
    throw badRequest('the port of a proxy request is a number or the name of a port');
  }
  const { path, prefix } = splitProxyPath(request);
  if (path === '' && ['GET', 'HEAD'].includes(request.method)) return toFolder(request);
  const { name = '', namespace = '' } = pod.metadata;
  const node = connectToPodNode(context, pod);
  let connection: Duplex | undefined;
  try {
    connection = await node.dial({ namespace, pod: name }, port);
    // The certificates of pods cannot be verified.
    if (scheme === 'https')
      connection = tls().connect({ socket: connection, rejectUnauthorized: false });
    const reply = await exchange(connection, request);
    const { 'content-type': contentType = '', ...headers } = proxiedHeaders(reply.headers);
    if (headers.location !== undefined) {
      headers.location = behindProxy(
        headers.location,
        prefix,
        proxyRequestHeaders(request)['host'],
      );
    }
    const code = reply.statusCode ?? 502;
    const answer = { kind: 'stream', code, contentType, headers, stream: reply } as const;
    return isPage(contentType) ? withLinks(answer, prefix) : answer;
  } catch (error) {
    connection?.destroy();
    throw unavailable(`error trying to reach service: ${errorMessage(error)}`);
  }
}

/** Rewrites a redirect to a path, or to the requested host, so that it stays behind the proxy. */
function behindProxy(location: string, prefix: string, host: unknown): string {
  const [, named, path = '/'] = /^https?:\/\/([^/?#]*)(\/.*)?$/i.exec(location) ?? [];
  const own = named !== undefined && named === host ? path : location;
  return own.startsWith('/') && !own.startsWith(`${prefix}/`) ? `${prefix}${own}` : own;
}

const isPage = (contentType: string) => /^text\/html\s*(;|$)/i.test(contentType);

function withLinks(answer: StreamResponse, prefix: string): StreamResponse {
  const { 'content-encoding': encoding, 'content-length': _, ...headers } = answer.headers ?? {};
  // Only gzip is decoded; other encodings are passed on unchanged.
  if (encoding !== undefined && encoding !== 'gzip') return answer;
  const unpacked = encoding === 'gzip' ? [createGunzip()] : [];
  const page = prefixLinks(prefix);
  // Errors reach the reader of the last stream.
  pipeline([answer.stream, ...unpacked, page], () => {});
  return { ...answer, headers, stream: page };
}

/** Redirects to the path with a trailing slash, so that relative links work. */
function toFolder({ path, query }: ApiRequest): ApiResponse {
  const text = query.toString();
  const location = `${path}/${text === '' ? '' : `?${text}`}`;
  return { kind: 'plain', code: 301, contentType: '', body: '', headers: { location } };
}

function exchange(connection: Duplex, request: ApiRequest): Promise<IncomingMessage> {
  const { method, body } = request;
  const { path, query } = splitProxyPath(request);
  const text = query.toString();
  const options = {
    method,
    path: `${path || '/'}${text === '' ? '' : `?${text}`}`,
    headers: proxyRequestHeaders(request),
    signal: request.signal(),
    createConnection: () => connection,
  };
  return new Promise((resolve, reject) => {
    const outgoing = httpRequest(options, resolve);
    outgoing.once('error', reject);
    outgoing.end(Buffer.isBuffer(body) ? body : undefined);
  });
}

/**
 * Finds the `proxy` segment by its position, because a namespace or a pod may also be named
 * `proxy`.
 */
const PROXY_PATH = /^(\/api\/v1\/(?:namespaces\/[^/]+\/)?[^/]+\/[^/]+\/proxy)(\/.*)?$/;

/** Splits the path after `/proxy`, and keeps its percent-encoding. */
export function splitProxyPath({ path, query }: ApiRequest): {
  path: string;
  prefix: string;
  query: URLSearchParams;
} {
  const [, prefix = '', behind = ''] = PROXY_PATH.exec(path) ?? [];
  return { path: behind, prefix, query };
}
