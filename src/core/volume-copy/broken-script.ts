// Repeats a step whose connection to the helper pod has broken.
import { OrdinalError } from '../base/errors.ts';

/**
 * The maximum number of attempts. Without a limit, a proxy that cuts every long connection would
 * make a command retry forever.
 */
const TRIES_MAX = 5;

/**
 * The connection broke while a script was running. The script may have run in part or completely,
 * and may still be running.
 */
export class BrokenScript extends OrdinalError {
  /** Resolves when the pod can be reached again, and nothing of the script runs any more. */
  readonly recover: () => Promise<void>;

  constructor(message: string, recover: () => Promise<void>) {
    super('ORD_VOLUME_DATA', message);
    this.recover = recover;
  }
}

/**
 * Runs `step`, and repeats it after a broken connection. If `isRepeated` is true, `step` must first
 * undo its earlier work.
 */
export async function repeatIfBroken<T>(step: (isRepeated: boolean) => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await step(tries > 1);
    } catch (error) {
      if (!(error instanceof BrokenScript) || tries === TRIES_MAX) throw error;
      await error.recover();
    }
  }
}

/** Every process of the script inherits the ID, by which `stopScript` finds it. */
export function commandWithScriptId(id: string, script: string): string[] {
  return ['sh', '-c', 'export ORDINAL_SCRIPT=$0; exec sh -c "$1"', id, script];
}

/** As `commandWithScriptId`, for a program with its arguments. */
export function markedProgram(id: string, shell: string, command: readonly string[]): string[] {
  return [shell, '-c', 'export ORDINAL_SCRIPT=$0; exec "$@"', id, ...command];
}

/**
 * A script that kills all processes of the script with this ID. The container runtime does not end
 * a command whose connection has broken.
 */
export const stopScript = (id: string, signal: 'KILL' | 'TERM' = 'KILL') => `while :; do
  found=
  for process in /proc/[0-9]*; do
    case $(cat $process/environ) in *ORDINAL_SCRIPT=${id}*) found="$found \${process#/proc/}";; esac
  done
  [ -n "$found" ] || exit 0
  kill -${signal} $found
  sleep 0.1
done 2>/dev/null`;
