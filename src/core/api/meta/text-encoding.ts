// Decodes text files as various editors and shells save them: UTF-8 with or without a byte order
// mark, or UTF-16 with one, which PowerShell writes and kubectl reads. Other encodings are
// rejected, because a wrong guess would corrupt passwords. The functions are pure.
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';

const decode = (bytes: Uint8Array, fatal: boolean) =>
  new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8', { fatal }).decode(bytes);

/** Never throws, because the comments around keys and certificates may be in any encoding. */
export const decodePemFile = (bytes: Uint8Array): string => decode(bytes, false);

/** Throws an Error whose message has no subject: `has characters …`. */
export function decodeText(bytes: Uint8Array): string {
  try {
    return decode(bytes, true);
  } catch {
    if (getBOMEncoding(bytes)?.startsWith('utf-16'))
      throw new Error('is damaged; save it as UTF-8');
    const [valid = ''] = decode(bytes, false).split('\ufffd', 1);
    const line = valid.split('\n').length;
    throw new Error(`has characters in line ${line} that are not UTF-8; save it as UTF-8`);
  }
}

/** Like `decodeText`, but rejects UTF-16 without a byte order mark, which can pass as UTF-8. */
export function decodeTextFile(bytes: Uint8Array): string {
  const text = decodeText(bytes);
  if (!text.slice(0, 2).includes('\0')) return text;
  throw new Error('is binary, or UTF-16 without a byte order mark; save it as UTF-8');
}
