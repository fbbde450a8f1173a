// Waiting for what others do: polling with a deadline, never a fixed sleep.
const POLL_MS = 40;
/** A look that runs a program would otherwise take a whole core from what it waits for. */
const POLL_MS_MAX = 400;

export interface UntilOptions {
  readonly seconds?: number;
  /** Between two looks. Default: twice as long as the last look took, within the limits above. */
  readonly everyMs?: number;
  /** What was seen last, for the message of a time-out. */
  readonly show?: () => string;
}

/** Polls until `look` gives something other than undefined and false; throws after `seconds`. */
export async function until<T>(
  what: string,
  look: () => Promise<T | undefined | false> | T | undefined | false,
  { seconds = 30, everyMs, show = () => '' }: UntilOptions = {},
): Promise<T> {
  const deadlineMs = performance.now() + seconds * 1000;
  for (;;) {
    const startMs = performance.now();
    const found = await look();
    if (found !== undefined && found !== false) return found;
    if (performance.now() > deadlineMs) {
      throw new Error(`not within ${seconds} s: ${what}\n${show()}`);
    }
    const pauseMs = Math.min(Math.max(2 * (performance.now() - startMs), POLL_MS), POLL_MS_MAX);
    await new Promise((resolve) => setTimeout(resolve, everyMs ?? pauseMs));
  }
}
