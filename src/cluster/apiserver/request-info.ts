// Parses a request path into verb, group, version, resource, namespace, name and subresource. Only
// resource paths are handled here. The server's edge serves discovery, health and similar paths.
import { withoutSlashes } from '../../core/api/meta/names.ts';
import { badRequest, statusError, type StatusError } from '../../core/api/meta/status-error.ts';
import type { Verb } from '../../core/api/resource-definition.ts';

export interface RequestInfo {
  readonly verb: Verb;
  /** The empty string for the core group. */
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  /** The empty string for cluster-scoped objects and for all namespaces. */
  readonly namespace: string;
  /** The empty string for collections. */
  readonly name: string;
  readonly subresource: string;
}

export interface RequestLine {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
}

/** API-302: the method is not offered on this path. */
export function methodNotAllowed(): StatusError {
  return statusError(
    'MethodNotAllowed',
    'the server does not allow this method on the requested resource',
    { details: {} },
  );
}

/** A resource or subresource that is not served. */
export function resourceNotServed(): StatusError {
  return statusError('NotFound', 'the server could not find the requested resource', {
    details: {},
  });
}

/** True for paths that the core handles: `/api/<version>/…` and `/apis/<group>/<version>/…`. */
export function isResourcePath(path: string): boolean {
  return splitRoot(path) !== undefined;
}

/**
 * Reads a resource path (API-501, API-520, API-521); undefined when it is not one. Throws 400 and
 * 405.
 */
export function parseRequestInfo({ method, path, query }: RequestLine): RequestInfo | undefined {
  const root = splitRoot(path);
  if (!root) return undefined;
  const { group, version } = root;
  const oldWatch = root.rest[0] === 'watch' && root.rest.length > 1;
  const { resource, namespace, name, subresource } = splitTarget(
    oldWatch ? root.rest.slice(1) : root.rest,
  );
  // The proxy subresource also accepts HEAD and OPTIONS, which count as GET.
  const isQuestion = subresource === 'proxy' && ['HEAD', 'OPTIONS'].includes(method);
  const isWatch = oldWatch || isQueryParameterTrue(query.get('watch'));
  const asked = verbOf(isQuestion ? 'GET' : method, name, isWatch);
  const verb = oldWatch && asked === 'get' ? 'watch' : asked;
  return { verb, group, version, resource, namespace, name, subresource };
}

/** Go-style reading of a boolean parameter: present and neither `false` nor `0` (API-501). */
export function isQueryParameterTrue(value: string | null): boolean {
  return value !== null && value !== '0' && value.toLowerCase() !== 'false';
}

function splitRoot(path: string): { group: string; version: string; rest: string[] } | undefined {
  const parts = segmentsOf(withoutSlashes(decodePath(path)));
  const isCore = parts[1] === 'api';
  if (!isCore && parts[1] !== 'apis') return undefined;
  const group = isCore ? '' : parts[2];
  const version = parts[isCore ? 2 : 3];
  const rest = parts.slice(isCore ? 3 : 4);
  if (group === undefined || version === undefined || rest.length === 0) return undefined;
  return { group, version, rest };
}

/** Like split('/'), which is several times slower for strings that V8 has not seen before. */
function segmentsOf(path: string): string[] {
  const segments: string[] = [];
  let start = 0;
  for (let end = path.indexOf('/'); end >= 0; end = path.indexOf('/', start)) {
    segments.push(path.slice(start, end));
    start = end + 1;
  }
  segments.push(path.slice(start));
  return segments;
}

export function firstSegment(path: string): string {
  const end = path.indexOf('/');
  return end < 0 ? path : path.slice(0, end);
}

/** An escaped slash also separates segments. */
function decodePath(path: string): string {
  if (!path.includes('%')) return path;
  try {
    return decodeURIComponent(path);
  } catch {
    throw badRequest(`invalid URL escape in "${path}"`);
  }
}

function splitTarget(
  rest: readonly string[],
): Pick<RequestInfo, 'resource' | 'namespace' | 'name' | 'subresource'> {
  const [first = '', second = '', third = ''] = rest;
  const namespaced =
    first === 'namespaces' && rest.length > 2 && third !== 'status' && third !== 'finalize';
  const [resource = '', name = '', ...sub] = namespaced ? rest.slice(2) : rest;
  // The segments after `proxy` are the proxied path.
  const subresource = sub[0] === 'proxy' ? 'proxy' : sub.join('/');
  return { resource, namespace: namespaced ? second : '', name, subresource };
}

function verbOf(method: string, name: string, watch: boolean): Verb {
  const isObject = name !== '';
  switch (method) {
    case 'GET':
      if (isObject) return 'get';
      return watch ? 'watch' : 'list';
    case 'POST':
      return 'create';
    case 'PUT':
      return 'update';
    case 'PATCH':
      return 'patch';
    case 'DELETE':
      return isObject ? 'delete' : 'deletecollection';
    default:
      throw methodNotAllowed();
  }
}
