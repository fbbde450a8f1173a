// `ordinal learn --terminal`: the lesson as text, with guesses from standard input.
import { systemClock } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { shellWord } from '../../core/base/pure/shell-words.ts';
import { unlessAborted } from '../../core/client/abort.ts';
import { ordinalCommand } from '../../core/shell/printed-commands.ts';
import { startLessonCluster } from '../../tools/lesson/lesson-cluster.ts';
import { isObserved, type Lesson } from '../../tools/lesson/lesson.ts';
import { FAREWELL, STEPS, WELCOME } from '../../tools/lesson/steps.ts';
import { untilInterrupted } from '../until-interrupted.ts';
import { createLearner } from './learner.ts';
import {
  answerText,
  eventText,
  heading,
  paragraph,
  questionText,
  glossaryText,
} from './lesson-text.ts';

export interface LearnOptions {
  /** Where to begin, from 1. */
  readonly step: number;
  readonly runtime: string;
}

interface Progress {
  step: number;
  guesses: number;
  right: number;
  /** The lesson's statements that proved false. */
  readonly untrue: string[];
}

const write = (text: string) => void process.stdout.write(text);

/**
 * Runs the lesson and resolves with the exit code. Throws the same OrdinalErrors as `ordinal up`,
 * and also `ORD_LESSON_UNTRUE`.
 */
export async function learnInTerminal({ step, runtime }: LearnOptions): Promise<number> {
  const signal = untilInterrupted();
  // Exits when the pipe closes, as with `head`. The cluster then stops by itself.
  process.stdout.once('error', () => process.exit());
  write(paragraph(WELCOME));
  const running = await startLessonCluster(runtime);
  const progress: Progress = { step, guesses: 0, right: 0, untrue: [] };
  let isWhole = false;
  try {
    const hint =
      'Lines that start with $ are commands. To try them yourself, ' +
      'first run this in a second terminal:';
    write(`\n${paragraph(hint)}`);
    write(
      `  cd ${shellWord(running.folder)} && export KUBECONFIG=${shellWord(running.kubeconfigPath)}\n`,
    );
    isWhole = await unlessAborted(teach(running.lesson, progress, signal), signal);
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    await running.stop();
  }
  const next = isWhole
    ? `To start a cluster that you can keep, run: ${ordinalCommand('up', '--detach')}`
    : 'To resume the lesson, run: ' +
      `${ordinalCommand('learn', '--terminal', '--step', String(progress.step))}`;
  write(`\nThe cluster of the lesson has been deleted. ${next}\n`);
  if (progress.untrue.length === 0) return signal.aborted ? INTERRUPTED : 0;
  throw new OrdinalError(
    'ORD_LESSON_UNTRUE',
    `these expected results were not observed: ${progress.untrue.join(' ')}`,
    {
      action: 'unless you changed the cluster during an experiment, this is a bug in Ordinal',
    },
  );
}

/** The conventional exit code after Ctrl-C. */
const INTERRUPTED = 130;

/** Runs the lesson. Returns false if the learner quits. */
async function teach(lesson: Lesson, progress: Progress, signal: AbortSignal): Promise<boolean> {
  const say = (text: string) => (signal.aborted ? undefined : write(text));
  const learner = createLearner({ input: process.stdin, write: say, clock: systemClock });
  for (const { title, experiments } of STEPS.slice(progress.step - 1)) {
    say(heading(`Step ${progress.step} of ${STEPS.length}: ${title}`));
    for (const experiment of experiments) {
      say(questionText(experiment));
      const guess = await learner.guess(experiment.choices.length);
      if (guess === 'quit') return false;
      say('\n');
      if (experiment.laterWords) say(`${glossaryText(experiment.laterWords)}\n`);
      say('  The cluster is being reset…\n');
      const findings = await lesson.run(experiment.id, (event) => say(eventText(event)));
      say(answerText(experiment, guess, findings));
      if (isObserved(findings)) {
        progress.guesses += Number(guess !== undefined);
        progress.right += Number(guess === experiment.answer);
      }
      progress.untrue.push(...findings.filter(({ holds }) => !holds).map(({ claim }) => claim));
      if ((await learner.pause()) === 'quit') return false;
    }
    progress.step++;
  }
  say(`${heading('Summary')}\n${paragraph(FAREWELL)}`);
  if (progress.guesses > 0) say(`\nYou guessed ${progress.right} of ${progress.guesses} right.\n`);
  return true;
}
