// The backups and restores of one context. Each stays listed until the user dismisses it.
import type { Clock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { commandOf, type Command } from '../../../core/base/pure/command.ts';
import type { CommandMessage } from '../../../core/shell/dashboard-channel.ts';
import type { JobView } from '../action-protocol.ts';
import type { RunOptions } from './job.ts';

/** Longer output loses its beginning, because the result and the undo command come last. */
const OUTPUT_LENGTH_MAX = 100_000;

const OUTDATED = 'This result is out of date, because the set has been restored again since.\n\n';

interface Entry {
  view: JobView;
  undo: readonly Command[];
  readonly cancelling: AbortController;
}

const isSameSet = (one: JobView['subject'], other: JobView['subject']) =>
  one?.namespace === other?.namespace && one?.name === other?.name;

export class BackgroundJobs {
  readonly clock: Clock;
  readonly #signal: AbortSignal;
  readonly #entries = new Map<number, Entry>();
  readonly #listeners = new Set<() => void>();
  #lastId = 0;

  /** `signal` is that of the dashboard's process. */
  constructor(clock: Clock, signal: AbortSignal) {
    this.clock = clock;
    this.#signal = signal;
  }

  list(): JobView[] {
    return [...this.#entries.values()].map(({ view }) => view);
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Returns the job's ID. */
  start(
    about: Pick<JobView, 'title' | 'subject' | 'location'>,
    run: (options: RunOptions) => Promise<void>,
  ): number {
    const id = ++this.#lastId;
    const begun = { state: 'running', progress: '', output: '', canUndo: false } as const;
    const view = { ...about, ...begun, id, startedMs: this.clock.now() };
    const entry: Entry = { view, undo: [], cancelling: new AbortController() };
    this.#entries.set(id, entry);
    this.#update(entry, {});
    const onOutput = (text: string) =>
      this.#update(entry, { output: (entry.view.output + text).slice(-OUTPUT_LENGTH_MAX) });
    const onMessage = (message: CommandMessage) => {
      if ('progress' in message) this.#update(entry, message);
      if ('undo' in message) entry.undo = message.undo.map((args) => commandOf('ordinal', ...args));
    };
    const end = (state: JobView['state']) => {
      const canUndo = entry.undo.length > 0;
      // Only the latest restore of a set can be undone. The others have replaced older data.
      for (const other of canUndo ? this.#entries.values() : []) {
        if (other.view.canUndo && isSameSet(other.view.subject, about.subject))
          this.#update(other, { canUndo: false, output: OUTDATED + other.view.output });
      }
      this.#update(entry, { state, progress: '', canUndo });
    };
    const signal = AbortSignal.any([entry.cancelling.signal, this.#signal]);
    run({ onOutput, onMessage, signal }).then(
      () => end('succeeded'),
      (error: unknown) => {
        if (!signal.aborted) onOutput(errorMessage(error));
        end(signal.aborted ? 'cancelled' : 'failed');
      },
    );
    return id;
  }

  /** The command gets one signal, however often this is called. */
  cancel(id: number): void {
    const entry = this.#entries.get(id);
    if (entry?.view.state !== 'running') return;
    this.#update(entry, { state: 'cancelling' });
    entry.cancelling.abort();
  }

  /** A job that still runs stays listed. */
  dismiss(id: number): void {
    const entry = this.#entries.get(id);
    if (!entry || entry.view.state === 'running' || entry.view.state === 'cancelling') return;
    this.#entries.delete(id);
    this.#update(entry, {});
  }

  /** The commands with which the restore itself has said that it can be undone. */
  undoOf(id: number): readonly Command[] {
    const entry = this.#entries.get(id);
    return entry?.view.canUndo ? entry.undo : [];
  }

  #update(entry: Entry, change: Partial<JobView>): void {
    entry.view = { ...entry.view, ...change };
    for (const listener of this.#listeners) listener();
  }
}
