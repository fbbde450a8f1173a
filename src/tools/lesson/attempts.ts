// The learner's guesses, and what their experiments have shown. They belong to the process, so a
// page that is reloaded or opened twice shows the same.
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import type { LessonEvent } from './experiment-operations.ts';
import { experimentOf, isObserved, type Finding, type Lesson } from './lesson.ts';

export interface Attempt {
  readonly guess: number;
  readonly state: 'resetting' | 'running' | 'ended' | 'cancelled';
  readonly events: readonly LessonEvent[];
  readonly findings?: readonly Finding[];
  /** Why it has no findings, with the next step. */
  readonly error?: string;
  /** One of its runs has shown the answer. Only then does the guess count. */
  readonly isJudged: boolean;
}

export class Attempts {
  readonly byId = new Map<string, Attempt>();
  /** The experiment that the cluster shows. */
  latest: string | undefined;
  readonly #lesson: Pick<Lesson, 'run'>;
  readonly #listeners = new Set<() => void>();
  #cancel = () => {};

  constructor(lesson: Pick<Lesson, 'run'>) {
    this.#lesson = lesson;
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Cancels the experiment that is running. A repeated one keeps its first guess. Throws
   * OrdinalError `ORD_LESSON_WHAT`, but records all other failures in the attempt.
   */
  async run(id: string, chosen: number): Promise<void> {
    if (experimentOf(id).choices[chosen] === undefined)
      throw new OrdinalError('ORD_LESSON_WHAT', `the experiment ${id} has no such choice`);
    this.cancel();
    const { guess = chosen, isJudged = false } = this.byId.get(id) ?? {};
    const ended = new AbortController();
    const { signal } = ended;
    let attempt: Attempt = { guess, isJudged, state: 'resetting', events: [] };
    const change = (part: Partial<Attempt>) => {
      if (signal.aborted) return;
      this.byId.set(id, (attempt = { ...attempt, ...part }));
      if (attempt.state === 'ended' || attempt.state === 'cancelled') ended.abort();
      for (const listener of this.#listeners) listener();
    };
    this.latest = id;
    this.#cancel = () => change({ state: 'cancelled' });
    change({});
    const report = (event: LessonEvent) =>
      change({ state: 'running', events: [...attempt.events, event] });
    try {
      const findings = await this.#lesson.run(id, report, signal);
      change({ state: 'ended', findings, isJudged: isJudged || isObserved(findings) });
    } catch (error) {
      const action = error instanceof OrdinalError && error.action ? `; ${error.action}` : '';
      change({ state: 'ended', error: errorMessage(error) + action });
    }
  }

  cancel(): void {
    this.#cancel();
  }
}
