// The kubectl and ordinal commands behind a button. The dashboard runs the commands that it shows,
// or sends the one request of such a command itself.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { SetPatch } from '../../../statefulset/rollout/plan/rollout-changes.ts';
import type { Command } from '../../explain/plan/command.ts';

/** The request that a kubectl command would send. */
export interface DirectRequest {
  readonly object: KubernetesObject;
  /** Without a patch or `replicas`, the object must be a pod, and is deleted. */
  readonly patch?: SetPatch;
  readonly replicas?: number;
  /** The word that reports success, such as `scaled`. */
  readonly done: string;
}

export interface Invocation extends Command {
  readonly stdin?: string;
  /** It is sent in place of running the command, so that kubectl is not needed. */
  readonly request?: DirectRequest;
}

export interface ActionJob {
  /** Run in order until one fails. */
  readonly commands: readonly Invocation[];
  /** The action's consequences, for the user. */
  readonly note: string;
}

/** Starts processes. The command line provides the implementation. */
export interface ProgramRunner {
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
