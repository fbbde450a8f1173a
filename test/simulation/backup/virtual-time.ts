// Virtual time for commands that also read real files and run real programs: it advances only while
// the control planes are idle and the command is asleep.
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';
import { systemClock } from '../../../src/core/base/clock.ts';
import { ManualClock } from '../../../src/core/base/manual-clock.ts';

/** A shorter timer of a command is a pause between two polls; a longer one is a deadline. */
const POLL_MS_MAX = 2000;
/** A wait this long may be for a module that is loading, which takes real time. */
const SLOW_AFTER_MS = 100_000;
const WAIT_MS_MAX = 1_500_000;

export class VirtualTime {
  readonly clock = new ManualClock(Date.now());
  /** Each returns a number that changes while its control plane is working. */
  readonly activity: (() => number)[] = [];
  readonly #realClock = { ...systemClock };
  #polls = 0;
  #busy = 0;

  /** The commands use the system clock, so it is replaced until `stop`. */
  start(): void {
    const { clock } = this;
    const schedule = (delayMs: number, callback: () => void) => {
      let isPoll = delayMs <= POLL_MS_MAX;
      if (isPoll) this.#polls++;
      const end = () => {
        if (isPoll) this.#polls--;
        isPoll = false;
      };
      const timer = clock.schedule(delayMs, () => (end(), callback()));
      return { cancel: () => (end(), timer.cancel()) };
    };
    Object.assign(systemClock, { now: () => clock.now(), steadyNow: () => clock.now(), schedule });
  }

  stop(): void {
    Object.assign(systemClock, this.#realClock);
  }

  /** Time stands still until the promise has settled. */
  async hold<T>(work: Promise<T>): Promise<T> {
    this.#busy++;
    return await work.finally(() => this.#busy--);
  }

  /** Runs a command until it has finished. */
  async complete<T>(command: Promise<T>): Promise<T> {
    let isDone = false;
    const done = command.finally(() => (isDone = true));
    done.catch(() => {});
    await this.#run(() => isDone, { onlyWhileAsleep: true });
    return await done;
  }

  /** Lets the control planes work until the condition holds. */
  async until(isDone: () => Promise<boolean> | boolean): Promise<void> {
    await this.#run(isDone, { onlyWhileAsleep: false });
  }

  async pass(durationMs: number): Promise<void> {
    let isOver = false;
    this.clock.schedule(durationMs, () => (isOver = true));
    await this.until(() => isOver);
  }

  async #run(
    isDone: () => Promise<boolean> | boolean,
    { onlyWhileAsleep }: Record<string, boolean>,
  ) {
    const { clock } = this;
    const startMs = clock.now();
    for (let stalls = 0; ;) {
      await this.settle();
      if (await isDone()) return;
      const waitedMs = clock.now() - startMs;
      if (waitedMs > WAIT_MS_MAX) throw new Error('a wait did not end');
      // The API server, too, may keep a request waiting for a timer.
      if (this.#busy > 0 || (onlyWhileAsleep && this.#polls === 0 && ++stalls % 100 !== 0)) {
        await pause(5);
        continue;
      }
      if (waitedMs > SLOW_AFTER_MS) await pause(10);
      clock.advance(Math.min((clock.nextDueMs() ?? Infinity) - clock.now(), 5000));
    }
  }

  /** Resolves when the control planes have done all that needs no time. */
  async settle(): Promise<void> {
    const state = () => this.activity.map((read) => read()).join();
    for (let before = ''; before !== state();) {
      before = state();
      await nextTurn();
      await nextTurn();
    }
  }
}
