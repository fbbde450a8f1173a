// Parses a JSON response as its bytes arrive. A large list is parsed item by item, because a server
// may ignore `limit`: as one string, it would block the process for seconds, or exceed V8's limit.
import { parseExact } from '../../api/meta/exact-json.ts';
import { isJsonObject, type Json, type JsonObject } from '../../api/meta/object.ts';

/** A response up to this size is parsed at once, which is faster and takes about 10 ms. */
const WHOLE_BYTES_MAX = 2 ** 20;
/** Enough of the text before a `[` to see whether it belongs to the key `items`. */
const KEY_BYTES = 64;
const ITEMS_KEY = /[{,]\s*"items"\s*:\s*\[$/;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPEN_LIST = 0x5b;
const CLOSE_LIST = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
/** The items are the objects inside the list inside the response's object. */
const LIST_DEPTH = 2;

/** `push` and `end` throw SyntaxError. */
export class ListParser {
  readonly #onItem: (item: JsonObject) => Json;
  /** The bytes that have arrived before the response turned out to be large. */
  #early: Buffer[] | undefined = [];
  #earlyBytes = 0;
  /** The text outside the items. A `0` stands for each item, to keep it valid JSON. */
  readonly #envelope: Buffer[] = [];
  #item: Buffer[] | undefined;
  readonly #items: Json[] = [];
  #depth = 0;
  #isInItems = false;
  #isInString = false;
  #isEscaped = false;

  /** `onItem` can replace an item of a large list at once, so that the original is not kept. */
  constructor(onItem: (item: JsonObject) => Json = (item) => item) {
    this.#onItem = onItem;
  }

  push(chunk: Buffer): void {
    const early = this.#early;
    if (!early) return this.#scan(chunk);
    early.push(chunk);
    this.#earlyBytes += chunk.length;
    if (this.#earlyBytes <= WHOLE_BYTES_MAX) return;
    this.#early = undefined;
    for (const bytes of early) this.#scan(bytes);
  }

  end(): Json {
    const value = parse(this.#early ?? this.#envelope);
    if (this.#items.length === 0) return value;
    const places = isJsonObject(value) ? value['items'] : undefined;
    if (!Array.isArray(places) || places.length !== this.#items.length) {
      throw new SyntaxError('the list has items that are not objects');
    }
    return { ...(value as JsonObject), items: this.#items };
  }

  #scan(chunk: Buffer): void {
    let start = 0;
    const keepUpTo = (end: number) => {
      const bytes = chunk.subarray(start, end);
      // The envelope gets copies, because a part of a chunk would keep all of it in memory.
      if (this.#item) this.#item.push(bytes);
      else this.#envelope.push(Buffer.from(bytes));
      start = end;
    };
    for (let at = this.#nextBracket(chunk, 0); at >= 0; at = this.#nextBracket(chunk, at + 1)) {
      const byte = chunk[at];
      if (byte === OPEN_OBJECT || byte === OPEN_LIST) {
        this.#depth++;
        if (this.#depth === LIST_DEPTH && byte === OPEN_LIST) {
          keepUpTo(at + 1);
          this.#isInItems = ITEMS_KEY.test(this.#envelopeEnd());
        } else if (this.#depth === LIST_DEPTH + 1 && this.#isInItems && byte === OPEN_OBJECT) {
          keepUpTo(at);
          this.#item = [];
        }
      } else if (--this.#depth < LIST_DEPTH) this.#isInItems = false;
      else if (this.#depth === LIST_DEPTH && this.#item) {
        keepUpTo(at + 1);
        this.#items.push(this.#onItem(parse(this.#item) as JsonObject));
        this.#item = undefined;
        this.#envelope.push(PLACEHOLDER);
      }
    }
    keepUpTo(chunk.length);
  }

  /** The position of the next bracket or brace outside a string, or -1. */
  #nextBracket(chunk: Buffer, from: number): number {
    for (let at = from; at < chunk.length; at++) {
      const byte = chunk[at];
      if (this.#isEscaped) this.#isEscaped = false;
      else if (byte === QUOTE) this.#isInString = !this.#isInString;
      else if (this.#isInString) this.#isEscaped = byte === BACKSLASH;
      else if (byte === OPEN_OBJECT || byte === CLOSE_OBJECT) return at;
      else if (byte === OPEN_LIST || byte === CLOSE_LIST) return at;
    }
    return -1;
  }

  #envelopeEnd(): string {
    const bytes = Buffer.concat(this.#envelope.slice(-KEY_BYTES));
    return bytes.subarray(-KEY_BYTES).toString('latin1');
  }
}

const PLACEHOLDER = Buffer.from('0');

const parse = (parts: Buffer[]) => parseExact(Buffer.concat(parts).toString()) as Json;
