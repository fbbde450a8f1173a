// Describes invalid UTF-8 or UTF-16 with upstream's messages (API-103).

/**
 * Returns the error message for bytes that are neither valid UTF-8 nor valid UTF-16 with a byte
 * order mark.
 */
export function encodingFault(bytes: Uint8Array): string {
  if ((bytes[0] ?? 0) >= 0xfe) return utf16Fault(Buffer.from(bytes));
  for (let at = 0; at < bytes.length;) {
    const length = lengthAt(bytes, at);
    if (length === 0) return 'invalid leading UTF-8 octet';
    if (at + length > bytes.length) return 'incomplete UTF-8 octet sequence';
    const rest = bytes.subarray(at + 1, at + length);
    if (rest.some((byte) => (byte & 0xc0) !== 0x80)) return 'invalid trailing UTF-8 octet';
    at += length;
  }
  return 'invalid Unicode character';
}

/** The length of the UTF-8 sequence at this position; 0 for an invalid leading byte. */
function lengthAt(bytes: Uint8Array, at: number): number {
  const lead = bytes[at] ?? 0;
  if (lead < 0x80) return 1;
  if (lead < 0xc0 || lead >= 0xf8) return 0;
  return lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
}

function utf16Fault(bytes: Buffer): string {
  if (bytes.length % 2 === 1) return 'incomplete UTF-16 character';
  const text = (bytes[0] === 0xff ? bytes : bytes.swap16()).toString('utf16le');
  const [lone = ''] = /\p{Surrogate}/u.exec(text) ?? [];
  if (lone >= '\udc00') return 'unexpected low surrogate area';
  return text.endsWith(lone) ? 'incomplete UTF-16 surrogate pair' : 'expected low surrogate area';
}
