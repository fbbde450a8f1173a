// Which headers pass a proxy, and which it adds.
import type { IncomingHttpHeaders } from 'node:http';
import type { RequestListener, Headers } from '../plan/change-request.ts';
import type { ProxyExchange } from './exchange.ts';

/** Hop-by-hop headers. Node has answered `expect` itself. */
const OF_CONNECTION = new Set([
  'connection',
  'expect',
  'http2-settings',
  'keep-alive',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

export function endToEndHeaders(all: IncomingHttpHeaders): Headers {
  const named = (all.connection ?? '').toLowerCase().split(/\s*,\s*/);
  const headers: Headers = new Map();
  for (const [name, value] of Object.entries(all)) {
    const isOwn = name.startsWith(':') || OF_CONNECTION.has(name) || named.includes(name);
    if (!isOwn && value !== undefined) headers.set(name, value);
  }
  return headers;
}

/** Omits `host`, which HTTP/2 calls `:authority`. */
export function forwardedHeaders(
  exchange: ProxyExchange,
  { scheme, port }: RequestListener,
): Headers {
  const { headers: own, authority, client } = exchange;
  const headers = endToEndHeaders(own);
  headers.delete('host');
  // Keeps `te: trailers`, which tells a gRPC server that the proxy forwards trailers.
  if (/\btrailers\b/.test(own['te']?.toString() ?? '')) headers.set('te', 'trailers');
  return headers
    .set('x-forwarded-for', [own['x-forwarded-for'] ?? [], client].flat().join(', '))
    .set('x-real-ip', client)
    .set('x-forwarded-host', authority)
    .set('x-forwarded-proto', scheme)
    .set('x-forwarded-port', `${port}`);
}
