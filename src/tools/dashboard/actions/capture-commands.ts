// Runs commands of ours that change nothing, and collects what they report.
import { errorMessage } from '../../../core/base/errors.ts';
import type { Concern } from '../../../core/base/pure/concern.ts';
import type { Invocation, ProgramRunner, RunOptions } from './job.ts';

export interface CaptureOptions extends Pick<RunOptions, 'signal' | 'confirm'> {
  /** Gets all concerns so far. */
  readonly onConcerns?: (concerns: readonly Concern[]) => void;
}

/** The first command that fails is the last one. */
export async function captureCommands(
  programs: ProgramRunner,
  commands: readonly Invocation[],
  { onConcerns, ...given }: CaptureOptions,
) {
  const printed = { stdout: '', stderr: '' };
  const concerns: Concern[] = [];
  let failure: string | undefined;
  const options: RunOptions = {
    ...given,
    onOutput: (text, stream) => (printed[stream] += text),
    onMessage(message) {
      if ('failure' in message) failure = message.failure;
      if (!('concern' in message)) return;
      concerns.push(message.concern);
      onConcerns?.(concerns);
    },
  };
  try {
    for (const command of commands) await programs.run(command, options);
  } catch (error) {
    // A mistaken option and a crash are only printed.
    failure ??= printed.stderr.trim() || errorMessage(error);
  }
  return { stdout: printed.stdout, concerns, failure };
}
