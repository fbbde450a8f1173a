// `ordinal exec`: runs a program in a container.
import { errorMessage } from '../../core/base/errors.ts';
import { REPAIR_ADVICE } from '../../core/base/pure/repair-advice.ts';
import type { HttpConnection } from '../../core/client/connection/http-transport.ts';
import { execInPod } from '../../core/client/exec.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { openTerminal, type ContainerName } from '../../core/client/pod-streams.ts';
import { enterRawMode } from '../../core/shell/raw-terminal.ts';
import { chooseContainer } from '../../tools/objects/choose-container.ts';
import { reachCluster } from '../reach-cluster.ts';
import { printNote, write } from './output.ts';

export interface ExecOptions extends ClusterOptions {
  readonly container?: string;
  readonly stdin?: boolean;
  readonly tty?: boolean;
}

/** The output is passed on. Only its end is kept, where `execInPod` finds the exit code. */
const TAIL_BYTES = 65_536;

/** Resolves with the program's exit code. */
export async function exec(
  pod: string,
  command: readonly string[],
  options: ExecOptions,
): Promise<number> {
  const cluster = await reachCluster(options);
  const container = await chooseContainer(cluster, pod, { ...options, onDefault: printNote });
  try {
    return await run(cluster.connection, { ...container, command }, options);
  } catch (error) {
    if (NOT_RUNNING.test(errorMessage(error)))
      printNote(
        `The container does not run. If it crashes on the files of its volume, ${REPAIR_ADVICE}.`,
      );
    throw error;
  }
}

/** The answers of a kubelet and of its runtime for a container that has exited. */
const NOT_RUNNING =
  /container not found|container is not running|in a stopped (state|container)|CONTAINER_EXITED/i;

type Program = ContainerName & { command: readonly string[] };

async function run(connection: HttpConnection, program: Program, options: ExecOptions) {
  if (options.tty && options.stdin) {
    if (process.stdin.isTTY) return await inTerminal(connection, program);
    printNote('-t has no effect, because the input is not a terminal');
  }
  const { exitCode } = await execInPod(connection, {
    ...program,
    ...(options.stdin && { stdin: process.stdin }),
    onStdout: write,
    onStderr: (piece) => void write(piece, process.stderr),
    tailBytes: TAIL_BYTES,
  });
  return exitCode;
}

async function inTerminal(connection: HttpConnection, program: Program) {
  const { stdin, stdout } = process;
  const terminal = await openTerminal(connection, { ...program, onOutput: write });
  const resize = () => terminal.resize(stdout);
  if (stdout.isTTY) resize();
  stdout.on('resize', resize);
  const restore = enterRawMode();
  stdin.on('data', (keys: Buffer) => terminal.type(keys));
  try {
    return await terminal.ended;
  } finally {
    restore();
  }
}
