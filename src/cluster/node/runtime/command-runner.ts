// Starts host programs for the runtime, optionally behind a command prefix. The server runs inside
// the cluster namespace and needs no prefix. Tests run outside it, and prefix every command with
// nsenter.
import { spawn, type ChildProcess, type StdioOptions } from 'node:child_process';
import { accessSync, constants, realpathSync } from 'node:fs';
import type { Duplex } from 'node:stream';
import type { ErrorCode } from '../../../core/base/error-codes.ts';
import { OrdinalError, systemErrorCode } from '../../../core/base/errors.ts';
import { leakingDescriptors, openDevNull } from './leaking-descriptors.ts';

export interface CommandResult {
  /** 128 + n after signal n. */
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Indexed by file descriptor. */
type Stdio = Exclude<StdioOptions, string>;

export interface CommandRunner {
  /** Starts `argv` in a session of its own, in `/`, with a minimal environment and `stdio` only. */
  spawn(argv: readonly string[], stdio: Stdio): ChildProcess;
  /** Runs `argv` to its end, giving it `input` on stdin. */
  run(argv: readonly string[], input?: string): Promise<CommandResult>;
  /**
   * Starts `argv` detached, and resolves once the program has closed its READY descriptor. The
   * result is a function that the caller calls after the program has exited.
   */
  start(argv: readonly string[]): Promise<() => void>;
}

/** The descriptor that a started program closes when it is ready or fails. */
export const READY_DESCRIPTOR = 4;

/** Copies of tools that AppArmor allows to create namespaces. */
export const ALLOWED_TOOLS = '/usr/local/libexec/ordinal';

/**
 * The search path for host tools. It includes sbin, which non-root users on Debian do not have in
 * PATH.
 */
export const TOOL_PATH = `${ALLOWED_TOOLS}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin`;

/** Adds the directories of the host's tools to PATH. */
export function withToolPath(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const own = environment['PATH'] ?? '';
  return { ...environment, PATH: own === '' ? TOOL_PATH : `${ALLOWED_TOOLS}:${own}:${TOOL_PATH}` };
}

const SIGNAL_NUMBERS: Readonly<Record<string, number>> = {
  SIGHUP: 1,
  SIGINT: 2,
  SIGQUIT: 3,
  SIGABRT: 6,
  SIGKILL: 9,
  SIGSEGV: 11,
  SIGPIPE: 13,
  SIGALRM: 14,
  SIGTERM: 15,
};

/** Runner that puts `prefix` before every command. */
export function commandRunner(prefix: readonly string[] = []): CommandRunner {
  const runner: CommandRunner = {
    spawn(argv, stdio) {
      const [command = '', ...args] = [...prefix, ...argv];
      return spawn(command, args, {
        cwd: '/',
        env: { PATH: TOOL_PATH, LC_ALL: 'C' },
        stdio: withoutLeaks(stdio),
        detached: true,
      });
    },
    run(argv, input) {
      const child = runner.spawn(argv, ['pipe', 'pipe', 'pipe']);
      return collect(child, input);
    },
    async start(argv) {
      const child = runner.spawn(argv, ['ignore', 'ignore', 'ignore', 'ignore', 'pipe']);
      const channel = child.stdio[READY_DESCRIPTOR] as Duplex;
      await new Promise((resolve, reject) => {
        child.once('error', reject);
        channel.once('close', resolve);
        channel.on('error', () => {});
        channel.resume();
      });
      child.unref();
      return () => {};
    },
  };
  return runner;
}

let leaks: { readonly numbers: readonly number[]; readonly nothing: number } | undefined;

/**
 * Replaces the descriptors that a child would wrongly inherit with /dev/null. They are listed only
 * once, because the server opens its database before it starts any program, and nothing else adds
 * any.
 */
function withoutLeaks(stdio: Stdio): Stdio {
  leaks ??= { nothing: openDevNull(), numbers: leakingDescriptors() };
  const { numbers, nothing } = leaks;
  const length = Math.max(stdio.length, ...numbers.map((fd) => fd + 1));
  return Array.from({ length }, (_, fd) => {
    if (fd < stdio.length) return stdio[fd];
    return numbers.includes(fd) ? nothing : 'ignore';
  });
}

/** Runs `argv`; throws OrdinalError `code` with its stderr unless it exits with 0. */
export async function runOrThrow(
  runner: CommandRunner,
  argv: readonly string[],
  failure: { code: ErrorCode; what: string; input?: string },
): Promise<string> {
  const result = await runner.run(argv, failure.input);
  if (result.exitCode === 0) return result.stdout;
  const detail = result.stderr.trim() || `exit code ${result.exitCode}`;
  throw new OrdinalError(failure.code, `${failure.what}: ${detail}`);
}

/** Exit code of a finished child the way shells count it. */
export function shellExitCode(code: number | null, signal: string | null): number {
  if (code !== null) return code;
  return 128 + (SIGNAL_NUMBERS[signal ?? ''] ?? 0);
}

/** BusyBox has these tools, but without the options that we need. */
const NOT_OF_BUSYBOX = ['fallocate', 'ip', 'nsenter', 'setpriv', 'tar', 'unshare'];

/** The names among `tools` that no directory of the tool path has. */
export function missingTools(tools: readonly string[]): string[] {
  const isUsable = (directory: string, tool: string) => {
    const path = `${directory}/${tool}`;
    try {
      accessSync(path, constants.X_OK);
      return !NOT_OF_BUSYBOX.includes(tool) || !/busybox[^/]*$/.test(realpathSync(path));
    } catch {
      return false;
    }
  };
  const directories = TOOL_PATH.split(':');
  return tools.filter((tool) => !directories.some((directory) => isUsable(directory, tool)));
}

/**
 * Whether `error` means that `command` is missing. An unreadable directory in PATH turns ENOENT
 * into EACCES.
 */
export function isNotInstalled(command: string, error: unknown): boolean {
  const code = systemErrorCode(error);
  return code === 'ENOENT' || (code === 'EACCES' && !command.includes('/'));
}

/** Kills what is left in the process group of `child`. */
function endGroup({ pid }: ChildProcess): void {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGKILL');
  } catch {
    // The group is usually empty already.
  }
}

function collect(child: ChildProcess, input: string | undefined): Promise<CommandResult> {
  return new Promise((resolve, reject) => {
    const output = { stdout: '', stderr: '' };
    // Kills the process group, because a refused `unshare --map-auto` leaves a helper behind that
    // would keep the output pipes open forever.
    child.on('exit', () => endGroup(child));
    child.stdout?.setEncoding('utf8').on('data', (text: string) => (output.stdout += text));
    child.stderr?.setEncoding('utf8').on('data', (text: string) => (output.stderr += text));
    child.on('error', reject);
    child.on('close', (code, signal) =>
      resolve({ exitCode: shellExitCode(code, signal), ...output }),
    );
    // A command that ends without reading its input must not crash us.
    child.stdin?.on('error', () => {});
    child.stdin?.end(input);
  });
}
