// What lies between a command and its cluster. The controllers keep working during an outage, so
// leased Jobs do expire.
import { statusError } from '../../../src/core/api/meta/status-error.ts';
import type { Clock } from '../../../src/core/base/clock.ts';
import { OrdinalError } from '../../../src/core/base/errors.ts';
import type { Random } from '../../../src/core/base/random.ts';
import { StreamFailure } from '../../../src/core/client/exec-stream.ts';

/** The number of a step, or in a scripted test the first step whose description matches. */
export type Moment = number | RegExp;

export const isMoment = (moment: Moment, count: number, step: string) =>
  typeof moment === 'number' ? moment === count : moment.test(step);

export interface Outage {
  readonly of: 'apiserver' | 'kubelet';
  /** A step is the start or the end of a write or of a script, or 64 KiB of a volume's data. */
  readonly step: Moment;
  /** The shortest one only drops the connections. */
  readonly durationMs: number;
}

const CAUSE = 'simulated outage';
/** Matches the errors of a command that has not outlasted an outage. */
export const OF_OUTAGE = new RegExp(`${CAUSE}|could not be extended|ended before its work`);
/** An API server that is starting forbids everything for so long. */
const START_MS = 3000;

export function drawOutage(random: Random): Outage | undefined {
  if (random.integer(3) === 0) return undefined;
  return {
    of: random.integer(3) === 0 ? 'kubelet' : 'apiserver',
    step: 1 + random.integer(random.integer(2) === 0 ? 30 : 100),
    durationMs: [1, 20_000, 120_000][random.integer(3)]!,
  };
}

export class Network {
  readonly #outage: Outage | undefined;
  readonly #clock: Clock;
  #steps = 0;
  #endMs = -Infinity;

  constructor(outage: Outage | undefined, clock: Clock) {
    this.#outage = outage;
    this.#clock = clock;
  }

  get hasFailed(): boolean {
    return this.#endMs > -Infinity;
  }

  step(description: string): void {
    if (this.#outage && !this.hasFailed && isMoment(this.#outage.step, ++this.#steps, description))
      this.#endMs = this.#clock.now() + this.#outage.durationMs;
  }

  /** Called before a request arrives, and before its answer does. */
  checkRequest(): void {
    if (this.#outage?.of !== 'apiserver') return;
    const upMs = this.#clock.now() - this.#endMs;
    if (upMs < 0) throw new OrdinalError('ORD_CONNECTION', CAUSE);
    if (upMs < START_MS && this.#outage.durationMs > START_MS)
      throw statusError('Forbidden', CAUSE);
  }

  checkStream(): void {
    if (this.#clock.now() < this.#endMs) throw new StreamFailure(CAUSE);
  }
}
