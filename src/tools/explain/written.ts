// The written form of explanations, in which commands are shell text.
import { commandLine } from '../../core/base/pure/command.ts';
import type { Concern } from '../../core/base/pure/concern.ts';
import { shellWord } from '../../core/base/pure/shell-words.ts';
import type { Command } from './plan/command.ts';
import type { SetForecast } from './plan/forecast/forecast-set.ts';
import type * as planned from './plan/reason.ts';

export type { MemberState } from './plan/reason.ts';
export type Step = planned.Step<string>;
export type Reason = planned.Reason<string>;
export type MemberReport = planned.MemberReport<string>;
export type Explanation = planned.Explanation<string>;

export type WriteStep = (step: planned.Step & { readonly isPlainText?: true }) => Step;

/** A line for a shell. */
export function commandText(command: Command): string {
  const { ordinals, followedBy = [] } = command;
  if (!ordinals) return commandLine(command);
  const write = (word: string) => (word.includes('$i') ? `"${word}"` : shellWord(word));
  const lines = [command, ...followedBy].map((one) =>
    [one.program, ...one.args.map(write)].join(' '),
  );
  return `for i in $(seq ${ordinals.first} ${ordinals.last}); do ${lines.join('; ')}; done`;
}

export const writeStep: WriteStep = ({ how, commands }) => ({
  how,
  commands: commands.map(commandText),
});

/** Notes and the messages of conditions may contain commands too. */
export const writeText = (how: string, write: WriteStep): string =>
  write({ how, commands: [], isPlainText: true }).how;

type Notes = Partial<Pick<SetForecast, 'notes' | 'losses' | 'warnings'>>;

const writeConcern = (concern: Concern, write: WriteStep): Concern => ({
  ...concern,
  message: writeText(concern.message, write),
  remedy: concern.remedy && writeText(concern.remedy, write),
});

const writeNote = (note: planned.Note, write: WriteStep) =>
  typeof note === 'string' ? writeText(note, write) : writeConcern(note, write);

export const writeNotes = ({ notes, losses, warnings }: Notes, write: WriteStep): Notes => ({
  ...(notes && { notes: notes.map((note) => writeNote(note, write)) }),
  ...(losses && { losses: losses.map((loss) => writeConcern(loss, write)) }),
  ...(warnings && { warnings: warnings.map((warning) => writeConcern(warning, write)) }),
});

export function writeExplanation(
  { waits, members, notes, ...rest }: planned.Explanation,
  write: WriteStep,
): Explanation {
  return {
    ...rest,
    summary: writeText(rest.summary, write),
    ...(notes && { notes: notes.map((note) => writeNote(note, write)) }),
    waits: writeReasons(waits, write),
    members: members.map((member) => ({ ...member, waits: writeReasons(member.waits, write) })),
  };
}

export function writeReasons(reasons: readonly planned.Reason[], write: WriteStep): Reason[] {
  return reasons.map(({ lacks: _forPlanning, ...reason }) => ({
    ...reason,
    message: writeText(reason.message, write),
    opens: reason.opens.map(write),
  }));
}

export function writeForecast(forecast: SetForecast, write: WriteStep): SetForecast<string> {
  const { wayAround, rollout } = forecast;
  return {
    ...forecast,
    ...writeNotes(forecast, write),
    wayAround: wayAround.map(write),
    rollout: { ...rollout, stuck: rollout.stuck.map(write) },
  };
}
