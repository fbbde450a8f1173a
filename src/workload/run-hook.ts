// Runs the hook of a set in a member, for the commands that stop members themselves.
import type { Pod } from '../api/generated/types.ts';
import { nameOf, namespaceOf } from '../api/meta/object.ts';
import type { AnySet, SetHook } from '../api/ordinal/any-set.ts';
import type { HttpConnection } from '../client/connection/http-transport.ts';
import { execInPod } from '../client/exec.ts';

const OUTPUT_CHARS_MAX = 500;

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
  // The pod's own first container may be an injected sidecar.
  const { command, container = set.spec?.template.spec?.containers[0]?.name ?? '' } = hook;
  const call = { command, container, namespace: namespaceOf(pod), pod: nameOf(pod), signal };
  const { exitCode, stdout, stderr } = await execInPod(connection, call);
  if (exitCode === 0) return;
  const output = Buffer.concat([stdout, stderr]).toString().trim().slice(-OUTPUT_CHARS_MAX);
  throw new Error(`exit code ${exitCode}: ${output}`);
}
