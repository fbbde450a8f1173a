// A streaming YAML tokenizer, whose memory is bounded by the size of the text. Indentation becomes
// tokens too. It accepts the same syntax as upstream: YAML 1.1, but laxer inside brackets.
import { Cursor, isBreak, isSpace, YamlSyntaxError } from './cursor.ts';
import { readBlock, readPlain, readQuoted } from './read-text.ts';

export type TokenKind =
  | 'end' | 'directive' | 'document start' | 'document end' | 'block list' | 'block map' | 'block end'
  | '[' | ']' | '{' | '}' | ',' | '-' | '?' | ':' | 'alias' | 'anchor' | 'tag' | 'plain' | 'quoted'; // prettier-ignore

export interface Token {
  readonly kind: TokenKind;
  /** Line where it starts. */
  readonly line: number;
  readonly text: string;
  /** The number of brackets around it. */
  readonly level: number;
}

/** A token that turns out to be a key when a colon follows it. */
interface KeyCandidate {
  /** Number of the token among all tokens. */
  readonly token: number;
  /** True if only a key is valid at this position. */
  readonly isRequired: boolean;
  readonly at: number;
  readonly line: number;
  readonly column: number;
}

/** Deeper nesting is refused: walking it would exhaust the stack. JSON has the same bound. */
export const DEPTH_MAX = 1000;
/** The maximum length of a key without `?`, which bounds the lookahead for its colon. */
const KEY_LENGTH_MAX = 1024;
/** Consumed tokens are dropped from the queue in batches of this size. */
const TAKEN_MAX = 4096;

const DIRECTIVE =
  /%([\w-]+)[ \t]*([^#\r\n\u0085\u2028\u2029\0]*)(?:#[^\r\n\u0085\u2028\u2029\0]*)?/y;
const ANCHOR = /[&*]([\w-]+)/y;
const TAG = /!(?:<([^>\s\0]*)>|[\w;/?:@&=+$,.!~*'()[\]%-]*)/y;
const AFTER_ANCHOR = new Set(Buffer.from('?:,]}%@`'));
const NO_PLAIN_START = new Set(Buffer.from('-?:,[]{}#&*!|>\'"%@`'));

export class Tokenizer {
  readonly #cursor: Cursor;
  #queue: Token[] = [];
  /** Index of the next token in the queue. */
  #next = 0;
  /** Number of the first token in the queue. */
  #base = 0;
  /** The key candidate at each level of brackets, the outermost first. */
  readonly #candidates: (KeyCandidate | undefined)[] = [undefined];
  readonly #indents: number[] = [];
  #indent = -1;
  #allowsKey = true;

  constructor(text: string) {
    this.#cursor = new Cursor(text);
  }

  /** Returns the next token without consuming it. Throws YamlSyntaxError. */
  peek(): Token {
    for (;;) {
      const token = this.#queue[this.#next];
      if (token !== undefined && !this.#mayBeKey(token)) return token;
      this.#read();
    }
  }

  take(): Token {
    const token = this.peek();
    this.#next += 1;
    if (this.#next > TAKEN_MAX) {
      this.#queue = this.#queue.slice(this.#next);
      this.#base += this.#next;
      this.#next = 0;
    }
    return token;
  }

  get #isFlow(): boolean {
    return this.#candidates.length > 1;
  }

  /** True while a colon may still make a key of the next token. */
  #mayBeKey({ level }: Token): boolean {
    const isCandidate = this.#candidates[level]?.token === this.#base + this.#next;
    return isCandidate && this.#candidateAt(level) !== undefined;
  }

  #candidateAt(level: number): KeyCandidate | undefined {
    const candidate = this.#candidates[level];
    if (candidate === undefined) return undefined;
    const { line, at } = this.#cursor;
    if (candidate.line === line && candidate.at + KEY_LENGTH_MAX >= at) return candidate;
    this.#dropCandidate(level);
    return undefined;
  }

  #dropCandidate(level = this.#candidates.length - 1): void {
    const candidate = this.#candidates[level];
    if (candidate === undefined) return;
    if (candidate.isRequired) throw this.#cursor.fault("could not find expected ':'");
    this.#candidates[level] = undefined;
  }

  #noteCandidate(): void {
    if (!this.#allowsKey) return;
    this.#dropCandidate();
    const { at, line, column } = this.#cursor;
    const isRequired = !this.#isFlow && this.#indent === column;
    const token = this.#base + this.#queue.length;
    this.#candidates[this.#candidates.length - 1] = { token, isRequired, at, line, column };
  }

  #push(kind: TokenKind, text = '', line = this.#cursor.line): void {
    this.#queue.push({ kind, line, text, level: this.#candidates.length - 1 });
  }

  #insert(kind: TokenKind, { token, line }: KeyCandidate): void {
    const level = this.#candidates.length - 1;
    this.#queue.splice(token - this.#base, 0, { kind, line, text: '', level });
  }

  /** Reads the next token, plus the block start and end tokens that its indentation implies. */
  #read(): void {
    this.#skipToToken();
    const cursor = this.#cursor;
    this.#closeBlocks(cursor.column);
    if (cursor.isEnd) return this.#readEnd();
    if (cursor.column === 0 && cursor.code() === 37) return this.#readDirective();
    if (cursor.isDocumentMark) return this.#readDocumentMark();
    const character = cursor.text[cursor.at] ?? '';
    const isBeforeSpace = isSpace(cursor.code(1));
    if (character === '[' || character === '{') return this.#open(character);
    if (character === ']' || character === '}') return this.#close(character);
    if (character === ',') return this.#comma();
    if (character === '-' && isBeforeSpace) return this.#dash();
    if (character === '?' && (this.#isFlow || isBeforeSpace)) return this.#questionMark();
    if (character === ':' && (this.#isFlow || isBeforeSpace)) return this.#colon();
    this.#readNode(character, isBeforeSpace);
  }

  #skipToToken(): void {
    const cursor = this.#cursor;
    for (;;) {
      while (cursor.code() === 32 || (cursor.code() === 9 && (this.#isFlow || !this.#allowsKey))) {
        cursor.at += 1;
      }
      if (cursor.code() === 35) while (!cursor.isEnd && !isBreak(cursor.code())) cursor.at += 1;
      if (!isBreak(cursor.code())) return;
      cursor.takeBreak();
      if (!this.#isFlow) this.#allowsKey = true;
    }
  }

  #openBlock(column: number, kind: 'block list' | 'block map', key?: KeyCandidate): void {
    if (this.#isFlow || this.#indent >= column) return;
    this.#indents.push(this.#indent);
    this.#indent = column;
    this.#checkDepth();
    if (key === undefined) this.#push(kind);
    else this.#insert(kind, key);
  }

  #closeBlocks(column: number): void {
    if (this.#isFlow) return;
    while (this.#indent > column) {
      this.#push('block end');
      this.#indent = this.#indents.pop() ?? -1;
    }
  }

  #checkDepth(): void {
    if (this.#indents.length + this.#candidates.length <= DEPTH_MAX) return;
    throw new YamlSyntaxError(`yaml: exceeded max depth of ${DEPTH_MAX}`);
  }

  #readEnd(): void {
    this.#cursor.endLine();
    this.#closeBlocks(-1);
    this.#dropCandidate();
    this.#allowsKey = false;
    this.#push('end');
  }

  #readDirective(): void {
    this.#closeBlocks(-1);
    this.#dropCandidate();
    this.#allowsKey = false;
    const [, name, rest = ''] = this.#cursor.match(DIRECTIVE) ?? [];
    if (name === undefined) throw this.#cursor.fault('could not find expected directive name');
    this.#push('directive', `${name} ${rest.trim()}`);
  }

  #readDocumentMark(): void {
    this.#closeBlocks(-1);
    this.#dropCandidate();
    this.#allowsKey = false;
    this.#push(this.#cursor.code() === 45 ? 'document start' : 'document end');
    this.#cursor.at += 3;
  }

  #open(bracket: '[' | '{'): void {
    this.#noteCandidate();
    this.#mark(bracket);
    this.#candidates.push(undefined);
    this.#checkDepth();
    this.#allowsKey = true;
  }

  #close(bracket: ']' | '}'): void {
    this.#dropCandidate();
    if (this.#isFlow) this.#candidates.pop();
    this.#allowsKey = false;
    this.#mark(bracket);
  }

  #comma(): void {
    this.#dropCandidate();
    this.#allowsKey = true;
    this.#mark(',');
  }

  #mark(kind: TokenKind): void {
    this.#push(kind);
    this.#cursor.at += 1;
  }

  #dash(): void {
    if (!this.#isFlow) {
      this.#demandKeyAllowed('block sequence entries');
      this.#openBlock(this.#cursor.column, 'block list');
    }
    this.#dropCandidate();
    this.#allowsKey = true;
    this.#mark('-');
  }

  #questionMark(): void {
    if (!this.#isFlow) {
      this.#demandKeyAllowed('mapping keys');
      this.#openBlock(this.#cursor.column, 'block map');
    }
    this.#dropCandidate();
    this.#allowsKey = !this.#isFlow;
    this.#mark('?');
  }

  #colon(): void {
    const level = this.#candidates.length - 1;
    const key = this.#candidateAt(level);
    if (key !== undefined) {
      this.#insert('?', key);
      this.#openBlock(key.column, 'block map', key);
      this.#candidates[level] = undefined;
      this.#allowsKey = false;
    } else {
      if (!this.#isFlow) {
        this.#demandKeyAllowed('mapping values');
        this.#openBlock(this.#cursor.column, 'block map');
      }
      this.#allowsKey = !this.#isFlow;
    }
    this.#mark(':');
  }

  #demandKeyAllowed(what: string): void {
    if (!this.#allowsKey) throw this.#cursor.fault(`${what} are not allowed in this context`);
  }

  #readNode(character: string, isBeforeSpace: boolean): void {
    const cursor = this.#cursor;
    const { line } = cursor;
    if ((character === '|' || character === '>') && !this.#isFlow) {
      this.#dropCandidate();
      this.#allowsKey = true;
      return this.#push('quoted', readBlock(cursor, this.#indent), line);
    }
    if (character === '*' || character === '&') return this.#readAnchor(character);
    if (character === '!') return this.#readTag();
    if (character === '"' || character === "'") {
      this.#noteCandidate();
      this.#allowsKey = false;
      return this.#push('quoted', readQuoted(cursor), line);
    }
    const startsText =
      !NO_PLAIN_START.has(cursor.code()) ||
      (character === '-' && !isBeforeSpace) ||
      (!this.#isFlow && (character === '?' || character === ':') && !isBeforeSpace);
    if (!startsText || character === '\t') {
      throw cursor.fault('found character that cannot start any token');
    }
    this.#noteCandidate();
    const { text, endsLine } = readPlain(cursor, { indent: this.#indent, isFlow: this.#isFlow });
    this.#allowsKey = endsLine;
    this.#push('plain', text, line);
  }

  #readAnchor(character: '*' | '&'): void {
    this.#noteCandidate();
    this.#allowsKey = false;
    const cursor = this.#cursor;
    const name = cursor.match(ANCHOR)?.[1];
    const isWhole = isSpace(cursor.code()) || AFTER_ANCHOR.has(cursor.code());
    if (name === undefined || !isWhole) {
      throw cursor.fault('did not find expected alphabetic or numeric character');
    }
    this.#push(character === '*' ? 'alias' : 'anchor', name);
  }

  #readTag(): void {
    this.#noteCandidate();
    this.#allowsKey = false;
    const cursor = this.#cursor;
    const tag = cursor.match(TAG);
    if (!isSpace(cursor.code())) {
      throw cursor.fault('did not find expected whitespace or line break');
    }
    this.#push('tag', tag?.[0] ?? '');
  }
}
