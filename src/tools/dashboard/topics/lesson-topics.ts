// Serves the lesson of `ordinal learn` to the page: its texts and its running experiments.
import { systemClock } from '../../../core/base/clock.ts';
import { memoized } from '../../../core/base/pure/memoize.ts';
import type { Command } from '../../explain/plan/command.ts';
import type { Attempt, Attempts } from '../../lesson/attempts.ts';
import type { LessonEvent } from '../../lesson/experiment-operations.ts';
import { MANIFESTS } from '../../lesson/manifests.ts';
import { FAREWELL, STEPS, WELCOME } from '../../lesson/steps.ts';
import type { TranscriptLine } from '../protocol.ts';
import { sendOnChange, type Handlers } from './topic.ts';

export interface LessonOnPage {
  readonly attempts: Attempts;
  /** The shell command that points a terminal at the lesson's cluster and manifests. */
  readonly entrance: string;
  /** Formats a command for that terminal. */
  readonly typed: (command: Command) => string;
}

/** Experiments are destructive, so they are available only on the lesson's own cluster. */
export function lessonTopics(
  own: LessonOnPage | undefined,
): Handlers<'lesson' | 'attempts' | 'experiment'> {
  if (!own) {
    const none = () =>
      Promise.reject(new Error('The lesson runs on its own cluster. Start it with ordinal learn.'));
    return { lesson: none, attempts: none, experiment: none };
  }
  const { attempts, entrance, typed } = own;
  const lineOf = (event: LessonEvent): TranscriptLine => {
    if (event.type === 'command') return { type: 'command', text: typed(event.command) };
    if (event.type === 'output') return { type: 'output', text: event.lines.join('\n') };
    return { type: 'happening', text: event.happening.message };
  };
  // Writing a command looks for kubectl, so only an attempt that has changed is written again.
  const viewOf = memoized(({ events, ...attempt }: Attempt) => ({
    ...attempt,
    lines: events.map(lineOf),
  }));
  const experiments = STEPS.flatMap((step, at) =>
    step.experiments.map(
      ({
        id,
        words,
        laterWords = [],
        intro,
        manifests,
        question,
        choices,
        answer,
        mistake,
        moral,
      }) => ({
        id,
        step: at + 1,
        words,
        laterWords,
        intro,
        question,
        choices,
        answer,
        mistake,
        moral,
        manifests: manifests.map((name) => ({ name, text: MANIFESTS[name] })),
      }),
    ),
  );
  const view = () => ({
    latest: attempts.latest,
    byId: Object.fromEntries(
      [...attempts.byId].map(([id, attempt]) => [id, viewOf(attempt)] as const),
    ),
  });
  const titles = STEPS.map(({ title }) => title);
  return {
    lesson: (_, channel) =>
      channel.send({ welcome: WELCOME, farewell: FAREWELL, entrance, titles, experiments }),
    attempts: (_, channel) =>
      sendOnChange(
        { clock: systemClock, onChange: (wake) => attempts.onChange(wake) },
        channel,
        view,
      ),
    async experiment(request) {
      if ('cancel' in request) attempts.cancel();
      else await attempts.run(request.id, request.guess);
    },
  };
}
