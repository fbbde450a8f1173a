// Runs a command in a container, and returns its exit code only if it is known to have finished.
import { nameSuffix, systemRandom } from '../base/random.ts';
import type { HttpConnection } from './connection/http-transport.ts';
import {
  brokenStream,
  ExecFailure,
  execStream,
  type ExecCommand,
  type ExecOutcome,
} from './exec-stream.ts';

export type { ExecCommand, ExecOutcome };

/**
 * Resolves when the command has finished. Throws if it could not be run or the connection broke,
 * and passes on what `stdin` and `onStdout` throw.
 *
 * A command with `stdin` runs under `sh`, which reports its exit status: the API server's own
 * report can be wrong for such a stream. In a container without `sh`, only that report is left.
 */
export async function execInPod(
  connection: HttpConnection,
  command: ExecCommand,
): Promise<ExecOutcome> {
  if (command.stdin === undefined) return await execStream(connection, command);
  const outcome = await execUnderShell(connection, command, command.stdin);
  return outcome ?? (await execStream(connection, command));
}

/**
 * A shell may drop variables such as `discovery.type`, so `env` gets them from the shell's own
 * environment. `exec` runs the container's program even if the shell has a builtin of that name.
 */
const RUN_PROGRAM = String.raw`count=$#; set -f; IFS='
'
for pair in $({ tr '\n\0' '\1\n' </proc/$$/environ | grep -a '^[^=]*[.-][^=]*='; } 2>/dev/null); do
  pair=$(printf %s. "$pair" | tr '\1' '\n'); set -- "${'$'}{pair%.}" "$@"
done
[ $# = $count ] || ! command -v env >/dev/null || exec env -- "$@"
shift $(($# - count)); exec "$@"`;

/** Returns undefined, without having read the input, if the shell could not be started. */
async function execUnderShell(
  connection: HttpConnection,
  command: ExecCommand,
  input: NonNullable<ExecCommand['stdin']>,
): Promise<ExecOutcome | undefined> {
  const mark = `ordinal-exec-${nameSuffix(systemRandom)}`;
  // The shell reads the rest of the input, because a server that closes with unread input resets
  // the connection, and the last output is then lost. `cat` must not be the last command: it would
  // replace the shell, and containerd ends the input as soon as no process has the output open.
  const script = `printf ${mark}: >&2; (${RUN_PROGRAM}); printf ${mark}=%d. $? >&2; cat >/dev/null 2>&1; exit 0`;
  const finish = watchFor(`${mark}=`);
  const start = watchFor(`${mark}:`);
  async function* stdin() {
    await start.seen;
    yield* typeof input === 'string' || Buffer.isBuffer(input) ? [Buffer.from(input)] : input;
  }
  const marks = new RegExp(`${mark}(:|=\\d+\\.)`, 'g');
  const unmarked = (bytes: Buffer) =>
    Buffer.from(bytes.toString('latin1').replace(marks, ''), 'latin1');
  const wrapped = {
    command: ['sh', '-c', script, 'sh', ...command.command],
    stdin: stdin(),
    onStderr: (piece: Buffer) => command.onStderr?.(unmarked(piece)),
  };
  const stream = {
    onStderr: (piece: Buffer) => [start, finish].forEach(({ take }) => take(piece)),
    inputEnd: finish.seen,
  };
  const outcome = await execStream(connection, { ...command, ...wrapped }, stream).catch(
    (error: unknown) => {
      if (start.isSeen() || !(error instanceof ExecFailure)) throw error;
    },
  );
  if (!outcome) return undefined;
  const end = new RegExp(`${mark}=(\\d+)\\.`).exec(outcome.stderr.toString('latin1'));
  if (end) return { ...outcome, exitCode: Number(end[1]), stderr: unmarked(outcome.stderr) };
  if (outcome.exitCode === 0) throw brokenStream();
  // The shell did not report an exit status. If it had started, it was killed. Otherwise, the exit
  // code is the container runtime's way of reporting that there is no shell.
  return start.isSeen() ? outcome : undefined;
}

/** Looks for a text in a stream that arrives in pieces. */
function watchFor(wanted: string) {
  let text = '';
  let onSeen = () => {};
  const isSeen = () => text.includes(wanted);
  return {
    seen: new Promise<void>((resolve) => (onSeen = resolve)),
    isSeen,
    take: (piece: Buffer) => {
      if (!isSeen()) text = text.slice(-wanted.length) + piece.toString('latin1');
      if (isSeen()) onSeen();
    },
  };
}
