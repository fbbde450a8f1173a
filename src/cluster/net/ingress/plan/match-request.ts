// Selects the rule for a request by the Gateway API's precedence, which also covers that of
// Ingresses.
import { compilePattern } from '../../../../core/api/meta/pattern.ts';
import { bySpecificHost, coversHost } from './hostnames.ts';
import type { Backend, ProxyMatch, ProxyRule, PortRoutes, ProxyValueMatch } from './routes.ts';

export interface RequestAttributes {
  readonly method: string;
  /** In lower case, without the port. */
  readonly host: string;
  readonly path: string;
  /** With its `?`, or empty. */
  readonly search: string;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
}

/** Among rules of equal precedence, the earlier site's rule wins. */
export function mergePortRoutes(sites: readonly PortRoutes[]): PortRoutes {
  return {
    rules: sites.flatMap(({ rules }) => rules).toSorted(byPrecedence),
    certificates: sites
      .flatMap(({ certificates }) => certificates)
      .toSorted((one, other) => bySpecificHost(one.hostname, other.hostname)),
  };
}

function byPrecedence(one: ProxyRule, other: ProxyRule): number {
  const ours = meritsOf(one);
  const theirs = meritsOf(other);
  const differences = ours.map((merit, index) => (theirs[index] ?? 0) - merit);
  return bySpecificHost(one.hostname, other.hostname) || (differences.find(Boolean) ?? 0);
}

function meritsOf({ match, isFallback }: ProxyRule): number[] {
  const { pathType, path, method, headers = [], query = [] } = match;
  const kinds = [!isFallback, pathType === 'exact', pathType === 'pattern'].map(Number);
  return [...kinds, path.length, Number(method !== undefined), headers.length, query.length];
}

export function findRule({ rules }: PortRoutes, request: RequestAttributes): ProxyRule | undefined {
  return rules.find((rule) => servesHost(rule, request.host) && matches(rule.match, request));
}

export function servesHost(
  { hostname, isOneLabel, unless = [] }: ProxyRule,
  host: string,
): boolean {
  if (!coversHost(hostname, host) || unless.some((other) => coversHost(other, host))) return false;
  return !isOneLabel || hostname === '' || hostname.split('.').length === host.split('.').length;
}

function matches(match: ProxyMatch, { method, path, search, headers }: RequestAttributes): boolean {
  const header = (name: string) =>
    Object.hasOwn(headers, name) ? [headers[name] ?? []].flat().join(', ') : null;
  return (
    fitsPath(match, path) &&
    (match.method ?? method) === method &&
    (match.headers ?? []).every((check) => fits(check, header(check.name))) &&
    (match.query ?? []).every((check) => fits(check, new URLSearchParams(search).get(check.name)))
  );
}

function fitsPath({ pathType, path: wanted }: ProxyMatch, path: string): boolean {
  if (pathType === 'exact') return path === wanted;
  if (pathType === 'pattern') return isWholeMatch(wanted, path);
  if (pathType === 'start') return path.startsWith(wanted);
  return `${path}/`.startsWith(`${withoutLastSlash(wanted)}/`);
}

const fits = ({ value, isPattern }: ProxyValueMatch, given: string | null) =>
  given !== null && (isPattern ? isWholeMatch(value, given) : value === given);

/** Throws PatternError. */
export const isWholeMatch = (pattern: string, text: string): boolean =>
  compilePattern(`^(?:${pattern})$`).test(text);

export const withoutLastSlash = (path: string): string => path.replace(/\/$/, '');

/**
 * Picks a backend by weight. `turn` is a request counter, by which consecutive requests are spread
 * evenly, whatever the weights add up to.
 */
export function chooseBackend(backends: readonly Backend[], turn: number): Backend | undefined {
  const GOLDEN_RATIO = 0.618_033_988_749_895;
  let left = ((turn * GOLDEN_RATIO) % 1) * backends.reduce((sum, { weight }) => sum + weight, 0);
  return backends.find(({ weight }) => (left -= weight) < 0);
}
