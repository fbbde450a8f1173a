// Runs the hook of a set in a member: for the controller, and for commands that stop members.
import type { Pod } from '../api/generated/types.ts';
import { nameOf, namespaceOf } from '../api/meta/object.ts';
import type { AnySet, SetHook } from '../api/ordinal/any-set.ts';
import type { HttpConnection } from '../client/connection/http-transport.ts';
import { execInPod } from '../client/exec.ts';

/** How much of a hook's output is kept. It has to fit into an Event's message. */
export const HOOK_OUTPUT_CHARS_MAX = 500;
/** The longest character in UTF-8. */
const CHAR_BYTES_MAX = 4;

export interface HookOutcome {
  readonly exitCode: number;
  /** The end of the hook's output. */
  readonly output: string;
}

export function hookFailure({ exitCode, output }: HookOutcome): string {
  return output.trim() === ''
    ? `the command exited with code ${exitCode} and printed nothing`
    : `exit code ${exitCode}: ${output.trim()}`;
}

/** Runs a command in a pod. Throws when it could not be run, or the connection broke. */
export type RunInPod = (pod: Pod, hook: SetHook, signal: AbortSignal) => Promise<HookOutcome>;

/** Runs hooks through the API of a cluster, as `kubectl exec` does. */
export function runInPodViaApi(connection: HttpConnection): RunInPod {
  return async (pod, { command, container }, signal) => {
    const { exitCode, stdout, stderr } = await execInPod(connection, {
      namespace: namespaceOf(pod),
      pod: nameOf(pod),
      ...(container === undefined ? {} : { container }),
      command,
      tailBytes: HOOK_OUTPUT_CHARS_MAX * CHAR_BYTES_MAX,
      signal,
    });
    return {
      exitCode,
      output: `${stdout.toString()}${stderr.toString()}`.slice(-HOOK_OUTPUT_CHARS_MAX),
    };
  };
}

export interface HookRun {
  readonly set: AnySet;
  readonly pod: Pod;
  readonly hook: SetHook;
}

/** Throws with the end of the hook's output unless it succeeds. */
export async function runHook(
  connection: HttpConnection,
  { set, pod, hook }: HookRun,
  signal: AbortSignal,
): Promise<void> {
  // Default to the first container of the set's template, because the pod's first container may be
  // an injected sidecar.
  const { command, container = set.spec?.template.spec?.containers[0]?.name ?? '' } = hook;
  const { exitCode, output } = await runInPodViaApi(connection)(
    pod,
    { command, container },
    signal,
  );
  if (exitCode !== 0) throw new Error(hookFailure({ exitCode, output }));
}
