// The API server as a function call: the same requests through the same handlers, without a socket
// and without JSON. Part of the composition root, because it joins two modules.
import { setMaxListeners } from 'node:events';
import type { Json, JsonObject } from '../../core/api/meta/object.ts';
import { statusError } from '../../core/api/meta/status-error.ts';
import { groupVersion } from '../../core/api/resource-definition.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type {
  Transport,
  TransportRequest,
  WatchHandler,
  WatchStream,
} from '../../core/client/transport.ts';
import type { ApiHandler, ApiRequest, ApiResponse, UserInfo } from '../apiserver/api-request.ts';
import { isResourcePath, resourceNotServed } from '../apiserver/request-info.ts';
import type { VersionInfo } from '../apiserver/version.ts';

export interface InProcessTransportOptions {
  readonly handler: ApiHandler;
  /** The user that requests are authenticated as. */
  readonly user: UserInfo;
  /** Shows up as the default field manager (API-641). */
  readonly userAgent: string;
  /** The response to `/version`. Other non-resource paths need a real connection. */
  readonly version?: VersionInfo;
}

export function createInProcessTransport(options: InProcessTransportOptions): Transport {
  const { handler } = options;
  return {
    async request(request) {
      if (request.path === '/version' && options.version) return { ...options.version };
      if (!isResourcePath(request.path)) throw resourceNotServed();
      return bodyOf(await handler(toApiRequest(request, options)));
    },
    async watch(request, watchHandler) {
      const response = await handler(toApiRequest(request, options));
      refuse(response);
      if (response.kind !== 'watch') {
        throw new OrdinalError('ORD_NOT_A_WATCH', `${request.path} did not respond with a watch`);
      }
      request.signal?.throwIfAborted();
      return openWatch(response, watchHandler, request.signal);
    },
    close: () => Promise.resolve(),
  };
}

const NEVER_ABORTED = new AbortController().signal;
// Lifts the listener limit: all requests without a signal share this signal, and each webhook call
// adds a listener.
setMaxListeners(0, NEVER_ABORTED);

function toApiRequest(
  request: TransportRequest,
  { user, userAgent }: InProcessTransportOptions,
): ApiRequest {
  return {
    method: request.method,
    path: request.path,
    query: new URLSearchParams(request.query),
    user,
    body: request.body,
    contentType: request.contentType ?? '',
    userAgent,
    signal: () => request.signal ?? NEVER_ABORTED,
  };
}

/** Throws NotFound for the plain text 404 with which the API server answers an unknown path. */
function refuse(response: ApiResponse): void {
  if (response.kind !== 'plain' || response.code !== 404) return;
  throw statusError('NotFound', String(response.body).trim());
}

function bodyOf(response: ApiResponse): Json {
  refuse(response);
  switch (response.kind) {
    case 'object':
      return response.stored.object as unknown as Json;
    case 'list':
      return {
        apiVersion: groupVersion(response.resource),
        kind: `${response.resource.kind}List`,
        metadata: { ...response.metadata },
        items: response.items.map((item) => item.object as unknown as Json),
      };
    case 'plain':
      return String(response.body);
    default:
      throw new OrdinalError(
        'ORD_NOT_AN_OBJECT',
        `a ${response.kind} response requires a network connection`,
      );
  }
}

function openWatch(
  response: Extract<ApiResponse, { kind: 'watch' }>,
  handler: WatchHandler,
  signal: AbortSignal | undefined,
): WatchStream {
  let isOver = false;
  const finish = () => {
    isOver = true;
    signal?.removeEventListener('abort', stop);
  };
  const stream = response.open({
    events(events) {
      for (const { type, stored } of events) {
        if (isOver) return;
        handler.event({ type, object: stored.object as unknown as JsonObject });
      }
    },
    end() {
      if (isOver) return;
      finish();
      handler.end();
    },
  });
  function stop() {
    finish();
    stream.stop();
  }
  if (signal?.aborted) stop();
  else if (!isOver) signal?.addEventListener('abort', stop, { once: true });
  return { stop };
}

/** The user agent of the administrator's client, and so the manager of the default objects. */
export const ADMIN_USER_AGENT = 'ordinal';
