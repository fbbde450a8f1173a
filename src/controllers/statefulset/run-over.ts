// Runs hooks through the API of a cluster, as `kubectl exec` does.
import { nameOf, namespaceOf } from '../../api/meta/object.ts';
import type { HttpConnection } from '../../client/connection/http-transport.ts';
import { execInPod } from '../../client/exec.ts';
import { HOOK_OUTPUT_CHARS_MAX, type RunInPod } from './hook-runner.ts';

export function runOver(connection: HttpConnection): RunInPod {
  return async (pod, { command, container }, signal) => {
    const { exitCode, stdout, stderr } = await execInPod(connection, {
      namespace: namespaceOf(pod),
      pod: nameOf(pod),
      ...(container === undefined ? {} : { container }),
      command,
      signal,
    });
    return {
      exitCode,
      output: `${stdout.toString()}${stderr.toString()}`.slice(-HOOK_OUTPUT_CHARS_MAX),
    };
  };
}
