// Runs the commands of the page's buttons, against the cluster that the page shows.
import { spawn } from 'node:child_process';
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import type { ClusterOptions } from '../../../core/client/open-cluster.ts';
import { commandWriter, clusterArguments } from '../../../core/shell/command-writer.ts';
import { DASHBOARD_VARIABLE, type CommandMessage } from '../../../core/shell/dashboard-channel.ts';
import { isInPath } from '../../../core/shell/is-in-path.ts';
import { ordinalEquivalent } from '../../../core/shell/ordinal-equivalent.ts';
import { ENTRY_SCRIPT_PATH } from '../../../core/shell/printed-commands.ts';
import type { Invocation, ProgramRunner, RunOptions } from '../actions/job.ts';

const running = new Set<Promise<void>>();

/** Resolves when all commands have exited. An interrupted backup needs time to clean up. */
export const commandsEnded = () => Promise.allSettled(running);

export function clusterPrograms(cluster: ClusterOptions): ProgramRunner {
  const write = commandWriter(cluster);
  return {
    text({ stdin, ...command }) {
      const line = write.command(command);
      return stdin === undefined ? line : withInput(line, stdin);
    },
    missing(command) {
      const { program } = withoutKubectl(command);
      return program === 'ordinal' || isInPath(program)
        ? undefined
        : `${program} was not found in the PATH.`;
    },
    run(given, options) {
      const command = withoutKubectl(given);
      const run = runToEnd(command, argvOf(command, cluster), options);
      running.add(run);
      return run.finally(() => running.delete(run));
    },
  };
}

/** The command that the writer shows to a user who has no kubectl. */
function withoutKubectl(command: Invocation): Invocation {
  if (command.program !== 'kubectl' || isInPath('kubectl')) return command;
  if (command.manifest)
    return { program: 'ordinal', args: ['apply', '-f', '-'], stdin: jsonText(command.manifest) };
  return { ...command, ...ordinalEquivalent(command) };
}

/** Appends the input as a here-document, with a delimiter that does not occur in it. */
function withInput(line: string, text: string): string {
  const lines = text.replace(/\n$/, '').split('\n');
  let end = 'EOF';
  while (lines.includes(end)) end += '_';
  return [`${line} <<'${end}'`, ...lines, end].join('\n');
}

function argvOf({ program, args }: Invocation, options: ClusterOptions): string[] {
  const cluster = clusterArguments(options, program);
  return program === 'ordinal'
    ? [process.execPath, ENTRY_SCRIPT_PATH, ...args, ...cluster]
    : [program, ...cluster, ...args];
}

function runToEnd(
  { program, stdin }: Invocation,
  [path = '', ...args]: readonly string[],
  { onOutput, onMessage, confirm, signal }: RunOptions,
): Promise<void> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const child =
      program === 'ordinal'
        ? spawn(path, args, {
            stdio: ['pipe', 'pipe', 'pipe', 'ipc'],
            env: { ...process.env, [DASHBOARD_VARIABLE]: '1' },
          })
        : spawn(path, args);
    // SIGTERM acts as a first Ctrl-C, and leaves the user's own Ctrl-C to be a first one too.
    const stop = () => child.kill();
    signal.addEventListener('abort', stop, { once: true });
    for (const stream of ['stdout', 'stderr'] as const) {
      child[stream]?.setEncoding('utf8').on('data', (text: string) => onOutput(text, stream));
    }
    child.on('message', (message: CommandMessage) => {
      if ('question' in message) child.send(confirm?.(message.question) ?? false, () => {});
      else onMessage?.(message);
    });
    // A command that exits without reading its input reports its own error.
    child.stdin?.on('error', () => {}).end(stdin);
    child.on('error', reject);
    child.on('close', (code, killedBy) => {
      signal.removeEventListener('abort', stop);
      if (code === 0) resolve();
      else reject(new Error(`The command failed with ${killedBy ?? `exit code ${code}`}.`));
    });
  });
}
