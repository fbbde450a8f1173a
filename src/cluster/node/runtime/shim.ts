// The shim is a tiny process per container that outlives the kubelet. It starts the container's
// first process, waits for it and writes its exit code. Files in the container's directory:
//   start       the shim's system calls (calls/call-list.ts), deleted once loaded
//   shim, init  the identities (process-identity.ts) of the shim and of the first process
//   exit        empty while the container runs, then the exit code; its mtime is the exit time
//   setup       setup errors; ends with "failed" if the setup failed
//   o, e, in    FIFOs. Relays append o and e to the files out and err, so that the container cannot
//               truncate them (`> /dev/stderr`) and nothing blocks while the kubelet is down.
//               With a terminal, o only shows that its relay is still running
//   once        the FIFO for `stdinOnce`: a relay waits for the first client at `in`, forwards its
//               input and exits when it disconnects
import { closeSync, constants, openSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';
import { SyscallList, type Word } from './calls/call-list.ts';
import { AT_FDCWD, OPEN, S_IFIFO, SIGINT, SIGKILL, SIGQUIT } from './calls/linux-calls.ts';
import {
  close,
  copyBytes,
  copyInput,
  copyOutput,
  resetSignalAction,
  exitCode,
  fork,
  open,
  openTerminal,
  setStandardStreams,
} from './calls/processes.ts';
import { READY_DESCRIPTOR, TOOL_PATH, type CommandRunner } from './command-runner.ts';
import { bootId } from './process-identity.ts';
import { runProgram, type ProcessPlan } from './process-plan.ts';

/** Whether stdin is absent, always open, or closed after the first client. */
export type StdinMode = 'none' | 'always' | 'once';

export interface ContainerPlan extends ProcessPlan {
  /**
   * A shell script that kills leftover processes in a shared PID namespace. It identifies them by
   * the mount namespace at SWEEP_DESCRIPTOR.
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

/**
 * Fixed descriptors that the shim and the first process share, above any that are allocated
 * normally.
 */
const TERMINAL = 100;
export const MOUNTS_DESCRIPTOR = 101;
const EXIT = 102;
const ERRORS = 103;
/** The mount namespace's descriptor in the sweep script. Shells accept only one digit. */
export const SWEEP_DESCRIPTOR = 9;

const STAT_BYTES_MAX = 4096;
const EXIT_CODES = 256;
/**
 * The fixed length of an exit code text such as `137\n`, so that the exit code can index a table of
 * these texts.
 */
const EXIT_TEXT_BYTES = 4;

/**
 * Starts the shim; resolves once the container's own program is executed, with a function to call
 * after the shim exits. Throws OrdinalError `ORD_CONTAINER_START` with the reason when it does not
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

/** Cancels a launch that a dead kubelet had prepared. */
export function cancelPreparedLaunch(dir: string): void {
  // `start.sh` is the shell script that earlier releases used instead.
  for (const name of ['start', 'start.sh']) rmSync(join(dir, name), { force: true });
}

/** The setup error that the file `setup` records, or undefined if there was none. */
export function setupFailure(dir: string): string | undefined {
  const text = readTextOrEmpty(join(dir, 'setup')).trimEnd();
  if (!text.endsWith('failed')) return undefined;
  return text.slice(0, -'failed'.length).trim() || 'set-up failed';
}

/** Unblocks a stdin relay that is still waiting for its first client. Safe for any container. */
export function unblockStdinRelay(dir: string): void {
  try {
    closeSync(openSync(join(dir, 'in'), constants.O_RDWR | constants.O_NONBLOCK));
  } catch {
    // The container has no stdin.
  }
}

function shimList({ dir, plan, stdin, tty, uid }: LaunchOptions): Buffer {
  const list = new SyscallList({ errors: ERRORS, errorMark: 'failed' });
  // Starts a new session and resets these signals, because a shell's background job shares its
  // session and ignores them.
  list.call('setsid', [], { onError: 'continue' });
  for (const signal of [SIGINT, SIGQUIT]) resetSignalAction(list, signal);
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
    own: [EXIT, READY_DESCRIPTOR, ERRORS, TERMINAL, MOUNTS_DESCRIPTOR],
  });
  const typing = tty ? relayTerminal(list, stdin) : undefined;
  // Closes the first process's descriptors here too, because the two shared a descriptor table.
  close(list, 0, 1, 2, READY_DESCRIPTOR, TERMINAL, ...outputs, ...(input ? [input] : []));
  const code = waitForEnd(list, first, plan.sweep);
  // The input relay would otherwise wait for clients forever.
  if (typing) list.call('kill', [typing, SIGKILL], { onError: 'continue' });
  writeExitCode(list, code);
  list.exit(0);
  return list.toBuffer();
}

/** Creates FIFO `name` with a relay into `file` and returns its write end. */
function makeOutput(list: SyscallList, name: string, file: string): Word {
  const { reader, writer } = openFifo(list, name);
  fork(list, () => {
    close(list, writer, EXIT, READY_DESCRIPTOR);
    copyBytes(list, reader, openOutput(list, file));
    list.exit(0);
  });
  close(list, reader);
  return writer;
}

const openOutput = (list: SyscallList, file: string): Word =>
  open(list, file, OPEN.WRONLY | OPEN.CREAT | OPEN.APPEND);

/** Returns the descriptor for stdin. A terminal gets its input later. */
function makeInput(list: SyscallList, stdin: StdinMode, tty: boolean): Word | undefined {
  if (stdin === 'none') return undefined;
  makeFifo(list, 'in');
  if (tty) return undefined;
  if (stdin === 'always') return open(list, 'in', OPEN.RDWR);
  const { reader, writer } = openFifo(list, 'once');
  fork(list, () => {
    close(list, reader, EXIT, READY_DESCRIPTOR);
    copyBytes(list, open(list, 'in', OPEN.RDONLY), writer);
    list.exit(0);
  });
  close(list, writer);
  return reader;
}

/** Starts the terminal's relays and returns the PID of the input relay, if any. */
function relayTerminal(list: SyscallList, stdin: StdinMode): Word | undefined {
  makeFifo(list, 'o');
  const marker = open(list, 'o', OPEN.RDONLY | OPEN.NONBLOCK);
  fork(list, () => {
    close(list, 0, 1, 2, EXIT, READY_DESCRIPTOR);
    copyOutput(list, TERMINAL, openOutput(list, 'out'));
    list.exit(0);
  });
  close(list, marker);
  if (stdin === 'none') return undefined;
  return fork(list, () => {
    close(list, 0, 1, 2, EXIT, READY_DESCRIPTOR);
    // Opened read-write, the FIFO never reaches EOF when clients disconnect.
    const input = open(list, 'in', stdin === 'always' ? OPEN.RDWR : OPEN.RDONLY);
    copyInput(list, input, TERMINAL);
    list.exit(0);
  });
}

/** World-writable, because programs open their streams by path (`> /dev/stderr`). */
function makeFifo(list: SyscallList, name: string): void {
  list.call('umask', [0]);
  const failure = `cannot create ${name}`;
  list.call('mknodat', [AT_FDCWD, list.text(name), S_IFIFO | 0o666, 0], { failure });
  list.call('umask', [0o022]);
}

function openFifo(list: SyscallList, name: string): { reader: Word; writer: Word } {
  makeFifo(list, name);
  // Opens the FIFO read-write first, because opening only one end would block until the other is
  // open.
  const both = open(list, name, OPEN.RDWR);
  const ends = { reader: open(list, name, OPEN.RDONLY), writer: open(list, name, OPEN.WRONLY) };
  close(list, both);
  return ends;
}

/** Writes this process's identity into `file`, as process-identity.ts reads it. */
function noteIdentity(list: SyscallList, file: string): void {
  const length = list.word();
  const text = list.bytes(Buffer.alloc(STAT_BYTES_MAX));
  const stat = open(list, '/proc/self/stat', OPEN.RDONLY);
  list.call('read', [stat, text, STAT_BYTES_MAX], { result: length });
  const output = open(list, file, OPEN.WRONLY | OPEN.CREAT);
  const boot = Buffer.from(`${bootId()} `);
  list.call('write', [output, list.bytes(boot), boot.length], { failure: `cannot write ${file}` });
  list.call('write', [output, text, length], { failure: `cannot write ${file}` });
  close(list, stat, output);
}

/** Waits for the first process, kills leftovers and returns the exit code. */
function waitForEnd(list: SyscallList, first: Word, sweep: string | undefined): Word {
  const status = list.word();
  list.call('wait4', [first, status.word, 0, 0]);
  if (sweep === undefined) return exitCode(list, status);
  const sweeper = fork(list, () => {
    // Duplicates the mount namespace's descriptor, so that the sweep script inherits it.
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

function writeExitCode(list: SyscallList, code: Word): void {
  const text = list.word();
  const table = list.bytes(EXIT_TEXTS);
  const bits = Math.log2(EXIT_TEXT_BYTES);
  list.compute(text, code, { rotate: 64 - bits, add: table });
  list.call('write', [EXIT, text, EXIT_TEXT_BYTES], { onError: 'continue' });
}
