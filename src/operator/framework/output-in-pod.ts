// Runs a command in a pod and returns its output.
import { OrdinalError } from '../../core/base/errors.ts';
import type { HttpConnection } from '../../core/client/connection/http-transport.ts';
import { execInPod, type ExecCommand } from '../../core/client/exec.ts';

/**
 * Returns the standard output. Throws OrdinalError `ORD_EXEC` with the error output if the command
 * fails.
 */
export async function outputInPod(connection: HttpConnection, exec: ExecCommand): Promise<string> {
  const { exitCode, stdout, stderr } = await execInPod(connection, exec);
  if (exitCode === 0) return stdout.toString();
  const [said] = `${stderr.toString()}${stdout.toString()}`.trim().split('\n');
  const what = `${exec.command.join(' ')} in ${exec.pod}`;
  throw new OrdinalError('ORD_EXEC', `${what} exited with code ${exitCode}: ${said}`);
}
