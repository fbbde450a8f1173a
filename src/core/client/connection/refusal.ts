// The reason that an API server gives for refusing a request or a stream.
import type { IncomingMessage } from 'node:http';
import type { Status } from '../../api/generated/types.ts';
import { parseExact } from '../../api/meta/exact-json.ts';
import { isJsonObject, type JsonObject } from '../../api/meta/object.ts';
import { StatusError, statusError } from '../../api/meta/status-error.ts';

export async function refusalOf(response: IncomingMessage): Promise<StatusError> {
  let text = '';
  for await (const piece of response.setEncoding('utf8')) text += piece as string;
  return refusalFrom(response.statusCode ?? 0, text);
}

/** The Status that the server has sent, or one with the plain text of a kubelet or a proxy. */
export function refusalFrom(code: number, body: string): StatusError {
  const status = parseObject(body);
  if (status?.['kind'] === 'Status')
    return new StatusError({ ...(status as unknown as Status), code });
  const text = typeof status?.['message'] === 'string' ? status['message'] : body;
  const message = text.trim().slice(0, 1000) || `the server responded with status ${code}`;
  return statusError(REASONS[code] ?? '', message, { code });
}

const REASONS: Record<number, Parameters<typeof statusError>[0]> = {
  400: 'BadRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  405: 'MethodNotAllowed',
  406: 'NotAcceptable',
  410: 'Gone',
  413: 'RequestEntityTooLarge',
  415: 'UnsupportedMediaType',
  429: 'TooManyRequests',
  500: 'InternalError',
  503: 'ServiceUnavailable',
  504: 'Timeout',
};

export function parseObject(text: string): JsonObject | undefined {
  try {
    const value: unknown = parseExact(text);
    return isJsonObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}
