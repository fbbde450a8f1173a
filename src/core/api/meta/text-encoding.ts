// Decodes text files as various editors and shells save them: UTF-8 with or without a byte order
// mark, or UTF-16, which kubectl and kube-apiserver also read. Other encodings are rejected,
// because a wrong guess would corrupt passwords. The functions are pure.

export interface EncodedText {
  /** Without the byte order mark. */
  readonly text: string;
  /** Encodes text in the original encoding, for writing it back. */
  readonly encode: (text: string) => Buffer;
}

type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be';

const MARKS: readonly (readonly [encoding: Encoding, mark: Buffer])[] = [
  ['utf-8', Buffer.from([0xef, 0xbb, 0xbf])],
  ['utf-16le', Buffer.from([0xff, 0xfe])],
  ['utf-16be', Buffer.from([0xfe, 0xff])],
];
const LINE_FEED = 10;

/**
 * Decodes UTF-8, or the encoding that a byte order mark specifies. Throws an Error whose message
 * has no subject: `has characters …`.
 */
export function decodeText(bytes: Uint8Array): string {
  return readEncodedText(bytes).text;
}

/** Like `decodeText`, but rejects UTF-16 without a byte order mark, which can pass as UTF-8. */
export function decodeTextFile(bytes: Uint8Array): string {
  const text = decodeText(bytes);
  if (!text.slice(0, 2).includes('\0')) return text;
  throw new Error('is binary, or UTF-16 without a byte order mark; save it as UTF-8');
}

/**
 * Decodes a PEM file. It never throws, because the comments around keys and certificates may be in
 * any encoding.
 */
export function decodePemFile(bytes: Buffer): string {
  try {
    return decodeText(bytes);
  } catch {
    return bytes.toString();
  }
}

/** Like `decodeText`, but also returns an encoder, for files that are written back. */
export function readEncodedText(bytes: Uint8Array): EncodedText {
  const found = MARKS.find(([, mark]) => mark.every((byte, index) => bytes[index] === byte));
  const [encoding, mark] = found ?? (['utf-8', Buffer.alloc(0)] as const);
  const text = decode(bytes.subarray(mark.length), encoding);
  if (text === undefined) throw new Error(faultOf(bytes, encoding));
  return { text, encode: (own) => Buffer.concat([mark, encodeAs(own, encoding)]) };
}

function decode(bytes: Uint8Array, encoding: Encoding): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

function encodeAs(text: string, encoding: Encoding): Buffer {
  if (encoding === 'utf-8') return Buffer.from(text);
  const little = Buffer.from(text, 'utf16le');
  return encoding === 'utf-16le' ? little : little.swap16();
}

function faultOf(bytes: Uint8Array, encoding: Encoding): string {
  if (encoding !== 'utf-8') return 'is damaged; save it as UTF-8';
  let start = 0;
  for (let line = 1; ; line++) {
    const end = bytes.indexOf(LINE_FEED, start);
    if (end < 0 || decode(bytes.subarray(start, end), encoding) === undefined) {
      return `has characters in line ${line} that are not UTF-8; save it as UTF-8`;
    }
    start = end + 1;
  }
}
