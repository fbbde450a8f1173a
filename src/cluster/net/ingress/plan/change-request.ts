// Applies a rule's filters to a request: header changes, path rewrites and redirects.
import type { HeaderModifier, UrlChange } from '../../../../core/api/gateway/gateway-resources.ts';
import { servesHost, withoutLastSlash, type RequestAttributes } from './match-request.ts';
import {
  DEFAULT_PORT,
  type RouteFilters,
  type ProxyRule,
  type Scheme,
  type PortRoutes,
} from './routes.ts';

/** Keyed by lower-case header name. */
export type Headers = Map<string, string | string[]>;

export function modifyHeaders(headers: Headers, modifiers: readonly HeaderModifier[]): void {
  for (const { set = [], add = [], remove = [] } of modifiers) {
    for (const { name, value } of set) headers.set(name.toLowerCase(), value);
    for (const { name, value } of add) {
      const key = name.toLowerCase();
      const all = [headers.get(key) ?? [], value].flat();
      headers.set(key, key === 'set-cookie' ? all : all.join(','));
    }
    for (const name of remove) headers.delete(name.toLowerCase());
  }
}

export function changedPath(
  change: UrlChange | undefined,
  { match }: ProxyRule,
  path: string,
): string {
  const { replaceFullPath, replacePrefixMatch } = change?.path ?? {};
  if (replacePrefixMatch === undefined && replaceFullPath === undefined) return path;
  const rest = path.slice(withoutLastSlash(match.path).length);
  const changed = replaceFullPath ?? `${withoutLastSlash(replacePrefixMatch ?? '')}${rest}`;
  const absolute = changed.startsWith('/') ? changed : `/${changed}`;
  return absolute.replaceAll(/[^!-~]+/g, (text) => encodeURI(text.toWellFormed()));
}

/** The listener on which a request arrived. */
export interface RequestListener {
  readonly site: PortRoutes;
  readonly scheme: Scheme;
  readonly port: number;
  /** The ports that replace 80 and 443 on this machine. */
  readonly ports: Readonly<Partial<Record<Scheme, number>>>;
}

/** The address that the client is sent to. */
export function redirectLocation(
  redirect: NonNullable<RouteFilters['redirect']>,
  {
    rule,
    request,
    entrance,
  }: { rule: ProxyRule; request: RequestAttributes; entrance: RequestListener },
): string {
  const scheme = (redirect.scheme ?? entrance.scheme) as Scheme;
  const host = redirect.hostname ?? request.host;
  const { listenerPort = entrance.port } = rule;
  const named = redirect.port ?? (redirect.scheme ? DEFAULT_PORT[scheme] : listenerPort);
  // Redirect to the port that the host actually serves. A client that arrived on a remapped port
  // could not follow a redirect to the Gateway's declared port.
  const isOurs =
    host === request.host ||
    entrance.site.rules.some((other) => other.hostname !== '' && servesHost(other, host));
  const isMoved = isOurs && entrance.port !== listenerPort;
  const isNamedHere = scheme === entrance.scheme && named === listenerPort;
  const moved = isNamedHere || named === DEFAULT_PORT[scheme] ? entrance.ports[scheme] : undefined;
  const port = (isMoved ? moved : undefined) ?? named;
  const origin = `${scheme}://${host}${port === DEFAULT_PORT[scheme] ? '' : `:${port}`}`;
  return `${origin}${changedPath(redirect, rule, request.path)}${request.search}`;
}
