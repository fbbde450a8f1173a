// Decides when a script of `untilReceived` may exit: when all of its output has arrived here.
import { systemClock, type Timer } from '../base/clock.ts';
import { DIGEST, ENDED } from './archive-scripts.ts';

/** Output that was changed on its way never gets the right digest. */
const SILENCE_MS_MAX = 2000;
/** Standard error is searched in this many of its last characters. */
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
    this.#digest ??= new RegExp(`${DIGEST}(\\w+)\n`).exec(text)?.[1];
    this.#hasEnded ||= text.includes(ENDED);
    this.#check();
  }

  /** While a piece of output is being stored, no other one is read, so silence means nothing. */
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
