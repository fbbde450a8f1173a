// Runs the program that a kubeconfig names for credentials.
import { spawn } from 'node:child_process';
import { OrdinalError, systemErrorCode } from '../../../core/base/errors.ts';
import type { CredentialProgram } from '../../../core/client/connection/exec-credential.ts';
import { isNotInstalled } from '../../node/runtime/command-runner.ts';

/** A person may have to log in through a browser. The codes for that last up to 15 minutes. */
const TIMEOUT_MINUTES = 15;
const OUTPUT_LENGTH_MAX = 1024 * 1024;

/** Returns the plugin's stdout and passes its stderr through. Throws OrdinalError. */
export async function runCredentialProgram(program: CredentialProgram): Promise<string> {
  const { command, args, env, installHint, isInteractive } = program;
  const child = spawn(command, args, {
    env: { ...process.env, ...env },
    stdio: [isInteractive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
    timeout: TIMEOUT_MINUTES * 60_000,
    killSignal: 'SIGKILL',
  });
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    if (output.length < OUTPUT_LENGTH_MAX) output += text;
  });
  const exitCode = await new Promise<number | null>((resolve, reject) => {
    child.on('error', (error) => reject(notStarted(command, installHint, error)));
    child.on('close', resolve);
  });
  if (exitCode === 0) return output;
  const killed = child.killed
    ? `did not finish within ${TIMEOUT_MINUTES} minutes`
    : 'was killed by a signal';
  const why = exitCode === null ? killed : `exited with code ${exitCode}`;
  throw new OrdinalError('ORD_CREDENTIALS', `the credential plugin ${command} ${why}`, {
    action: 'Run the command yourself; you may have to log in again.',
  });
}

function notStarted(command: string, installHint: string, error: Error): OrdinalError {
  const code = systemErrorCode(error);
  const why = isNotInstalled(command, error)
    ? 'is not installed'
    : `cannot be started: ${code ?? error.message}`;
  return new OrdinalError('ORD_CREDENTIALS', `the credential plugin ${command} ${why}`, {
    action: installHint.trim() || 'Install it, or specify another kubeconfig.',
  });
}
