// The kubectl and ordinal commands behind a button. The dashboard runs exactly the commands that it
// shows.
import type { Command } from '../../explain/plan/command.ts';

export interface Invocation extends Command {
  readonly stdin?: string;
}

export interface Job {
  /** Run in order until one fails. */
  readonly commands: readonly Invocation[];
  /** The action's consequences, for the user. */
  readonly note: string;
}

/** Starts processes. The command line provides the implementation. */
export interface Programs {
  /** Formats the command as the user would type it for this cluster. */
  text(command: Invocation): string;
  /** Why the program cannot be run on this machine, if so. */
  missing(program: Command['program']): string | undefined;
  /** Resolves when the command exits, and throws if it fails. */
  run(
    command: Invocation,
    options: { readonly onOutput: (text: string) => void; readonly signal: AbortSignal },
  ): Promise<void>;
}
