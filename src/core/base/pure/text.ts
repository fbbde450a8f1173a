// Formats and compares short strings.

/** A number with its noun, such as "1 pod" or "2 pods". */
export const countWithNoun = (count: number, noun: string) =>
  `${count} ${noun}${count === 1 ? '' : 's'}`;

/** Compares by UTF-16 code unit, so that the order does not depend on the locale. */
export function compareText(left: string, right: string): number {
  return left < right ? -1 : left > right ? 1 : 0;
}

/** `host:port`, with an IPv6 address in brackets. */
export function joinHostPort(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

export const base64 = (text: string) => Buffer.from(text).toString('base64');
