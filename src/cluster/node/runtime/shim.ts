// One tiny process per container outlives the agent: it starts the container's first process, waits
// for it and writes its exit code. Files in the container's directory:
//   start       its system calls (calls/call-list.ts); gone once they are in memory
//   shim, init  identity lines (process-identity.ts) of it and of the first process
//   exit        empty while it runs, then the exit code; its mtime is the time of the end
//   setup       errors of the way in; ends with "failed" when it failed
//   o, e, in    FIFOs: a relay each appends o and e to the files out and err, so that nobody in the
//               container can truncate them (`> /dev/stderr`) and nothing blocks without the agent.
//               With a terminal o only tells that its relay still runs
//   once        FIFO of a stdin that ends with its first client: a relay waits for that client at
//               `in`, hands on what comes and ends with it
import { closeSync, constants, openSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { CallList, type Word } from './calls/call-list.ts';
import { AT_FDCWD, OPEN, S_IFIFO, SIGINT, SIGKILL, SIGQUIT } from './calls/linux-calls.ts';
import {
  close,
  copyBytes,
  copyInput,
  copyOutput,
  defaultSignal,
  exitCode,
  fork,
  open,
  openTerminal,
  setStandardStreams,
} from './calls/processes.ts';
import { READY, TOOL_PATH, type CommandRunner } from './command-runner.ts';
import { bootId, readText } from './process-identity.ts';
import { runProgram, type ProcessPlan } from './process-plan.ts';

/** How long the container's stdin lives: it has none, as long as it, as long as a first client. */
export type StdinMode = 'none' | 'always' | 'once';

export interface ContainerPlan extends ProcessPlan {
  /**
   * Shell script that ends what the first process left behind, where no namespace does. Its
   * descriptor SWEEP_DESCRIPTOR is the mount namespace by which the container's are known.
   */
  readonly sweep: string | undefined;
}

export interface LaunchOptions {
  readonly runner: CommandRunner;
  /** The program that makes the calls. */
  readonly caller: string;
  readonly dir: string;
  readonly plan: ContainerPlan;
  readonly stdin: StdinMode;
  readonly tty: boolean;
  readonly uid: number;
}

/** Descriptors that the shim and the first process share, above those that they get by chance. */
const TERMINAL = 100;
export const MOUNTS_DESCRIPTOR = 101;
const EXIT = 102;
const ERRORS = 103;
/** What a sweeping shell has of the latter; shells know one digit only. */
export const SWEEP_DESCRIPTOR = 9;

const STAT_BYTES_MAX = 4096;
const EXIT_CODES = 256;
/** `137\n`: each has as many, so that the code leads to its text. */
const EXIT_TEXT_BYTES = 4;

/**
 * Starts the shim; resolves once the container's own program is executed, with what is to be called
 * after the shim's end. Throws OrdinalError `ORD_CONTAINER_START` with the reason when it does not
 * get that far.
 */
export async function launchShim(options: LaunchOptions): Promise<() => void> {
  const { runner, caller, dir } = options;
  const list = join(dir, 'start');
  writeFileSync(list, shimList(options), { mode: 0o600 });
  const forget = await runner.start([caller, list]).catch((error: unknown) => {
    throw new OrdinalError('ORD_CONTAINER_START', errorMessage(error), { cause: error });
  });
  const why = setupFailure(dir);
  if (why === undefined) return forget;
  forget();
  throw new OrdinalError('ORD_CONTAINER_START', why);
}

/** What an agent that died had prepared must not be started late. */
export function forgetLaunch(dir: string): void {
  // Earlier releases had a shell script there.
  for (const name of ['start', 'start.sh']) rmSync(join(dir, name), { force: true });
}

/** The setup error that the file `setup` records, or undefined if there was none. */
export function setupFailure(dir: string): string | undefined {
  const text = readText(join(dir, 'setup')).trimEnd();
  if (!text.endsWith('failed')) return undefined;
  return text.slice(0, -'failed'.length).trim() || 'set-up failed';
}

/**
 * Lets a reader of stdin go that no client ever came for: it would wait for one for ever. Safe for
 * every container.
 */
export function releaseInput(dir: string): void {
  try {
    closeSync(openSync(join(dir, 'in'), constants.O_RDWR | constants.O_NONBLOCK));
  } catch {
    // The container has no stdin.
  }
}

function shimList({ dir, plan, stdin, tty, uid }: LaunchOptions): Buffer {
  const list = new CallList({ errors: ERRORS, errorMark: 'failed' });
  // Shells start programs beside them in their own session, and deaf to these.
  list.call('setsid', [], { onError: 'continue' });
  for (const signal of [SIGINT, SIGQUIT]) defaultSignal(list, signal);
  list.call('chdir', [list.text(dir)]);
  for (const [name, descriptor] of [
    ['setup', ERRORS],
    ['exit', EXIT],
  ] as const) {
    const file = openOutput(list, name);
    list.call('dup3', [file, descriptor, 0]);
    close(list, file);
  }
  list.call('unlinkat', [AT_FDCWD, list.text('start'), 0], { onError: 'continue' });
  const outputs = tty ? [] : [makeOutput(list, 'o', 'out'), makeOutput(list, 'e', 'err')];
  const input = makeInput(list, stdin, tty);
  noteIdentity(list, 'shim');
  plan.enter(list);
  const first = runProgram(list, plan, {
    before: () => noteIdentity(list, 'init'),
    attach() {
      if (tty) return openTerminal(list, { master: TERMINAL, uid });
      list.call('setsid', [], { onError: 'continue' });
      setStandardStreams(list, [input ?? 0, ...outputs]);
    },
    own: [EXIT, READY, ERRORS, TERMINAL, MOUNTS_DESCRIPTOR],
  });
  const typing = tty ? relayTerminal(list, stdin) : undefined;
  // What the first process opened is open here, too.
  close(list, 0, 1, 2, READY, TERMINAL, ...outputs, ...(input ? [input] : []));
  const code = waitForEnd(list, first, plan.sweep);
  // It would wait for clients for ever.
  if (typing) list.call('kill', [typing, SIGKILL], { onError: 'continue' });
  writeExitCode(list, code);
  list.exit(0);
  return list.toBuffer();
}

/** Makes FIFO `name` with a relay into `file`; the end to write to. */
function makeOutput(list: CallList, name: string, file: string): Word {
  const { reader, writer } = openFifo(list, name);
  fork(list, () => {
    close(list, writer, EXIT, READY);
    copyBytes(list, reader, openOutput(list, file));
    list.exit(0);
  });
  close(list, reader);
  return writer;
}

const openOutput = (list: CallList, file: string): Word =>
  open(list, file, OPEN.WRONLY | OPEN.CREAT | OPEN.APPEND);

/** What becomes the standard input; a terminal gets its input later. */
function makeInput(list: CallList, stdin: StdinMode, tty: boolean): Word | undefined {
  if (stdin === 'none') return undefined;
  makeFifo(list, 'in');
  if (tty) return undefined;
  if (stdin === 'always') return open(list, 'in', OPEN.RDWR);
  const { reader, writer } = openFifo(list, 'once');
  fork(list, () => {
    close(list, reader, EXIT, READY);
    copyBytes(list, open(list, 'in', OPEN.RDONLY), writer);
    list.exit(0);
  });
  close(list, writer);
  return reader;
}

/** The process that waits for what is typed, if there is one. */
function relayTerminal(list: CallList, stdin: StdinMode): Word | undefined {
  makeFifo(list, 'o');
  const marker = open(list, 'o', OPEN.RDONLY | OPEN.NONBLOCK);
  fork(list, () => {
    close(list, 0, 1, 2, EXIT, READY);
    copyOutput(list, TERMINAL, openOutput(list, 'out'));
    list.exit(0);
  });
  close(list, marker);
  if (stdin === 'none') return undefined;
  return fork(list, () => {
    close(list, 0, 1, 2, EXIT, READY);
    // Open for both it never ends, however many clients come and go.
    const input = open(list, 'in', stdin === 'always' ? OPEN.RDWR : OPEN.RDONLY);
    copyInput(list, input, TERMINAL);
    list.exit(0);
  });
}

/** For every user: programs open their own streams by name (`> /dev/stderr`). */
function makeFifo(list: CallList, name: string): void {
  list.call('umask', [0]);
  const failure = `cannot create ${name}`;
  list.call('mknodat', [AT_FDCWD, list.text(name), S_IFIFO | 0o666, 0], { failure });
  list.call('umask', [0o022]);
}

function openFifo(list: CallList, name: string): { reader: Word; writer: Word } {
  makeFifo(list, name);
  // Opening one end waits for the other, opening both does not.
  const both = open(list, name, OPEN.RDWR);
  const ends = { reader: open(list, name, OPEN.RDONLY), writer: open(list, name, OPEN.WRONLY) };
  close(list, both);
  return ends;
}

/** Writes who this process is into `file`, as process-identity.ts reads it. */
function noteIdentity(list: CallList, file: string): void {
  const [length, text] = [list.word(), list.bytes(Buffer.alloc(STAT_BYTES_MAX))];
  const stat = open(list, '/proc/self/stat', OPEN.RDONLY);
  list.call('read', [stat, text, STAT_BYTES_MAX], { result: length });
  const output = open(list, file, OPEN.WRONLY | OPEN.CREAT);
  const boot = Buffer.from(`${bootId()} `);
  list.call('write', [output, list.bytes(boot), boot.length], { failure: `cannot write ${file}` });
  list.call('write', [output, text, length], { failure: `cannot write ${file}` });
  close(list, stat, output);
}

/** Waits for the first process and sweeps up after it; its exit code. */
function waitForEnd(list: CallList, first: Word, sweep: string | undefined): Word {
  const status = list.word();
  list.call('wait4', [first, status.word, 0, 0]);
  if (sweep === undefined) return exitCode(list, status);
  const sweeper = fork(list, () => {
    // The copy stays open in the shell.
    list.call('dup3', [MOUNTS_DESCRIPTOR, SWEEP_DESCRIPTOR, 0], { onError: 'continue' });
    const argv = list.texts(['sh', '-c', sweep]);
    const env = list.texts([`PATH=${TOOL_PATH}`]);
    list.call('execve', [list.text('/bin/sh'), argv, env], { onError: 'continue' });
    list.exit(1);
  });
  list.call('wait4', [sweeper, 0, 0, 0], { onError: 'continue' });
  return exitCode(list, status);
}

const EXIT_TEXTS = Buffer.from(
  Array.from(
    { length: EXIT_CODES },
    (_, code) => `${`${code}`.padEnd(EXIT_TEXT_BYTES - 1)}\n`,
  ).join(''),
);

function writeExitCode(list: CallList, code: Word): void {
  const [text, table] = [list.word(), list.bytes(EXIT_TEXTS)];
  const bits = Math.log2(EXIT_TEXT_BYTES);
  list.compute(text, code, { rotate: 64 - bits, add: table });
  list.call('write', [EXIT, text, EXIT_TEXT_BYTES], { onError: 'continue' });
}
