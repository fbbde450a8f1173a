// Serves the lesson of `ordinal learn` to the page: its texts and its running experiments.
import type { Command } from '../../explain/plan/command.ts';
import type { LessonEvent } from '../../lesson/experiment-operations.ts';
import type { Lesson } from '../../lesson/lesson.ts';
import { MANIFESTS } from '../../lesson/manifests.ts';
import { FAREWELL, STEPS, WELCOME } from '../../lesson/steps.ts';
import type { TranscriptLine } from '../protocol.ts';
import type { Handlers } from './topic.ts';

export interface LessonOnPage {
  readonly lesson: Lesson;
  /** The shell command that points a terminal at the lesson's cluster and manifests. */
  readonly entrance: string;
  /** Formats a command for that terminal. */
  readonly typed: (command: Command) => string;
}

/** Experiments are destructive, so they are available only on the lesson's own cluster. */
export function lessonTopics(
  own: LessonOnPage | undefined,
): Handlers<'lesson' | 'prepare' | 'experiment'> {
  if (!own) {
    const none = () =>
      Promise.reject(new Error('The lesson runs on its own cluster. Start it with ordinal learn.'));
    return { lesson: none, prepare: none, experiment: none };
  }
  const { lesson, entrance, typed } = own;
  const lineOf = (event: LessonEvent): TranscriptLine => {
    if (event.type === 'command') return { type: 'command', text: typed(event.command) };
    if (event.type === 'output') return { type: 'output', text: event.lines.join('\n') };
    return { type: 'happening', text: event.happening.message };
  };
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
  const titles = STEPS.map(({ title }) => title);
  return {
    lesson: (_, channel) =>
      channel.send({ welcome: WELCOME, farewell: FAREWELL, entrance, titles, experiments }),
    prepare: ({ id }) => lesson.prepare(id),
    async experiment({ id }, channel) {
      const findings = await lesson.run(id, (event) => void channel.send({ line: lineOf(event) }));
      await channel.send({ findings });
    },
  };
}
