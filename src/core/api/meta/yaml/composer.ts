// Builds a JSON value from the tokens of a YAML document, resolving aliases and merge keys.
import { jsonText } from '../exact-json.ts';
import { isJsonObject, setMember, type Json, type JsonObject } from '../object.ts';
import { YamlSyntaxError } from './cursor.ts';
import { resolvePlain, resolveTagged } from './resolve-plain.ts';
import { DEPTH_MAX, Tokenizer, type Token, type TokenKind } from './tokenizer.ts';

/**
 * The JSON size that aliases may add, which equals the body limit. A few lines could otherwise
 * expand to more than fits in memory.
 */
const ALIASED_MAX = 3 * 1024 * 1024;
/** The most duplicate keys that are reported. The first ones are kept. */
const DUPLICATES_MAX = 100;

interface Anchored {
  readonly value: Json;
  /** The approximate length as JSON. */
  readonly size: number;
  readonly depth: number;
}

/** A parser error. As upstream, its line number is one too low. */
function orderFault({ line }: Token, words: string): YamlSyntaxError {
  return new YamlSyntaxError(line === 0 ? `yaml: ${words}` : `yaml: line ${line}: ${words}`);
}

/** `indentless`: a list may have the same indentation as its key. */
type Place = 'block' | 'indentless' | 'flow';

const STANDARD = 'tag:yaml.org,2002:';
const AFTER_VALUE: readonly TokenKind[] = ['?', ':', 'block end'];

export class Composer {
  readonly #tokens: Tokenizer;
  readonly #anchors = new Map<string, Anchored | undefined>();
  readonly #tagPrefixes = new Map([
    ['!', '!'],
    ['!!', STANDARD],
  ]);
  /** A message for each duplicate key. */
  readonly duplicates: string[] = [];
  #fault: YamlSyntaxError | undefined;
  #size = 0;
  #aliased = 0;
  #depth = 0;
  /** The greatest nesting depth reached since this field was last reset. */
  #deepest = 0;

  constructor(text: string) {
    this.#tokens = new Tokenizer(text);
  }

  /** The first document; null when there is none. Throws YamlSyntaxError. */
  document(): Json {
    while (this.#at('document end')) this.#tokens.take();
    let hasDirective = false;
    for (; this.#at('directive'); hasDirective = true) this.#directive(this.#tokens.take());
    if (this.#at('document start')) this.#tokens.take();
    else if (hasDirective) {
      throw orderFault(this.#tokens.peek(), 'did not find expected <document start>');
    }
    if (this.#atOneOf(['end', 'document start', 'document end', 'directive'])) return null;
    const value = this.#node('block');
    if (this.#fault !== undefined) throw this.#fault;
    return value;
  }

  /** Throws if there is more in the document than the value that was read. */
  assertEnd(): void {
    if (this.#atOneOf(['end', 'document start', 'document end', 'directive'])) return;
    throw orderFault(this.#tokens.peek(), 'did not find expected <document start>');
  }

  /**
   * Calls `read` to interpret a value. If that fails, returns `otherwise` and defers the error
   * until the whole text has been parsed.
   */
  #understand<Value>(read: () => Value, otherwise: Value): Value {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof YamlSyntaxError)) throw error;
      this.#fault ??= error;
      return otherwise;
    }
  }

  #at(kind: TokenKind): boolean {
    return this.#tokens.peek().kind === kind;
  }

  #atOneOf(kinds: readonly TokenKind[]): boolean {
    return kinds.includes(this.#tokens.peek().kind);
  }

  #directive(token: Token): void {
    const [name, first = '', second = ''] = token.text.split(/[ \t]+/);
    if (name === 'TAG') this.#tagPrefixes.set(first, second);
    else if (name !== 'YAML') throw orderFault(token, 'found unknown directive name');
    else if (first !== '1.1') throw orderFault(token, 'found incompatible YAML document');
  }

  #node(place: Place): Json {
    const { tag, anchor } = this.#properties();
    if (anchor === undefined) return this.#content(place, { tag, hasAnchor: false });
    const before = { size: this.#size, deepest: this.#deepest };
    this.#anchors.set(anchor, undefined);
    this.#deepest = this.#depth;
    const value = this.#content(place, { tag, hasAnchor: true });
    const depth = this.#deepest - this.#depth;
    this.#anchors.set(anchor, { value, size: this.#size - before.size, depth });
    this.#deepest = Math.max(before.deepest, this.#deepest);
    return value;
  }

  #properties(): { tag: string | undefined; anchor: string | undefined } {
    let tag: string | undefined;
    let anchor: string | undefined;
    for (;;) {
      const { kind } = this.#tokens.peek();
      if (kind === 'anchor' && anchor === undefined) anchor = this.#tokens.take().text;
      else if (kind === 'tag' && tag === undefined) tag = this.#tagOf(this.#tokens.take());
      else return { tag, anchor };
    }
  }

  /** Expands a tag to its full name. The standard YAML tags keep the short prefix `!!`. */
  #tagOf(token: Token): string {
    const { text } = token;
    const [, verbatim] = /^!<(.*)>$/.exec(text) ?? [];
    const [, handle = '!', suffix = ''] = /^(![\w-]*!)?!?(.*)$/.exec(text) ?? [];
    const prefix = this.#tagPrefixes.get(handle);
    if (prefix === undefined) throw orderFault(token, 'found undefined tag handle');
    const full = verbatim ?? prefix + suffix;
    return full.startsWith(STANDARD) ? `!!${full.slice(STANDARD.length)}` : full;
  }

  #content(
    place: Place,
    { tag, hasAnchor }: { tag: string | undefined; hasAnchor: boolean },
  ): Json {
    const token = this.#tokens.peek();
    const { kind, text } = token;
    if (kind === 'plain' || kind === 'quoted') {
      this.#tokens.take();
      this.#size += text.length + 1;
      if (tag === undefined && kind === 'quoted') return text;
      return this.#understand(
        () => (tag === undefined ? resolvePlain(text) : resolveTagged(text, tag)),
        null,
      );
    }
    if (kind === 'alias') return this.#alias(this.#tokens.take().text);
    if (kind === '[') return this.#nested(() => this.#flowList());
    if (kind === '{') return this.#nested(() => this.#flowMap());
    if (kind === '-' && place === 'indentless') return this.#nested(() => this.#list('indentless'));
    if (kind === 'block list' && place !== 'flow') return this.#nested(() => this.#list('block'));
    if (kind === 'block map' && place !== 'flow') return this.#nested(() => this.#map());
    if (tag === undefined && !hasAnchor) {
      throw orderFault(token, 'did not find expected node content');
    }
    return this.#understand(() => resolveTagged('', tag ?? '!!null'), null);
  }

  #nested<Value>(read: () => Value): Value {
    this.#size += 2;
    this.#depth += 1;
    this.#deepest = Math.max(this.#deepest, this.#depth);
    const value = read();
    this.#depth -= 1;
    return value;
  }

  #alias(name: string): Json {
    const anchored = this.#anchors.get(name);
    if (anchored === undefined) {
      const isInside = this.#anchors.has(name);
      const words = `anchor '${name}' value contains itself`;
      throw new YamlSyntaxError(
        `yaml: ${isInside ? words : `unknown anchor '${name}' referenced`}`,
      );
    }
    this.#size += anchored.size;
    this.#aliased += anchored.size;
    this.#deepest = Math.max(this.#deepest, this.#depth + anchored.depth);
    if (this.#aliased > ALIASED_MAX || this.#deepest > DEPTH_MAX) {
      throw new YamlSyntaxError('yaml: document contains excessive aliasing');
    }
    return anchored.value;
  }

  #list(place: 'block' | 'indentless'): Json[] {
    if (place === 'block') this.#tokens.take();
    const items: Json[] = [];
    while (this.#at('-')) {
      this.#tokens.take();
      const isEmpty =
        this.#at('-') || (place === 'block' ? this.#at('block end') : this.#atOneOf(AFTER_VALUE));
      items.push(isEmpty ? null : this.#node('block'));
    }
    if (place === 'block') this.#close('block end', "did not find expected '-' indicator");
    return items;
  }

  #close(kind: TokenKind, words: string): void {
    const token = this.#tokens.peek();
    if (token.kind !== kind) throw orderFault(token, words);
    this.#tokens.take();
  }

  #map(): JsonObject {
    this.#tokens.take();
    const map: JsonObject = {};
    while (this.#at('?')) {
      this.#tokens.take();
      this.#member(map, { place: 'indentless', after: AFTER_VALUE });
    }
    this.#close('block end', 'did not find expected key');
    return map;
  }

  /** Reads a key and its value, after the key token `?`. */
  #member(
    map: JsonObject,
    { place, after }: { place: 'indentless' | 'flow'; after: readonly TokenKind[] },
  ): void {
    const isMerge = this.#tokens.peek().kind === 'plain' && this.#tokens.peek().text === '<<';
    const key = this.#atOneOf(after) ? null : this.#node(place);
    let value: Json = null;
    let { line } = this.#tokens.peek();
    if (this.#at(':')) {
      this.#tokens.take();
      ({ line } = this.#tokens.peek());
      if (!this.#atOneOf(after)) value = this.#node(place);
    }
    if (isMerge) this.#understand(() => merge(map, value), undefined);
    else this.#set(map, { key, value, line });
  }

  #set(map: JsonObject, { key, value, line }: { key: Json; value: Json; line: number }): void {
    const name = this.#understand(() => keyName(key, value), '');
    if (Object.hasOwn(map, name) && this.duplicates.length < DUPLICATES_MAX) {
      const shown = typeof key === 'string' ? JSON.stringify(name) : name;
      this.duplicates.push(`line ${line + 1}: key ${shown} already set in map`);
    }
    setMember(map, name, value);
  }

  #flowList(): Json[] {
    this.#tokens.take();
    const items: Json[] = [];
    for (let isFirst = true; !this.#at(']'); isFirst = false) {
      if (!isFirst) this.#close(',', "did not find expected ',' or ']'");
      if (this.#at(']')) break;
      if (this.#at('?')) items.push(this.#nested(() => this.#pair()));
      else items.push(this.#node('flow'));
    }
    this.#tokens.take();
    return items;
  }

  /** Reads a single-pair map that is written without braces inside a flow list, as in `[a: 1]`. */
  #pair(): JsonObject {
    this.#tokens.take();
    const map: JsonObject = {};
    this.#member(map, { place: 'flow', after: [':', ',', ']'] });
    return map;
  }

  #flowMap(): JsonObject {
    this.#tokens.take();
    const map: JsonObject = {};
    for (let isFirst = true; !this.#at('}'); isFirst = false) {
      if (!isFirst) this.#close(',', "did not find expected ',' or '}'");
      if (this.#at('}')) break;
      if (this.#at('?')) {
        this.#tokens.take();
        this.#member(map, { place: 'flow', after: [':', ',', '}'] });
      } else {
        const { line } = this.#tokens.peek();
        this.#set(map, { key: this.#node('flow'), value: null, line });
      }
    }
    this.#tokens.take();
    return map;
  }
}

/** Applies a merge key (`<<`). Of several maps, the first one wins. */
function merge(map: JsonObject, source: Json): void {
  const sources = Array.isArray(source) ? source.toReversed() : [source];
  for (const one of sources) {
    if (!isJsonObject(one)) {
      throw new YamlSyntaxError('yaml: map merge requires map or sequence of maps as the value');
    }
    for (const [name, value] of Object.entries(one)) setMember(map, name, value);
  }
}

/**
 * Converts YAML keys, which may be any value, to JSON property names. Throws YamlSyntaxError for a
 * null, list or map as key. `value` is only for the message.
 */
function keyName(key: Json, value: Json): string {
  if (typeof key !== 'object') return String(key);
  if (key !== null) throw new YamlSyntaxError(`yaml: invalid map key: ${goLiteral(key)}`);
  const words = `key: <nil>, value: ${goLiteral(value)}`;
  throw new YamlSyntaxError(`unsupported map key of type: %!s(<nil>), ${words}`);
}

/** Formats a value in Go syntax, as upstream's errors do. */
function goLiteral(value: Json): string {
  if (Array.isArray(value)) return `[]interface {}{${value.map(goLiteral).join(', ')}}`;
  if (!isJsonObject(value)) return value === null ? 'interface {}(nil)' : jsonText(value);
  const members = Object.entries(value).map(([key, member]) => `"${key}":${goLiteral(member)}`);
  return `map[interface {}]interface {}{${members.join(', ')}}`;
}
