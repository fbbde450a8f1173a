// Reads plain, quoted and block scalars of YAML in a single pass.
import { isBlank, isBreak, isSpace, type Cursor } from './cursor.ts';

const HASH = 35;
const TAB = 9;

/** The context of a scalar. */
export interface ScalarContext {
  /** The column of the enclosing collection, or -1 at the top level. */
  readonly indent: number;
  /** Between brackets or braces. */
  readonly isFlow: boolean;
}

interface Gap {
  /** The folded white space that becomes part of the scalar. */
  readonly text: string;
  readonly hasBreak: boolean;
}

/**
 * Folds the white space between words: one line break becomes a space; of several, one is dropped.
 */
function takeGap(cursor: Cursor, checkLine: () => void = () => {}): Gap {
  const start = cursor.at;
  cursor.skipBlanks();
  if (!isBreak(cursor.code()))
    return { text: cursor.text.slice(start, cursor.at), hasBreak: false };
  const first = cursor.takeBreak();
  const more = takeBreaks(cursor, checkLine);
  const text = first === '\n' ? more || ' ' : first + more;
  return { text, hasBreak: true };
}

function takeBreaks(cursor: Cursor, checkLine: () => void): string {
  const breaks: string[] = [];
  for (;;) {
    while (isBlank(cursor.code())) {
      checkLine();
      cursor.at += 1;
    }
    if (!isBreak(cursor.code())) return breaks.join('');
    breaks.push(cursor.takeBreak());
  }
}

const FLOW_INDICATORS = new Set(Buffer.from(',?[]{}'));
const COLON = 58;

function plainWordEnd(cursor: Cursor, isFlow: boolean): number {
  const { text } = cursor;
  let end = cursor.at;
  for (let code = text.charCodeAt(end); !isSpace(code); code = text.charCodeAt(end)) {
    if (code === COLON && isSpace(text.charCodeAt(end + 1))) break;
    if (isFlow && FLOW_INDICATORS.has(code)) break;
    end += 1;
  }
  return end;
}

/** Reads a plain scalar, and reports whether a line break follows it. */
export function readPlain(
  cursor: Cursor,
  { indent, isFlow }: ScalarContext,
): { text: string; endsLine: boolean } {
  const parts: string[] = [];
  let gap: Gap = { text: '', hasBreak: false };
  const checkLine = () => {
    if (cursor.column > indent || cursor.code() !== TAB) return;
    throw cursor.fault('found a tab character that violates indentation');
  };
  while (!cursor.isDocumentMark && cursor.code() !== HASH) {
    const end = plainWordEnd(cursor, isFlow);
    if (end > cursor.at) {
      parts.push(gap.text, cursor.take(end));
      gap = { text: '', hasBreak: false };
    }
    if (cursor.isEnd || !isSpace(cursor.code())) break;
    gap = takeGap(cursor, checkLine);
    if (!isFlow && cursor.column <= indent) break;
  }
  return { text: parts.join(''), endsLine: gap.hasBreak };
}

const QUOTE = 39;
const DOUBLE_QUOTE = 34;
const BACKSLASH = 92;

/** Reads a quoted scalar. The cursor is at its opening quote. */
export function readQuoted(cursor: Cursor): string {
  const close = cursor.code();
  const isDouble = close === DOUBLE_QUOTE;
  const parts: string[] = [];
  cursor.at += 1;
  for (;;) {
    if (cursor.isDocumentMark) throw cursor.fault('found unexpected document indicator');
    if (cursor.isEnd) throw cursor.fault('found unexpected end of stream');
    let end = cursor.at;
    let code = cursor.code();
    while (!isSpace(code) && code !== close && !(isDouble && code === BACKSLASH)) {
      end += 1;
      code = cursor.text.charCodeAt(end);
    }
    parts.push(cursor.take(end));
    if (code === close) {
      cursor.at += 1;
      if (isDouble || cursor.code() !== QUOTE) return parts.join('');
      parts.push("'");
      cursor.at += 1;
    } else if (code === BACKSLASH) parts.push(readEscape(cursor));
    else if (!cursor.isEnd) parts.push(takeGap(cursor).text);
  }
}

const ESCAPES: Readonly<Record<string, string>> = {
  '0': '\0', a: '\x07', b: '\b', t: '\t', '\t': '\t', n: '\n', v: '\v', f: '\f', r: '\r', e: '\x1b',
  ' ': ' ', '"': '"', "'": "'", '\\': '\\', N: '\x85', _: '\xa0', L: '\u2028', P: '\u2029',
}; // prettier-ignore
const CODE_LENGTHS: Readonly<Record<string, number>> = { x: 2, u: 4, U: 8 };

function readEscape(cursor: Cursor): string {
  if (isBreak(cursor.code(1))) {
    cursor.at += 1;
    cursor.takeBreak();
    return takeBreaks(cursor, () => {});
  }
  const letter = String.fromCharCode(cursor.code(1));
  const length = CODE_LENGTHS[letter];
  if (length === undefined) {
    const meaning = ESCAPES[letter];
    if (meaning === undefined) throw cursor.fault('found unknown escape character');
    cursor.at += 2;
    return meaning;
  }
  cursor.at += 2;
  const digits = cursor.text.slice(cursor.at, cursor.at + length);
  if (!/^[0-9a-fA-F]+$/.test(digits) || digits.length < length) {
    throw cursor.fault('did not find expected hexdecimal number');
  }
  const code = Number.parseInt(digits, 16);
  if ((code >= 0xd800 && code <= 0xdfff) || code > 0x10ffff) {
    throw cursor.fault('found invalid Unicode character escape code');
  }
  cursor.at += length;
  return String.fromCodePoint(code);
}

const BLOCK_HEADER = /[|>](?:([+-])([0-9])?|([0-9])([+-])?)?/y;

/** Reads a block scalar (`|` or `>`). */
export function readBlock(cursor: Cursor, parentIndent: number): string {
  const isFolded = cursor.code() === 62;
  const [, sign, digit, digitFirst, signLast] = cursor.match(BLOCK_HEADER) ?? [];
  const chomping = sign ?? signLast;
  const deeper = digit ?? digitFirst;
  if (deeper === '0') throw cursor.fault('found an indentation indicator equal to 0');
  cursor.skipBlanks();
  if (cursor.code() === HASH) while (!cursor.isEnd && !isBreak(cursor.code())) cursor.at += 1;
  if (!cursor.isEnd) {
    if (!isBreak(cursor.code())) throw cursor.fault('did not find expected comment or line break');
    cursor.takeBreak();
  }
  const given = deeper === undefined ? 0 : Math.max(parentIndent, 0) + Number(deeper);
  const start = takeEmptyLines(cursor, given);
  const indent = given || Math.max(start.deepest, parentIndent + 1, 1);
  const lines = takeLines(cursor, { indent, isFolded, breaks: start.breaks });
  if (chomping === '-') return lines.text;
  return lines.text + lines.lastBreak + (chomping === '+' ? lines.breaks : '');
}

/**
 * Consumes empty lines. If `indent` is 0 (not yet known), `deepest` is the largest indentation that
 * was seen.
 */
function takeEmptyLines(cursor: Cursor, indent: number): { breaks: string; deepest: number } {
  const breaks: string[] = [];
  let deepest = 0;
  for (;;) {
    while ((indent === 0 || cursor.column < indent) && cursor.code() === 32) cursor.at += 1;
    deepest = Math.max(deepest, cursor.column);
    if ((indent === 0 || cursor.column < indent) && cursor.code() === TAB) {
      throw cursor.fault('found a tab character where an indentation space is expected');
    }
    if (!isBreak(cursor.code())) return { breaks: breaks.join(''), deepest };
    breaks.push(cursor.takeBreak());
  }
}

function takeLines(
  cursor: Cursor,
  { indent, isFolded, breaks }: { indent: number; isFolded: boolean; breaks: string },
): { text: string; lastBreak: string; breaks: string } {
  const parts: string[] = [];
  let lastBreak = '';
  let after = breaks;
  let wasBlank = false;
  while (cursor.column === indent && !cursor.isEnd) {
    const startsBlank = isBlank(cursor.code());
    const folds = isFolded && lastBreak === '\n' && !wasBlank && !startsBlank;
    parts.push(folds ? (after === '' ? ' ' : '') : lastBreak, after);
    wasBlank = startsBlank;
    let end = cursor.at;
    while (end < cursor.text.length - 1 && !isBreak(cursor.text.charCodeAt(end))) end += 1;
    parts.push(cursor.take(end));
    lastBreak = cursor.isEnd ? '' : cursor.takeBreak();
    after = takeEmptyLines(cursor, indent).breaks;
  }
  return { text: parts.join(''), lastBreak, breaks: after };
}
