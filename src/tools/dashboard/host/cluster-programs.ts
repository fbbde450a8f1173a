// Runs the commands of the page's buttons, against the cluster that the page shows.
import { spawn } from 'node:child_process';
import type { ClusterOptions } from '../../../core/client/open-cluster.ts';
import { commandWriter, clusterArguments } from '../../../core/shell/command-writer.ts';
import { isInPath } from '../../../core/shell/is-in-path.ts';
import { ENTRY_SCRIPT_PATH } from '../../../core/shell/printed-commands.ts';
import type { Invocation, ProgramRunner } from '../actions/job.ts';

export interface ClusterPrograms extends ProgramRunner {
  /** Resolves when all commands have exited. An interrupted backup needs time to clean up. */
  ended(): Promise<unknown>;
}

export function clusterPrograms(cluster: ClusterOptions): ClusterPrograms {
  const write = commandWriter(cluster);
  const running = new Set<Promise<void>>();
  return {
    text({ stdin, ...command }) {
      const line = write.command(command);
      return stdin === undefined ? line : withInput(line, stdin);
    },
    missing: (program) =>
      program === 'ordinal' || isInPath(program)
        ? undefined
        : `${program} was not found in the PATH.`,
    run(command, options) {
      const run = runToEnd(argvOf(command, cluster), { ...options, stdin: command.stdin });
      running.add(run);
      return run.finally(() => running.delete(run));
    },
    ended: () => Promise.allSettled(running),
  };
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
  [program = '', ...args]: readonly string[],
  options: Parameters<ProgramRunner['run']>[1] & { readonly stdin: string | undefined },
): Promise<void> {
  const { onOutput, signal, stdin } = options;
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const child = spawn(program, args);
    const stop = () => child.kill();
    signal.addEventListener('abort', stop, { once: true });
    for (const output of [child.stdout, child.stderr]) {
      output.setEncoding('utf8').on('data', onOutput);
    }
    // A command that exits without reading its input reports its own error.
    child.stdin.on('error', () => {}).end(stdin);
    child.on('error', reject);
    child.on('close', (code, killedBy) => {
      signal.removeEventListener('abort', stop);
      if (code === 0) resolve();
      else reject(new Error(`The command failed with ${killedBy ?? `exit code ${code}`}.`));
    });
  });
}
