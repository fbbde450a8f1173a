// Reads and writes JSON without rounding integers. Kubernetes integers have 64 bits, but a
// JavaScript number is exact only up to 2^53. So larger integers become bigints, and all others
// stay numbers. Nearly all objects have no such integers, and are handled by the fast built-in JSON
// functions.
import { setMember, type Json, type JsonObject } from './object.ts';

/** An integer that JSON.parse rounds has at least this many digits. */
export const ROUNDED_DIGITS_MIN = 16;
const MAY_BE_ROUNDED = new RegExp(`\\d{${ROUNDED_DIGITS_MIN}}`);

/** The largest magnitude of a negative 64-bit integer. That of a positive one is one less. */
const INT64_LIMIT = '9223372036854775808';

function isInt64(digits: string, isNegative: boolean): boolean {
  if (digits.length !== INT64_LIMIT.length) return digits.length < INT64_LIMIT.length;
  return isNegative ? digits <= INT64_LIMIT : digits < INT64_LIMIT;
}

/**
 * Parses a decimal integer. An integer that does not fit in 64 bits becomes a floating-point
 * number, as in Go.
 */
export function integerOf(text: string): number | bigint {
  const rounded = Number(text);
  if (Number.isSafeInteger(rounded)) return rounded;
  const digits = text.replace(/^[+-]?0*/, '');
  return isInt64(digits, text.startsWith('-')) ? BigInt(text) : rounded;
}

/** Parses JSON from a source that never writes duplicate keys. Throws SyntaxError. */
export function parseExact(text: string): unknown {
  const value = JSON.parse(text) as Json;
  // Most long runs of digits are in strings, such as image digests.
  return MAY_BE_ROUNDED.test(text) && hasRounded(value) ? readExact(text) : value;
}

function hasRounded(value: Json): boolean {
  if (typeof value !== 'object' || value === null) return isRounded(value);
  return (Array.isArray(value) ? value : Object.values(value)).some(hasRounded);
}

/** As parseExact, with everything in the value frozen. */
export function parseFrozen(text: string): unknown {
  const value = JSON.parse(text) as Json;
  return freeze(value) ? frozen(readExact(text)) : value;
}

function frozen(value: Json): Json {
  freeze(value);
  return value;
}

/** Freezes a value just parsed; true when a number in it may have been rounded. */
function freeze(value: Json): boolean {
  if (typeof value !== 'object' || value === null) return isRounded(value);
  let found = false;
  if (Array.isArray(value)) {
    for (const item of value) if (freeze(item)) found = true;
  } else {
    // Object.values() would double the time of this function.
    for (const name in value) if (freeze(value[name]!)) found = true;
  }
  Object.freeze(value);
  return found;
}

function isRounded(value: Json): boolean {
  if (typeof value !== 'number') return false;
  return value > Number.MAX_SAFE_INTEGER || value < Number.MIN_SAFE_INTEGER;
}

/** Reads a text that is known to be JSON, integers digit by digit. */
export function readExact(text: string): Json {
  return new ExactReader(text).value();
}

const QUOTE = 34;
const COMMA = 44;
const OPEN_LIST = 91;
const BACKSLASH = 92;
const CLOSE_LIST = 93;
const OPEN_OBJECT = 123;
const CLOSE_OBJECT = 125;
const INTEGER = /^-?\d+$/;

/** The end of the string that starts at `start`: the index after its closing quote. */
export function stringEnd(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let before = end - 1;
    while (text.charCodeAt(before) === BACKSLASH) before -= 1;
    if ((end - before) % 2 === 1) return end + 1;
  }
  return text.length;
}

class ExactReader {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  value(): Json {
    const first = this.#next();
    if (first === OPEN_OBJECT) return this.#object();
    if (first === OPEN_LIST) return this.#list();
    return first === QUOTE ? this.#string() : this.#word();
  }

  /** The next character that is no white space, colon or comma; it is not consumed. */
  #next(): number {
    for (;;) {
      const code = this.#text.charCodeAt(this.#at);
      if (code > 32 && code !== COMMA && code !== 58) return code;
      this.#at += 1;
    }
  }

  #object(): JsonObject {
    const object: JsonObject = {};
    this.#at += 1;
    while (this.#next() !== CLOSE_OBJECT) {
      const name = this.#string();
      setMember(object, name, this.value());
    }
    this.#at += 1;
    return object;
  }

  #list(): Json[] {
    const list: Json[] = [];
    this.#at += 1;
    while (this.#next() !== CLOSE_LIST) list.push(this.value());
    this.#at += 1;
    return list;
  }

  #string(): string {
    const start = this.#at;
    this.#at = stringEnd(this.#text, start);
    return JSON.parse(this.#text.slice(start, this.#at)) as string;
  }

  #word(): Json {
    const start = this.#at;
    while (/[\w+.-]/.test(this.#text.charAt(this.#at))) this.#at += 1;
    const word = this.#text.slice(start, this.#at);
    return INTEGER.test(word) ? integerOf(word) : (JSON.parse(word) as Json);
  }
}

/** The JSON text of a value, as JSON.stringify makes it. */
export function jsonText(value: unknown, indent = 0): string {
  try {
    return JSON.stringify(value, null, indent);
  } catch (error) {
    // JSON.stringify throws a TypeError for a bigint. Only in that case, fall back to our own
    // serializer.
    if (!(error instanceof TypeError && error.message.includes('BigInt'))) throw error;
    return write(value, '\n', ' '.repeat(indent)) ?? 'null';
  }
}

/** Returns undefined for a value that JSON omits. `line` is a newline with the indentation. */
function write(value: unknown, line: string, step: string): string | undefined {
  if (typeof value === 'bigint') return String(value);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const below = line + step;
  const isList = Array.isArray(value);
  const parts = isList
    ? value.map((item) => write(item, below, step) ?? 'null')
    : Object.entries(value).flatMap(([name, member]) => {
        const text = write(member, below, step);
        const colon = step === '' ? ':' : ': ';
        return text === undefined ? [] : [`${JSON.stringify(name)}${colon}${text}`];
      });
  const [open, close] = isList ? '[]' : '{}';
  if (parts.length === 0) return `${open}${close}`;
  return step === ''
    ? `${open}${parts.join(',')}${close}`
    : `${open}${below}${parts.join(`,${below}`)}${line}${close}`;
}
