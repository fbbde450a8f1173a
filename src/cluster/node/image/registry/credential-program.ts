// Runs Docker credential helpers (`docker-credential-NAME get`). If one is missing, fails or waits
// for user input, the pull continues without it.
import { spawn, type ChildProcess } from 'node:child_process';
import { sleep, type Clock } from '../../../../core/base/clock.ts';
import type { Environment } from '../../../../core/client/connection/proxy.ts';
import { isNotInstalled } from '../../runtime/command-runner.ts';
import type { Login } from './docker-config.ts';

export interface HelperOptions {
  readonly clock: Clock;
  readonly env: Environment;
  /** Default: 15 s. */
  readonly timeoutMs?: number | undefined;
}

/** The login or an error. Both are undefined if the helper has no login. */
export interface HelperAnswer {
  readonly login?: Login;
  readonly fault?: string;
}

const TIMEOUT_MS = 15_000;
const OUTPUT_LENGTH_MAX = 1024 * 1024;

/**
 * Asks a credential helper for the login of `server`, which is the registry's host or, for Docker
 * Hub, the name that `docker login` uses. Never throws.
 */
export async function askHelper(
  name: string,
  server: string,
  { clock, env, timeoutMs = TIMEOUT_MS }: HelperOptions,
): Promise<HelperAnswer> {
  const program = `docker-credential-${name}`;
  if (!/^[\w.-]+$/.test(name))
    return { fault: `${JSON.stringify(program)} is not a valid program name` };
  // A separate process group, so that its children can be killed with it.
  const child = spawn(program, ['get'], {
    env: { ...env },
    stdio: ['pipe', 'pipe', 'ignore'],
    detached: true,
  });
  const abort = new AbortController();
  const late = sleep(clock, timeoutMs, abort.signal).then(() => undefined);
  try {
    const result = await Promise.race([outputOf(child, server), late]);
    if (!result) {
      stop(child);
      return { fault: `${program} did not respond within ${timeoutMs / 1000} s` };
    }
    const { exitCode, output } = result;
    return exitCode === 0 ? readAnswer(program, output) : readRefusal(program, output);
  } catch (error) {
    const isMissing = isNotInstalled(program, error);
    return { fault: `${program} ${isMissing ? 'is not installed' : 'cannot be started'}` };
  } finally {
    abort.abort();
  }
}

function stop(child: ChildProcess): void {
  child.stdout?.destroy();
  if (child.pid === undefined) return;
  try {
    process.kill(-child.pid, 'SIGKILL');
  } catch {
    // The helper has already exited.
  }
}

function outputOf(child: ChildProcess, input: string) {
  return new Promise<{ exitCode: number | null; output: string }>((resolve, reject) => {
    let output = '';
    child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      if (output.length < OUTPUT_LENGTH_MAX) output += text;
    });
    child.on('error', reject);
    child.on('close', (exitCode) => resolve({ exitCode, output }));
    // A program that ends without reading its input must not crash us.
    child.stdin?.on('error', () => {});
    child.stdin?.end(input);
  });
}

function readAnswer(program: string, output: string): HelperAnswer {
  try {
    const { Username: username, Secret: secret } = JSON.parse(output);
    if (typeof secret !== 'string' || secret === '') return {};
    if (username === '<token>') return { login: { identityToken: secret } };
    return { login: { username: String(username ?? ''), password: secret } };
  } catch {
    return { fault: `${program} did not return valid JSON` };
  }
}

/** Helpers print their errors on stdout. */
function readRefusal(program: string, output: string): HelperAnswer {
  if (/credentials not found/i.test(output)) return {};
  const line = output.trim().split('\n', 1)[0] ?? '';
  // Output that looks like JSON is not reported, because it may contain a secret.
  const reason = line === '' || /[{}"]/.test(line) ? 'no reason given' : line.slice(0, 200);
  return { fault: `${program} failed: ${reason}` };
}
