// Runs another program to its end, such as helm, and collects its output.
import { spawn } from 'node:child_process';
import { systemErrorCode } from '../base/errors.ts';

export interface ToolOutcome {
  readonly exitCode: number;
  readonly stdout: string;
  /** Only the end of standard error. */
  readonly stderr: string;
}

interface ToolOptions {
  readonly environment: NodeJS.ProcessEnv;
  readonly signal: AbortSignal;
  readonly cwd?: string | undefined;
}

/** The limit on standard output, which is more than the manifests of the largest charts need. */
const STDOUT_LENGTH_MAX = 64 * 2 ** 20;
const STDERR_LENGTH_MAX = 8000;
/**
 * How long to wait for more output after the program exits. A background process that it started
 * may keep the pipes open.
 */
const LAST_OUTPUT_MS = 1000;

/** Returns undefined if the program is not installed. An abort kills it with its children. */
export async function runTool(
  [program = '', ...args]: readonly string[],
  { environment, signal, cwd }: ToolOptions,
): Promise<ToolOutcome | undefined> {
  signal.throwIfAborted();
  const hasGroups = process.platform !== 'win32';
  const child = spawn(program, args, {
    env: environment,
    cwd,
    detached: hasGroups,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let stdout = '';
  let stderr = '';
  const kill = () => {
    try {
      if (child.pid !== undefined) process.kill(hasGroups ? -child.pid : child.pid, 'SIGKILL');
    } catch {
      // The process has already exited.
    }
  };
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    if (stdout.length > STDOUT_LENGTH_MAX) kill();
    else stdout += text;
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr = `${stderr}${text}`.slice(-STDERR_LENGTH_MAX);
  });
  signal.addEventListener('abort', kill);
  try {
    const exitCode = await new Promise<number | null>((resolve, reject) => {
      child.on('error', reject).on('close', resolve);
      // Wait one more turn of the event loop, because in a busy process the timer can fire before
      // the pipes have been read.
      const afterReading = (code: number | null) => setImmediate(() => resolve(code));
      child.on('exit', (code) => setTimeout(() => afterReading(code), LAST_OUTPUT_MS).unref());
    });
    signal.throwIfAborted();
    return { exitCode: exitCode ?? 1, stdout, stderr: stderr.trim() };
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return undefined;
    throw error;
  } finally {
    signal.removeEventListener('abort', kill);
  }
}
