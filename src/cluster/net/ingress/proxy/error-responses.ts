// The responses that the proxy writes itself when no pod can answer.
import { isLoopback } from '../../../../core/api/meta/ip-address.ts';
import type { RequestListener } from '../plan/change-request.ts';
import type { RequestAttributes } from '../plan/match-request.ts';
import { DEFAULT_PORT, type BackendFailure } from '../plan/routes.ts';
import type { ProxyExchange } from './exchange.ts';

/**
 * Maps HTTP statuses to the gRPC codes UNIMPLEMENTED and DEADLINE_EXCEEDED. Any other status
 * becomes UNAVAILABLE.
 */
const GRPC_STATUS: Readonly<Record<number, string>> = { 404: '12', 504: '4' };

export const isGrpc = ({ headers }: ProxyExchange): boolean =>
  /^application\/grpc($|[+;])/.test(headers['content-type'] ?? '');

export function respondWithError(
  exchange: ProxyExchange,
  { status, message }: BackendFailure,
): void {
  if (exchange.isAnswered()) return exchange.breakOff();
  if (!isGrpc(exchange))
    return say(exchange, status, { type: 'plain', text: `ordinal: ${message}\n` });
  const headers = new Map([
    ['content-type', 'application/grpc'],
    ['grpc-status', GRPC_STATUS[status] ?? '14'],
    ['grpc-message', encodeURI(message)],
  ]);
  exchange.answer(200, headers);
  exchange.body?.resume();
}

function say(
  exchange: ProxyExchange,
  status: number,
  { type, text }: { type: string; text: string },
) {
  const headers = new Map([
    ['content-type', `text/${type}; charset=utf-8`],
    ['content-length', `${Buffer.byteLength(text)}`],
    ['x-content-type-options', 'nosniff'],
  ]);
  exchange.answer(status, headers, text);
  exchange.body?.resume();
}

/** The maximum number of entries on the error page. */
const LISTED_MAX = 200;

export function respondNoRoute(
  exchange: ProxyExchange,
  request: RequestAttributes,
  entrance: RequestListener,
): void {
  const { site, scheme, port } = entrance;
  const title = `No Ingress or route serves ${request.host}${request.path}`;
  // Routes are listed only for loopback hosts, because with DNS rebinding any web page could
  // otherwise learn what runs here.
  if (!isLoopback(request.host) && !request.host.endsWith('.localhost')) {
    return respondWithError(exchange, { status: 404, message: title });
  }
  const suffix = port === DEFAULT_PORT[scheme] ? '' : `:${port}`;
  const known = new Map(
    site.rules.map(({ hostname, match, source }) => {
      const url = `${scheme}://${hostname || 'localhost'}${suffix}${match.path}`;
      return [
        url,
        { url, source, isLink: !hostname.startsWith('*') && match.pathType !== 'pattern' },
      ];
    }),
  );
  const rows = [...known.values()]
    .toSorted((one, other) => (one.url < other.url ? -1 : 1))
    .slice(0, LISTED_MAX);
  const lead =
    rows.length > 0 ? 'These addresses are served:' : 'No Ingress or route is served yet.';
  if (!exchange.headers.accept?.includes('text/html')) {
    const lines = isGrpc(exchange)
      ? []
      : [lead, ...rows.map(({ url, source }) => `  ${url}  (${source})`)];
    return respondWithError(exchange, { status: 404, message: [title, ...lines].join('\n') });
  }
  const items = rows.map(({ url, source, isLink }) => {
    const shown = isLink ? `<a href="${escaped(url)}">${escaped(url)}</a>` : escaped(url);
    return `<li>${shown} <small>${escaped(source)}</small></li>`;
  });
  const text = `<!doctype html>
<html lang="en"><meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark">
<title>Not found · Ordinal</title>
<body style="font: 1rem/1.6 system-ui; max-width: 44rem; margin: 3rem auto; padding: 0 1rem; overflow-wrap: anywhere">
<h1 style="font-size: 1.3rem">${escaped(title)}</h1><p>${lead}</p><ul>${items.join('\n')}</ul></body></html>
`;
  say(exchange, 404, { type: 'html', text });
}

const escaped = (text: string) => text.replaceAll(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);
