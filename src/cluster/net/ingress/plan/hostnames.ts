// Matches hostnames. `''` matches any host, and `*.example.com` matches all its subdomains.

/** Whether `pattern` matches `host`, which may itself be a wildcard. */
export function coversHost(pattern: string, host: string): boolean {
  if (pattern === '' || pattern === host) return true;
  return pattern.startsWith('*.') && host.endsWith(pattern.slice(1));
}

/** The intersection of two patterns, or undefined if they are disjoint. */
export function commonHost(one: string, other: string): string | undefined {
  if (coversHost(one, other)) return other;
  return coversHost(other, one) ? one : undefined;
}

/** Sorts hostnames from most to least specific: exact names first, then longer patterns. */
export function bySpecificHost(one: string, other: string): number {
  const isExact = (name: string) => Number(name !== '' && !name.startsWith('*'));
  return isExact(other) - isExact(one) || other.length - one.length;
}
