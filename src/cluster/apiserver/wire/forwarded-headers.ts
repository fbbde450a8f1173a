// Filters the headers of proxied requests, above all to remove the caller's credentials.
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';

/** Hop-by-hop headers, and those that are meant for this server. */
const NOT_PASSED_ON: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
  'http2-settings',
  'expect',
  'authorization',
  'x-forwarded-for',
  'x-forwarded-uri',
]);

const WEB_SOCKET_PROTOCOL = 'sec-websocket-protocol';
/** The prefix of the WebSocket subprotocol in which browsers send their bearer token. */
const TOKEN_PROTOCOL = 'base64url.bearer.authorization.k8s.io.';

/** The headers of a request or reply that are forwarded to the other side. */
export function proxiedHeaders(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  const named = (headers.connection ?? '').toLowerCase().split(/, */);
  const entries = Object.entries(headers).filter(
    ([name]) =>
      !NOT_PASSED_ON.has(name) &&
      !name.startsWith(':') &&
      !name.startsWith('impersonate-') &&
      !name.startsWith('x-remote-') &&
      !named.includes(name),
  );
  const passed = Object.fromEntries(entries);
  const protocols = headers[WEB_SOCKET_PROTOCOL];
  if (protocols?.includes(TOKEN_PROTOCOL) === true) {
    const others = protocols.split(/, */).filter((name) => !name.startsWith(TOKEN_PROTOCOL));
    passed[WEB_SOCKET_PROTOCOL] = others.join(', ');
  }
  return passed;
}

/** The headers of a proxied request, including the X-Forwarded-* headers. */
export function proxyRequestHeaders({
  forwarded,
  path,
}: {
  readonly forwarded?: { readonly headers: IncomingHttpHeaders; readonly sourceIP: string };
  readonly path: string;
}): OutgoingHttpHeaders {
  const { headers = {}, sourceIP = '' } = forwarded ?? {};
  const authority = headers[':authority'];
  const before = headers['x-forwarded-for'];
  return {
    ...(typeof authority === 'string' ? { host: authority } : {}),
    ...proxiedHeaders(headers),
    'x-forwarded-for': before === undefined ? sourceIP : `${String(before)}, ${sourceIP}`,
    'x-forwarded-uri': path,
  };
}
