// A topic is a subscription that a page opens on the backend: a live view, a stream, or a single
// response.
import { sleep, monotonicMs, type Clock } from '../../../core/base/clock.ts';
import type { TopicName, Topics } from '../protocol.ts';

export interface Channel<Data, Input = never> {
  /** Resolves when the data is written. Awaiting it provides backpressure for a slow page. */
  send(data: Data): Promise<void>;
  onInput(listener: (input: Input) => void): void;
  /** Aborted when the page closes the topic or disconnects. */
  readonly signal: AbortSignal;
}

/** The topic ends when the handler resolves. A thrown error is shown to the user. */
export type Handler<Name extends TopicName> = (
  params: Topics[Name]['params'],
  channel: Channel<Topics[Name]['data'], Topics[Name]['input']>,
) => Promise<void>;

export type Handlers<Names extends TopicName = TopicName> = { [Name in Names]: Handler<Name> };

export interface ChangeSource {
  readonly clock: Clock;
  onChange(listener: () => void): () => void;
}

const PAUSE_MS = 40;
/**
 * How often a view is refreshed while no object changes. Explanations also change with time, for
 * example when a back-off ends or a controller's reaction becomes overdue.
 */
const QUIET_MS = 3000;
/**
 * After computing a view, pause for this multiple of the time that it took. Each view thus uses at
 * most a fifth of the process's time.
 */
const PAUSE_FACTOR = 4;

/**
 * Calls `look` now and after each change, until the signal aborts. `look` returns how long to pause
 * before the next call.
 */
export async function runOnEachChange(
  changes: ChangeSource,
  signal: AbortSignal,
  look: () => Promise<number>,
): Promise<void> {
  let changed = new AbortController();
  const wake = () => changed.abort();
  const stopListening = changes.onChange(wake);
  signal.addEventListener('abort', wake, { once: true });
  try {
    while (!signal.aborted) {
      changed = new AbortController();
      await sleep(changes.clock, await look(), signal);
      await sleep(changes.clock, QUIET_MS, changed.signal);
    }
  } finally {
    stopListening();
  }
}

/** Sends the view whenever it has changed. Nothing is sent while the view is undefined. */
export function sendOnChange<Data>(
  changes: ChangeSource,
  channel: Pick<Channel<Data>, 'send' | 'signal'>,
  view: () => Data | undefined,
): Promise<void> {
  let last: string | undefined;
  return runOnEachChange(changes, channel.signal, async () => {
    const startMs = monotonicMs(changes.clock);
    const data = view();
    const text = JSON.stringify(data);
    const tookMs = monotonicMs(changes.clock) - startMs;
    if (data !== undefined && text !== last) await channel.send(data);
    last = text;
    return PAUSE_MS + PAUSE_FACTOR * tookMs;
  });
}
