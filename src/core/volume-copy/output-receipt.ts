// Decides when a script of `withBoundedInput` may exit: when all of its output has arrived here.
import { systemClock, type Timer } from '../base/clock.ts';
import { DIGEST_LINE_PREFIX, SCRIPT_END_LINE_PREFIX } from './archive-scripts.ts';

/**
 * How long to wait for more output while the digest does not match. Output that was corrupted in
 * transit never matches.
 */
const SILENCE_MS_MAX = 2000;
/** How many characters at the end of standard error are kept for searching. */
const TAIL_LENGTH = 4096;

export class OutputReceipt {
  readonly #digestSoFar: () => string;
  #confirm = () => {};
  readonly confirmed = new Promise<void>((resolve) => (this.#confirm = resolve));
  #tail = '';
  #digest: string | undefined;
  #hasEnded = false;
  #isTaking = false;
  #silence: Timer | undefined;

  constructor(digestSoFar: () => string) {
    this.#digestSoFar = digestSoFar;
  }

  onStderr(piece: Buffer): void {
    const text = this.#tail + piece.toString('latin1');
    this.#tail = text.slice(-TAIL_LENGTH);
    this.#digest ??= new RegExp(`${DIGEST_LINE_PREFIX}(\\w+)\n`).exec(text)?.[1];
    this.#hasEnded ||= text.includes(SCRIPT_END_LINE_PREFIX);
    this.#check();
  }

  /**
   * Suspends the silence timer while a chunk of output is being stored, because no further output
   * is read during that time.
   */
  async whileTaking(taking: Promise<void> | void): Promise<void> {
    this.#isTaking = true;
    this.#check();
    await taking;
    this.#isTaking = false;
    this.#check();
  }

  end(): void {
    this.#silence?.cancel();
    this.#confirm();
  }

  #check(): void {
    if (!this.#hasEnded) return;
    this.#silence?.cancel();
    if (this.#digest === undefined || this.#digest === this.#digestSoFar()) this.#confirm();
    else if (!this.#isTaking) this.#silence = systemClock.schedule(SILENCE_MS_MAX, this.#confirm);
  }
}
