// Reads tokens for the parser, with the error messages and recovery of upstream's generated parser:
// it skips one extra token, or assumes one missing token, before it gives up.
import type { CelFault } from './faults.ts';
import type { Token } from './tokenize.ts';

/** The rule that was being read does not match. */
export class GrammarMismatchError extends Error {}

/** Parsing stops after this many errors. */
const FAULTS_MAX = 30;

const STARTS = "'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER";
export const EXPECTED_EXPRESSION_TOKENS = `{'[', '{', '(', '.', '-', '!', ${STARTS}}`;
export const EXPECTED_EXPRESSION_OR_END_TOKENS = `{'[', '{', '(', ')', '.', '-', '!', ${STARTS}}`;

const OPERATORS: ReadonlySet<string> = new Set([
  '==',
  '!=',
  'in',
  '<',
  '<=',
  '>=',
  '>',
  '&&',
  '||',
  '[',
  '.',
  '-',
  '?',
  '+',
  '*',
  '/',
  '%',
]);
const CLOSERS: ReadonlySet<string> = new Set([')', ']', '}', ',', ':']);

export class TokenReader {
  readonly faults: CelFault[];
  readonly #tokens: readonly Token[];
  #next = 0;
  /** Set after an error until a token fits, so that one mistake is reported once. */
  #isRecovering = false;
  /** The closing symbols of the open brackets. */
  readonly #ends: string[] = [];

  constructor(tokens: readonly Token[], faults: CelFault[]) {
    this.#tokens = tokens;
    this.faults = faults;
  }

  get token(): Token {
    return this.peek(0);
  }

  peek(ahead: number): Token {
    const token = this.#tokens[this.#next + ahead] ?? this.#tokens.at(-1);
    if (!token) throw new Error('no tokens');
    return token;
  }

  is(symbol: string, ahead = 0): boolean {
    const { type, text } = this.peek(ahead);
    return type === 'symbol' && text === symbol;
  }

  take(): Token {
    const { token } = this;
    this.#isRecovering = false;
    this.#next += 1;
    return token;
  }

  takeIf(symbol: string): Token | undefined {
    return this.is(symbol) ? this.take() : undefined;
  }

  /** Reads what is between brackets. */
  within<T>(end: string, read: () => T): T {
    this.#ends.push(end);
    try {
      return read();
    } finally {
      this.#ends.pop();
    }
  }

  /**
   * Consumes the expected symbol. With `follows`, if the symbol is absent and the next token ends
   * an operand, it reports the symbol as missing and continues.
   */
  expect(symbol: string, follows = false): Token {
    if (this.is(symbol)) return this.take();
    const { token } = this;
    if (this.is(symbol, 1)) {
      this.report(`extraneous input '${token.text}' expecting '${symbol}'`);
      this.#next += 1;
      return this.take();
    }
    if (follows && this.#endsOperand(token)) {
      this.report(`missing '${symbol}' at '${token.text}'`);
      return token;
    }
    return this.mismatch(`'${symbol}'`);
  }

  /** Stops the rule that is being read. */
  mismatch(expected: string): never {
    this.report(`mismatched input '${this.token.text}' expecting ${expected}`);
    throw new GrammarMismatchError();
  }

  /**
   * Reports and skips the current token if the next token starts an operand. Returns true if it
   * did.
   */
  skipOne(expected: string): boolean {
    if (!startsOperand(this.peek(1)) || this.token.type === 'end') return false;
    this.report(`extraneous input '${this.token.text}' expecting ${expected}`);
    this.#next += 1;
    return true;
  }

  report(message: string, offset = this.token.offset): void {
    if (!this.#isRecovering) this.faults.push({ message: `Syntax error: ${message}`, offset });
    this.#isRecovering = true;
    if (this.faults.length > FAULTS_MAX) throw new Error('too many syntax errors');
  }

  /** Skips to the end of the operand after a mismatch. */
  recover(): void {
    while (!this.#endsOperand(this.token)) this.#next += 1;
  }

  #endsOperand({ type, text }: Token): boolean {
    if (type === 'end') return true;
    if (type !== 'symbol') return false;
    return OPERATORS.has(text) || (CLOSERS.has(text) && this.#ends.some((end) => end === text));
  }
}

/** True when a token can start an expression. */
export function startsOperand({ type, text }: Token): boolean {
  if (type === 'symbol') {
    return ['[', '{', '(', '.', '-', '!', 'true', 'false', 'null'].includes(text);
  }
  return type !== 'end' && type !== 'quoted-identifier';
}
