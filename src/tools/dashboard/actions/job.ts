// The kubectl and ordinal commands behind a button. The dashboard runs the commands that it shows,
// or sends the one request of such a command itself.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { Reasons } from '../../../core/base/consent.ts';
import type { CommandMessage } from '../../../core/shell/dashboard-channel.ts';
import type { SetPatch } from '../../../statefulset/rollout/plan/rollout-changes.ts';
import type { Command } from '../../explain/plan/command.ts';
import type { ActionPreview, JobView } from '../action-protocol.ts';

/** The request that a kubectl command would send. */
export interface DirectRequest {
  readonly object: KubernetesObject;
  /** Without any of the next three, the object must be a pod, and is deleted. */
  readonly patch?: SetPatch;
  readonly replicas?: number;
  /** The object is created. */
  readonly isNew?: true;
  /** The word that reports success, such as `scaled`. */
  readonly done: string;
}

export interface Invocation extends Command {
  readonly stdin?: string;
  /** The patch that a rollback sends, for its review. */
  readonly effect?: SetPatch;
  /** It is sent in place of running the command, so that kubectl is not needed. */
  readonly request?: DirectRequest;
}

export interface ActionJob {
  /** Run in order until one fails. */
  readonly commands: readonly Invocation[];
  /** The action's consequences, for the user. */
  readonly note: string;
  readonly warnings?: readonly string[];
  readonly diff?: NonNullable<ActionPreview['diff']>;
  /** For a backup or a restore, which runs on when its dialog is closed. */
  readonly background?: Pick<JobView, 'title' | 'subject' | 'location'>;
}

export interface RunOptions {
  readonly onOutput: (text: string, stream: 'stdout' | 'stderr') => void;
  /** Interrupts the command as one Ctrl-C does. */
  readonly signal: AbortSignal;
  /** Answers the question that our own commands ask before a loss. Default: no. */
  readonly confirm?: (question: Reasons) => boolean;
  readonly onMessage?: (message: CommandMessage) => void;
}

export function demand(holds: unknown, sentence: string): asserts holds {
  if (!holds) throw new Error(sentence);
}

/** Starts processes. The command line provides the implementation. */
export interface ProgramRunner {
  /** Formats the command as the user would type it for this cluster. */
  text(command: Invocation): string;
  /** Why the command cannot be run on this machine, if so. */
  missing(command: Command): string | undefined;
  /** Resolves when the command exits, and throws if it fails. */
  run(command: Invocation, options: RunOptions): Promise<void>;
}
