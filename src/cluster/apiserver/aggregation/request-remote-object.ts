// Requests of our own controllers to extension API servers. They return objects, not bytes.
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { defineBuiltinResource } from '../../../core/api/define-resource.ts';
import type { Status } from '../../../core/api/generated/types.ts';
import { jsonText, parseExact } from '../../../core/api/meta/exact-json.ts';
import type { JsonObject } from '../../../core/api/meta/object.ts';
import { StatusError, statusError } from '../../../core/api/meta/status-error.ts';
import { groupVersion } from '../../../core/api/resource-definition.ts';
import type { Clock } from '../../../core/base/clock.ts';
import {
  asSynthesizedObject,
  type ApiRequest,
  type ApiResponse,
  type ApiWatchEvent,
  type WatchResponse,
} from '../api-request.ts';
import type { RequestInfo } from '../request-info.ts';
import { connectionErrorText } from '../wire/connection-failure.ts';
import { withDeadline } from '../wire/deadline.ts';
import { requestTimeoutMs } from '../wire/request-timeout.ts';
import type { RemoteApi } from './remote-apis.ts';
import type { RemoteCall, RemoteClient } from './remote-client.ts';

const ERROR_CODES_FROM = 400;

interface Question {
  readonly request: ApiRequest;
  readonly info: RequestInfo;
  readonly clock: Clock;
}

/**
 * Sends an in-process request to an extension API server, and decodes the response. Throws
 * StatusError.
 */
export async function requestRemoteObject(
  client: RemoteClient,
  api: RemoteApi,
  { request, info, clock }: Question,
): Promise<ApiResponse> {
  if (!api.isAvailable) throw statusError('ServiceUnavailable', 'service unavailable');
  const call = callOf(request);
  const ask = async (signal: AbortSignal): Promise<ApiResponse> => {
    const { message } = await client.send(api, client.locate(api), { ...call, signal });
    const { statusCode: code = 500 } = message;
    if (code < ERROR_CODES_FROM && info.verb === 'watch') return watchOf(message, info);
    const answer = await text(message);
    if (code >= ERROR_CODES_FROM) throw failureOf(code, answer);
    const stored = asSynthesizedObject(parseExact(answer) as JsonObject);
    return { kind: 'object', code, resource: undefined, subresource: '', stored, warnings: [] };
  };
  try {
    const limitMs = requestTimeoutMs(request.query);
    return await withDeadline({ clock, limitMs, signal: request.signal() }, ask);
  } catch (error) {
    if (error instanceof StatusError) throw error;
    const why = `error trying to reach service: ${connectionErrorText(error)}`;
    throw statusError('ServiceUnavailable', why);
  }
}

function callOf(request: ApiRequest): Omit<RemoteCall, 'signal'> {
  const { method, path, query, user, body, contentType, userAgent } = request;
  const type = contentType === '' ? 'application/json' : contentType;
  return {
    method,
    uri: `${path}?${query.toString()}`,
    user,
    headers: { accept: 'application/json', 'content-type': type, 'user-agent': userAgent },
    body: body && !Buffer.isBuffer(body) ? Buffer.from(jsonText(body)) : body,
  };
}

/** Returns the response's Status, or wraps any other body in one. */
function failureOf(code: number, answer: string): StatusError {
  try {
    const status = JSON.parse(answer) as Status;
    if (status.kind === 'Status') return new StatusError({ ...status, code });
  } catch {
    // The body is not JSON, for example because the remote end is not an API server.
  }
  return statusError('', answer.trim(), { code });
}

/** Wraps the stream as a watch response. The stream is not read until the watch is opened. */
function watchOf(stream: Readable, info: RequestInfo): WatchResponse {
  return {
    kind: 'watch',
    resource: defineBuiltinResource(groupVersion(info), [info.resource, '']),
    open(sink) {
      // Chunks of an incomplete line. A large object spans many.
      let pieces: string[] = [];
      stream.setEncoding('utf8');
      stream.on('data', (chunk: string) => {
        const [first = '', ...others] = chunk.split('\n');
        pieces.push(first);
        const last = others.pop();
        if (last === undefined) return;
        const events = eventsOf([pieces.join(''), ...others]);
        pieces = [last];
        if (events) sink.events(events);
        else stream.destroy();
      });
      // A broken connection ends the watch in the same way as a closed connection.
      stream.on('error', () => {});
      stream.once('close', () => sink.end());
      return { stop: () => void stream.destroy() };
    },
  };
}

/** Parses one watch event from each line. Returns undefined if any line is invalid. */
function eventsOf(lines: readonly string[]): ApiWatchEvent[] | undefined {
  try {
    return lines.map((line) => {
      const { type, object } = parseExact(line) as { type: string; object: JsonObject };
      return { type: type as ApiWatchEvent['type'], stored: asSynthesizedObject(object) };
    });
  } catch {
    return undefined;
  }
}
