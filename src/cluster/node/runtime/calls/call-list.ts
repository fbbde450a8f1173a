// Builds a list of system calls for the program in machine-code.ts: a small assembler with labels,
// words for results and a message for each call that may fail.
import { assert } from '../../../../core/base/pure/assert.ts';
import { callNumber, type CallName } from './linux-calls.ts';
import { ERROR_TEXT_BYTES, errorTextsAddress, LIST_ADDRESS } from './machine-code.ts';

/** A reference to an eight-byte word whose value is known only when the program runs. */
export interface Word {
  readonly word: number;
}

/** A jump target in the list. */
export interface JumpLabel {
  entry: number | undefined;
}

/** A constant (number or address), or the value of a word at run time. */
export type Argument = number | Word;

export interface CallOptions {
  /** Receives the result. */
  readonly result?: Word;
  /**
   * Where execution continues after an error: at the next call, or at a label. If absent, the
   * program prints `failure` with the kernel's error text and exits.
   */
  readonly onError?: 'continue' | JumpLabel;
  readonly failure?: string;
  /** Where execution continues if the call returns 0. Defaults to the next call. */
  readonly onZero?: JumpLabel;
  /** Where execution continues after a positive result. Defaults to the next call. */
  readonly onPositive?: JumpLabel;
}

export interface SyscallListOptions {
  readonly architecture?: NodeJS.Architecture;
  /** Descriptor for messages about failures. */
  readonly errors: number;
  /** A marker appended to error messages, for whoever parses them. */
  readonly errorMark?: string;
}

/** The exit code after a failed call. */
const FAILURE_EXIT_CODE = 125;

const WORD_BYTES = 8;
const ENTRY_WORDS = 11;
/** The index of the entry's word that holds the address for the result. */
const RESULT = 7;
/**
 * The index of an entry's first jump target. The three targets specify where to continue after an
 * error, after a result of 0 and after a positive result.
 */
const NEXT = 8;
const SUM = -1;
const ALL_BITS = -1;
const LOW_HALF = 0xffff_ffff;

/** A jump target: an entry number, or a label that may be placed later. */
type Place = number | JumpLabel;

export class SyscallList {
  readonly #architecture: NodeJS.Architecture;
  /** Each word is stored as two 32-bit halves, because each BigInt would be an allocation. */
  #code = new Int32Array(2 * ENTRY_WORDS * 128);
  #entries = 0;
  /** Three jump targets per entry. */
  readonly #next: Place[] = [];
  /** Pairs of word indexes: the first word receives the address of the second. */
  readonly #pointers: number[] = [];
  #data = Buffer.alloc(8192);
  #dataBytes = WORD_BYTES; // the first word points to the first entry
  readonly #lastResult: Word;
  readonly #nowhere: Word;
  readonly #errors: number;
  readonly #errorMark: string;
  readonly #failures = new Map<string, JumpLabel>();

  constructor({ architecture = process.arch, errors, errorMark = '' }: SyscallListOptions) {
    this.#architecture = architecture;
    this.#errors = errors;
    this.#errorMark = errorMark;
    this.#lastResult = this.word();
    this.#nowhere = this.word();
  }

  /** Allocates a word for one result. */
  word(): Word {
    return { word: LIST_ADDRESS + this.#room(WORD_BYTES) };
  }

  /** Address of a copy of `bytes`. */
  bytes(bytes: Buffer): number {
    const start = this.#room(bytes.length);
    this.#data.set(bytes, start);
    return LIST_ADDRESS + start;
  }

  /** The address of `text`, NUL-terminated. */
  text(text: string): number {
    assert(!text.includes('\0'), 'text for the kernel has no zero inside');
    const start = this.#room(Buffer.byteLength(text) + 1);
    this.#data.write(text, start);
    return LIST_ADDRESS + start;
  }

  /** The address of a null-terminated array of pointers to `texts`. */
  texts(texts: readonly string[]): number {
    const addresses = texts.map((text) => this.text(text));
    const start = this.#room((addresses.length + 1) * WORD_BYTES);
    addresses.forEach((address, index) => {
      this.#data.writeUInt32LE(address, start + index * WORD_BYTES);
    });
    return LIST_ADDRESS + start;
  }

  label(): JumpLabel {
    return { entry: undefined };
  }

  /** Points `label` at the next call. */
  place(label: JumpLabel): void {
    assert(label.entry === undefined, 'a label is placed once');
    label.entry = this.#entries;
  }

  call(name: CallName, args: readonly Argument[], options: CallOptions = {}): void {
    const { result, onError, failure = name, onZero, onPositive } = options;
    const position = this.#entries + args.filter(isWord).length;
    args.forEach((argument, index) => {
      if (!isWord(argument)) return;
      // An extra entry copies the word's run-time value into the call's arguments just before the
      // call runs.
      this.#pointers.push(this.#entries * ENTRY_WORDS + RESULT, position * ENTRY_WORDS + index + 1);
      this.#sum({ from: argument, to: 0 });
    });
    const next = position + (result === undefined ? 1 : 2);
    const error = onError === 'continue' ? next : (onError ?? this.#failure(failure));
    const afterZero = onZero ?? next;
    const afterPositive = onPositive ?? next;
    const word =
      result === undefined
        ? this.#entry(error, afterZero, afterPositive)
        : this.#entry(error, position + 1, position + 1);
    this.#set(word, callNumber(name, this.#architecture));
    args.forEach((argument, index) => {
      if (!isWord(argument)) this.#set(word + 1 + index, argument);
    });
    this.#set(word + RESULT, this.#lastResult.word);
    if (result === undefined) return;
    this.#sum({ from: this.#lastResult, to: result.word }, [next, afterZero, afterPositive]);
  }

  /** `to` = ((`from` rotated right by `rotate`) and `mask`) + `add`. */
  compute(
    to: Word,
    from: Word,
    how: { readonly rotate?: number; readonly mask?: number; readonly add?: number },
  ): void {
    this.#sum({ ...how, from, to: to.word });
  }

  /** Jumps to one of two places, by whether some bit of `mask` is set in `word`. */
  branch(
    word: Word,
    { mask, set, clear }: { mask: number; set: JumpLabel; clear: JumpLabel },
  ): void {
    this.#sum({ from: word, to: this.#nowhere.word, mask }, [set, clear, set]);
  }

  /** Jumps to `label`. */
  jump(label: JumpLabel): void {
    this.#sum({ from: this.#nowhere, to: this.#nowhere.word }, [label, label, label]);
  }

  /** Ends the program, as a failed call does, unless the low half of `word` is 0. */
  check(word: Word, failure: string): void {
    const failed = this.label();
    const fine = this.label();
    this.branch(word, { mask: LOW_HALF, set: failed, clear: fine });
    this.place(failed);
    this.compute(this.#lastResult, word, { mask: LOW_HALF, add: -(2 ** 32) });
    this.jump(this.#failure(failure));
    this.place(fine);
  }

  exit(code: Argument): void {
    this.call('exit_group', [code], { onError: 'continue' });
  }

  /** The finished list, for a file. */
  toBuffer(): Buffer {
    this.#writeFailures();
    const start = LIST_ADDRESS + this.#dataBytes;
    this.#next.forEach((place, index) => {
      const entry = typeof place === 'number' ? place : place.entry;
      assert(entry !== undefined, 'every label is placed');
      const word = Math.floor(index / 3) * ENTRY_WORDS + NEXT + (index % 3);
      this.#set(word, start + entry * ENTRY_WORDS * WORD_BYTES);
    });
    for (let index = 0; index < this.#pointers.length; index += 2) {
      this.#set(this.#pointers[index]!, start + this.#pointers[index + 1]! * WORD_BYTES);
    }
    this.#data.writeUInt32LE(start);
    const code = Buffer.from(this.#code.buffer, 0, this.#entries * ENTRY_WORDS * WORD_BYTES);
    return Buffer.concat([this.#data.subarray(0, this.#dataBytes), code]);
  }

  /** Allocates `length` zeroed bytes and returns their offset. */
  #room(length: number): number {
    const start = this.#dataBytes;
    this.#dataBytes += Math.ceil(length / WORD_BYTES) * WORD_BYTES;
    if (this.#dataBytes > this.#data.length) {
      const larger = Buffer.alloc(2 * this.#dataBytes);
      this.#data.copy(larger);
      this.#data = larger;
    }
    return start;
  }

  /** Adds an entry with these jump targets and returns the index of its first word. */
  #entry(error: Place, zero: Place, positive: Place): number {
    const word = this.#entries * ENTRY_WORDS;
    this.#entries += 1;
    this.#next.push(error, zero, positive);
    if (2 * this.#entries * ENTRY_WORDS > this.#code.length) {
      const larger = new Int32Array(2 * this.#code.length);
      larger.set(this.#code);
      this.#code = larger;
    }
    return word;
  }

  #set(word: number, value: number): void {
    this.#code[2 * word] = value;
    this.#code[2 * word + 1] = Math.floor(value / 2 ** 32);
  }

  #sum({ from, to, rotate = 0, mask = ALL_BITS, add = 0 }: Sum, places?: readonly Place[]): void {
    const next = this.#entries + 1;
    const [error = next, zero = next, positive = next] = places ?? [];
    const word = this.#entry(error, zero, positive);
    this.#set(word, SUM);
    this.#set(word + 1, from.word);
    this.#set(word + 2, rotate);
    this.#set(word + 3, mask);
    this.#set(word + 4, add);
    this.#set(word + RESULT, to);
  }

  #failure(message: string): JumpLabel {
    const label = this.#failures.get(message) ?? this.label();
    this.#failures.set(message, label);
    return label;
  }

  /** Emits the code that prints what failed and why, then exits. */
  #writeFailures(): void {
    const reason = this.label();
    const error = this.word();
    const say = (address: Argument, length: number) => {
      this.call('write', [this.#errors, address, length], { onError: 'continue' });
    };
    for (const [message, label] of this.#failures) {
      this.place(label);
      this.compute(error, this.#lastResult, {});
      const text = Buffer.from(`${message}: `);
      say(this.bytes(text), text.length);
      this.jump(reason);
    }
    this.place(reason);
    // The texts are stored in reverse, so that the negative errno is an index.
    const bits = Math.log2(ERROR_TEXT_BYTES);
    this.compute(error, error, {
      rotate: 64 - bits,
      mask: -ERROR_TEXT_BYTES,
      add: errorTextsAddress(),
    });
    say(error, ERROR_TEXT_BYTES);
    const mark = Buffer.from(this.#errorMark);
    say(this.bytes(mark), mark.length);
    this.exit(FAILURE_EXIT_CODE);
  }
}

function isWord(argument: Argument): argument is Word {
  return typeof argument !== 'number';
}

interface Sum {
  readonly from: Word;
  /** The address that receives the result. */
  readonly to: number;
  readonly rotate?: number;
  /** A negative mask is sign-extended. */
  readonly mask?: number;
  readonly add?: number;
}
