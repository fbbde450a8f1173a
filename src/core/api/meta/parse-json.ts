// Parses JSON for the API server. The fast JSON.parse runs first. Only if something is wrong does a
// slower scan find the error that Go's decoder would report, or the duplicate keys.
import { readExact, ROUNDED_DIGITS_MIN, stringEnd } from './exact-json.ts';
import { goQuote } from './go-quote.ts';
import type { Json } from './object.ts';

/** The text is no JSON; the message is that of Go's decoder. */
export class JsonSyntaxError extends Error {
  override name = 'JsonSyntaxError';
}

/** Deeper nesting is refused: walking it would exhaust the stack. */
const DEPTH_MAX = 1000;

/** Matches an escaped surrogate. Other formats cannot represent an unpaired one. */
const HALF_CHARACTER = /\\u[dD][89a-fA-F]/;

/** Replaces each lone surrogate with U+FFFD, as Go does. */
function wellFormed(value: Json): Json {
  if (typeof value === 'string') return value.toWellFormed();
  if (Array.isArray(value)) return value.map(wellFormed);
  if (typeof value !== 'object' || value === null) return value;
  const members = Object.entries(value).map(([name, member]) => [
    name.toWellFormed(),
    wellFormed(member as Json),
  ]);
  return Object.fromEntries(members) as Json;
}

/** The value of a JSON text. Throws JsonSyntaxError. */
export function parseJson(text: string): Json {
  const { depth, hasLongNumber } = shapeOf(text);
  if (depth > DEPTH_MAX) throw new JsonSyntaxError('exceeded max depth');
  try {
    const parsed = JSON.parse(text) as Json;
    const value = hasLongNumber ? readExact(text) : parsed;
    return HALF_CHARACTER.test(text) ? wellFormed(value) : value;
  } catch (error) {
    scan(text, () => {});
    throw new JsonSyntaxError(error instanceof Error ? error.message : String(error));
  }
}

const QUOTE = 34;

interface Shape {
  /** How many members all objects of the text have, counting duplicates. */
  readonly members: number;
  readonly depth: number;
  /** True when there is a number with so many digits that JSON.parse may round it. */
  readonly hasLongNumber: boolean;
}

function shapeOf(text: string): Shape {
  let members = 0;
  let depth = 0;
  let deepest = 0;
  let digits = 0;
  let longest = 0;
  for (let index = 0; index < text.length; index += 1) {
    const code = text.charCodeAt(index);
    if (code === QUOTE) index = stringEnd(text, index) - 1;
    else if (code === 0x3a) members += 1;
    else if (code === 0x7b || code === 0x5b) {
      depth += 1;
      if (depth > deepest) deepest = depth;
    } else if (code === 0x7d || code === 0x5d) depth -= 1;
    else if (code >= 0x30 && code <= 0x39) {
      digits += 1;
      if (digits > longest) longest = digits;
      continue;
    }
    digits = 0;
  }
  return { members, depth: deepest, hasLongNumber: longest >= ROUNDED_DIGITS_MIN };
}

function countMembers(value: Json): number {
  if (typeof value !== 'object' || value === null) return 0;
  let count = 0;
  if (Array.isArray(value)) {
    for (const item of value) count += countMembers(item);
    return count;
  }
  for (const key in value) count += 1 + countMembers(value[key] as Json);
  return count;
}

/** A property or list item in the text. It links to its parent, because paths may be long. */
export class JsonMember {
  readonly parent: JsonMember | undefined;
  readonly key: string | number;
  /** True when the object had a member of that name before. */
  readonly duplicate: boolean;

  constructor(parent: JsonMember | undefined, key: string | number, duplicate = false) {
    this.parent = parent;
    this.key = key;
    this.duplicate = duplicate;
  }

  /** Names and list positions from the root. */
  get path(): readonly (string | number)[] {
    const path = [this.key];
    for (let place = this.parent; place; place = place.parent) path.push(place.key);
    return path.reverse();
  }
}

/** The limit of unknown and duplicate fields that are reported, as upstream. */
export const FIELD_WARNINGS_MAX = 100;

/**
 * Lists all properties of a valid JSON text in order, or none if a quick count shows no duplicate
 * keys. `value` is the parsed text.
 */
export function membersIfDuplicate(text: string, value: Json): readonly JsonMember[] {
  if (shapeOf(text).members === countMembers(value)) return [];
  const members: JsonMember[] = [];
  scan(text, (member) => members.push(member));
  return members;
}

interface Frame {
  readonly close: '}' | ']';
  readonly keys: Set<string>;
  /** The position of the list or object; absent at the root. */
  readonly place: JsonMember | undefined;
  /** The current member of an object. */
  member: JsonMember | undefined;
  /** Position of the current item of a list. */
  at: number;
}

type Expectation = 'value' | 'item' | 'firstKey' | 'key' | 'end';

const SPACE = /[ \t\r\n]*/y;
const NUMBER = /-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?/y;
const LITERAL = /true|false|null/y;
const STRING = /"(?:[ !#-[\]-\uffff]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*"/y;

/** Walks a JSON text; reports its members, or throws what Go would say about it. */
class Scanner {
  readonly #text: string;
  readonly #onMember: (member: JsonMember) => void;
  readonly #frames: Frame[] = [];
  #position = 0;

  constructor(text: string, onMember: (member: JsonMember) => void) {
    this.#text = text;
    this.#onMember = onMember;
  }

  run(): void {
    let expectation: Expectation = 'value';
    for (;;) {
      this.#take(SPACE);
      expectation = expectation === 'end' ? this.#afterValue() : this.#next(expectation);
      if (expectation === 'end' && this.#frames.length === 0) break;
    }
    this.#take(SPACE);
    if (this.#position < this.#text.length) this.#unexpected('after top-level value');
  }

  #take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#position;
    const found = pattern.exec(this.#text)?.[0];
    this.#position += found?.length ?? 0;
    return found;
  }

  #unexpected(where: string): never {
    const code = this.#text.codePointAt(this.#position);
    if (code === undefined) throw new JsonSyntaxError('unexpected end of JSON input');
    // Go reports the first byte of the character.
    const [byte = 0] = Buffer.from(String.fromCodePoint(code), 'utf8');
    const shown = byte === 0x27 ? "'\\''" : byte === 0x22 ? `'"'` : quoteByte(byte);
    throw new JsonSyntaxError(`invalid character ${shown} ${where}`);
  }

  #next(expectation: Exclude<Expectation, 'end'>): Expectation {
    const character = this.#text[this.#position];
    if (character === ']' && expectation === 'item') return this.#close();
    if (character === '}' && expectation === 'firstKey') return this.#close();
    if (expectation === 'firstKey' || expectation === 'key') return this.#key(character);
    if (character === '{') return this.#open('}');
    if (character === '[') return this.#open(']');
    this.#scalar(character);
    return 'end';
  }

  #open(close: '}' | ']'): Expectation {
    this.#position += 1;
    const above = this.#frames.at(-1);
    const place = above && (above.member ?? new JsonMember(above.place, above.at));
    this.#frames.push({ close, keys: new Set(), place, member: undefined, at: 0 });
    return close === '}' ? 'firstKey' : 'item';
  }

  #close(): Expectation {
    this.#position += 1;
    this.#frames.pop();
    return 'end';
  }

  #key(character: string | undefined): Expectation {
    if (character !== '"') this.#unexpected('looking for beginning of object key string');
    const key = JSON.parse(this.#string()) as string;
    const frame = this.#frames.at(-1);
    this.#take(SPACE);
    if (this.#text[this.#position] !== ':') this.#unexpected('after object key');
    this.#position += 1;
    if (frame !== undefined) {
      frame.member = new JsonMember(frame.place, key, frame.keys.has(key));
      frame.keys.add(key);
      this.#onMember(frame.member);
    }
    return 'value';
  }

  #afterValue(): Expectation {
    const frame = this.#frames.at(-1);
    const character = this.#text[this.#position];
    if (frame === undefined) return 'end';
    if (character === frame.close) return this.#close();
    const where = frame.close === '}' ? 'after object key:value pair' : 'after array element';
    if (character !== ',') this.#unexpected(where);
    this.#position += 1;
    if (frame.close === '}') return 'key';
    frame.at += 1;
    return 'value';
  }

  #string(): string {
    const found = this.#take(STRING);
    if (found !== undefined) return found;
    // Find the first invalid character.
    const good = /"(?:[ !#-[\]-\uffff]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*/y;
    this.#take(good);
    if (this.#text[this.#position] !== '\\') this.#unexpected('in string literal');
    this.#position += 1;
    if (this.#text[this.#position] !== 'u') this.#unexpected('in string escape code');
    this.#take(/u[0-9a-fA-F]*/y);
    return this.#unexpected('in \\u hexadecimal character escape');
  }

  #scalar(character: string | undefined): void {
    if (character === '"') this.#string();
    else if (character !== undefined && /[tfn]/.test(character)) this.#literal(character);
    else if (character === undefined || !/[-0-9]/.test(character)) {
      this.#unexpected('looking for beginning of value');
    } else if (this.#take(NUMBER) === undefined) {
      this.#position += 1;
      this.#unexpected('in numeric literal');
    } else this.#numberEnd();
  }

  /**
   * Throws if a decimal point or an exponent follows the number just read, because that means its
   * digits are missing.
   */
  #numberEnd(): void {
    const broken = this.#take(/\.|[eE][+-]?/y);
    if (broken === '.') this.#unexpected('after decimal point in numeric literal');
    if (broken !== undefined) this.#unexpected('in exponent of numeric literal');
  }

  #literal(character: string): void {
    if (this.#take(LITERAL) !== undefined) return;
    const word = character === 't' ? 'true' : character === 'f' ? 'false' : 'null';
    let matched = 0;
    while (this.#text[this.#position] === word[matched]) {
      matched += 1;
      this.#position += 1;
    }
    this.#unexpected(`in literal ${word} (expecting '${word[matched] ?? ''}')`);
  }
}

function quoteByte(byte: number): string {
  return `'${goQuote(String.fromCharCode(byte)).slice(1, -1)}'`;
}

function scan(text: string, onMember: (member: JsonMember) => void): void {
  new Scanner(text, onMember).run();
}
