// Names of hosts, of which `''` is any and `*.example.com` all below that.

/** `host` may have a star itself. */
export function coversHost(pattern: string, host: string): boolean {
  if (pattern === '' || pattern === host) return true;
  return pattern.startsWith('*.') && host.endsWith(pattern.slice(1));
}

/** What both cover; undefined: nothing. */
export function commonHost(one: string, other: string): string | undefined {
  if (coversHost(one, other)) return other;
  return coversHost(other, one) ? one : undefined;
}

/** Exact ones first, then the longer ones. */
export function bySpecificHost(one: string, other: string): number {
  const isExact = (name: string) => Number(name !== '' && !name.startsWith('*'));
  return isExact(other) - isExact(one) || other.length - one.length;
}
