// What a button comes to: commands of kubectl and ordinal. Those that are shown are those that run.
import type { Command } from '../../explain/plan/command.ts';

export interface Invocation extends Command {
  readonly stdin?: string;
}

export interface Job {
  /** One after the other, until one fails. */
  readonly commands: readonly Invocation[];
  /** What follows from it. */
  readonly note: string;
}

/** Starts processes. The command line provides the implementation. */
export interface Programs {
  /** As it is typed here, for this cluster. */
  text(command: Invocation): string;
  /** Why it can't be run on this machine. */
  missing(program: Command['program']): string | undefined;
  /** Resolves at its end; throws when that is a failure. */
  run(
    command: Invocation,
    options: { readonly onOutput: (text: string) => void; readonly signal: AbortSignal },
  ): Promise<void>;
}
