// The parts of the lesson as text for a terminal.
import { terminalLine } from '../../core/base/terminal-text.ts';
import { hangingLines } from '../../core/base/wrap-text.ts';
import { isInPath } from '../../core/shell/is-in-path.ts';
import { ordinalEquivalent } from '../../core/shell/ordinal-equivalent.ts';
import { ordinalCommand } from '../../core/shell/printed-commands.ts';
import { commandText } from '../../tools/explain/written.ts';
import { type LessonCommand, type LessonEvent } from '../../tools/lesson/experiment-operations.ts';
import type { Experiment } from '../../tools/lesson/experiment.ts';
import { isObserved, type Finding } from '../../tools/lesson/lesson.ts';
import { MANIFESTS } from '../../tools/lesson/manifests.ts';

/** Longer lines are hard to read. */
const WIDTH_MAX = 88;

/** Wraps text between words, and indents later lines by the length of `lead`. */
export function paragraph(text: string, lead = ''): string {
  const width = Math.min(process.stdout.columns || WIDTH_MAX, WIDTH_MAX);
  return `${hangingLines(text, width, { lead }).join('\n')}\n`;
}

export function heading(title: string): string {
  return `\n${title}\n${'='.repeat(title.length)}\n`;
}

export function glossaryText(words: Experiment['words']): string {
  const width = Math.max(0, ...words.map(({ word }) => word.length));
  return words.map(({ word, meaning }) => paragraph(meaning, `  ${word.padEnd(width)}  `)).join('');
}

/** The text that is shown before the learner guesses. */
export function questionText({ words, intro, manifests, question, choices }: Experiment): string {
  const parts = [
    glossaryText(words),
    ...manifests.map((name) => `${name}:\n${MANIFESTS[name].replace(/^(?=.)/gm, '  │ ')}`),
    paragraph(intro),
    paragraph(question) + choices.map((choice, at) => paragraph(choice, `  ${at + 1}) `)).join(''),
  ];
  return `\n${parts.filter((part) => part !== '').join('\n')}`;
}

/** Shows only programs that the reader has. */
export function typedCommand(command: LessonCommand): string {
  const { program, args, instead } = command;
  if (program === 'kubectl' && isInPath('kubectl')) return commandText(command);
  return instead && !ordinalEquivalent(command)
    ? `${ordinalCommand(...instead.args)} # ${instead.comment}`
    : ordinalCommand(...args);
}

export function eventText(event: LessonEvent): string {
  if (event.type === 'command') return `  $ ${typedCommand(event.command)}\n`;
  if (event.type === 'happening') return `      · ${terminalLine(event.happening.message)}\n`;
  return event.lines.map((line) => `    ${terminalLine(line)}\n`).join('');
}

const NO_RESULT =
  'No result: the experiment did not go as it should, perhaps because the cluster was changed. It does not count for or against your guess.';

export function answerText(
  { choices, answer, mistake, moral }: Experiment,
  guess: number | undefined,
  findings: readonly Finding[],
): string {
  const verdict =
    guess === undefined ? 'The answer' : guess === answer ? 'Right' : `Not ${guess + 1}, but`;
  const kinds = { belief: 'A common misconception', habit: 'A common mistake' };
  const seen = findings.map(({ claim, holds }) =>
    paragraph(claim, holds ? '  ✓ ' : '  ✗ Not observed: '),
  );
  if (!isObserved(findings)) return ['\n', paragraph(NO_RESULT), ...seen, '\n'].join('');
  return [
    '\n',
    paragraph(`${verdict}: ${answer + 1}) ${choices[answer]}`),
    ...seen,
    '\n',
    mistake ? paragraph(`${kinds[mistake.kind]}: ${mistake.text}.`) : '',
    paragraph(moral),
    '\n',
  ].join('');
}
