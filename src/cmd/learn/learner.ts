// Reads the learner's answers from standard input, which may be a terminal, a script or empty.
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { sleep, type Clock } from '../../core/base/clock.ts';

/** The timeout for a pipe that stays open without sending anything. */
const PIPE_TIMEOUT_MS = 3000;

export interface Learner {
  /** The index of a choice; undefined: no guess. */
  guess(choices: number): Promise<number | undefined | 'quit'>;
  /** Waits until an interactive learner continues. */
  pause(): Promise<'quit' | undefined>;
}

interface LearnerOptions {
  readonly input: Readable & { readonly isTTY?: boolean };
  readonly write: (text: string) => void;
  readonly clock: Clock;
}

/**
 * Creates the reader of answers. Piped input gives one line for each question, and is never asked
 * to continue.
 */
export function createLearner({ input, write, clock }: LearnerOptions): Learner {
  // Readline's terminal mode is off, so that the terminal itself edits the line and turns Ctrl-C
  // into a signal.
  const lines = createInterface({ input, terminal: false })[Symbol.asyncIterator]();
  let isPerson = input.isTTY === true;
  let isSilent = false;
  let pending: Promise<string | undefined> | undefined;

  async function nextLine(): Promise<string | undefined> {
    pending ??= lines.next().then(
      ({ done, value }) => (done ? undefined : value.trim().toLowerCase()),
      () => undefined,
    );
    const late = isPerson ? [] : [sleep(clock, isSilent ? 0 : PIPE_TIMEOUT_MS).then(() => null)];
    const line = await Promise.race([pending, ...late]);
    isSilent = line === null;
    if (line === null) return undefined;
    pending = undefined;
    // After Ctrl-D, the rest of the lesson runs without waiting for input.
    isPerson &&= line !== undefined;
    return line;
  }

  return {
    async guess(choices) {
      for (;;) {
        write(`Your guess (1-${choices}; Enter to skip, q to quit): `);
        const line = await nextLine();
        const number = /^[0-9]$/.test(line ?? '') ? Number(line) : 0;
        const isChoice = number >= 1 && number <= choices;
        if (!isPerson) write(`${isChoice ? number : ''}\n`);
        if (isQuit(line)) return 'quit';
        if (isChoice) return number - 1;
        if (!isPerson || line === '') return undefined;
      }
    },
    async pause() {
      if (!isPerson) return undefined;
      write('Press Enter to continue: ');
      return isQuit(await nextLine()) ? 'quit' : undefined;
    },
  };
}

const isQuit = (line: string | undefined) => line === 'q' || line === 'quit';
