// The system calls for an exec. As with the shim, a process outside the container makes them,
// relays the streams that Node.js cannot pass directly, and exits with the program's exit code.
import { writeFileSync } from 'node:fs';
import { SyscallList, type Word } from './calls/call-list.ts';
import { AT_FDCWD, OPEN, TERMINAL as TERMINAL_CALLS } from './calls/linux-calls.ts';
import {
  close,
  copyBytes,
  copyInput,
  copyOutput,
  exitCode,
  fork,
  open,
  openTerminal,
  pipe,
  setStandardStreams,
} from './calls/processes.ts';
import type { TerminalSize } from './exec-session.ts';
import { runProgram, type ProcessPlan } from './process-plan.ts';

export interface ExecCallsOptions {
  readonly plan: ProcessPlan;
  readonly stdin: boolean;
  readonly tty: boolean;
  readonly uid: number;
}

const STDIN = 0;
const STDOUT = 1;
const STDERR = 2;
const TERMINAL = 100;
/**
 * With a terminal, the client's streams are moved to these descriptors, because the terminal
 * replaces the standard streams in this process too.
 */
const CLIENT_INPUT = 101;
const CLIENT_OUTPUT = 102;

/** Writes the list of system calls to `file`. The first call in the list deletes the file. */
export function writeExecCalls(file: string, options: ExecCallsOptions): void {
  const list = new SyscallList({ errors: STDERR });
  list.call('unlinkat', [AT_FDCWD, list.text(file), 0], { onError: 'continue' });
  if (options.tty) runWithTerminal(list, options);
  else runWithStreams(list, options);
  writeFileSync(file, list.toBuffer(), { mode: 0o600 });
}

function runWithStreams(list: SyscallList, { plan, stdin, uid }: ExecCallsOptions): void {
  const input = stdin ? relayInput(list, plan.inputOwner ?? uid) : undefined;
  plan.enter(list);
  const program = runProgram(list, plan, {
    attach: () => input && setStandardStreams(list, [input]),
    own: input ? [input] : [],
  });
  close(list, STDIN, STDOUT, STDERR);
  exitWith(list, program);
}

/**
 * Node.js gives a child a socket, which cannot be opened as /dev/stdin, so input is relayed through
 * a pipe. Nothing waits for the relay, so a program may exit before its input ends.
 */
function relayInput(list: SyscallList, uid: number): Word {
  const { reader, writer } = pipe(list);
  list.call('fchown', [reader, uid, -1], { onError: 'continue' });
  fork(list, () => {
    close(list, STDOUT, STDERR, reader);
    copyBytes(list, STDIN, writer);
    list.exit(0);
  });
  close(list, writer);
  return reader;
}

function runWithTerminal(list: SyscallList, { plan, stdin, uid }: ExecCallsOptions): void {
  list.call('dup3', [STDIN, CLIENT_INPUT, 0]);
  list.call('dup3', [STDOUT, CLIENT_OUTPUT, 0]);
  plan.enter(list);
  const program = runProgram(list, plan, {
    attach: () => openTerminal(list, { master: TERMINAL, uid }),
    own: [TERMINAL, CLIENT_INPUT, CLIENT_OUTPUT],
  });
  close(list, STDIN, STDOUT, STDERR);
  const output = fork(list, () => {
    copyOutput(list, TERMINAL, CLIENT_OUTPUT);
    list.exit(0);
  });
  close(list, CLIENT_OUTPUT);
  if (stdin) {
    fork(list, () => {
      copyInput(list, CLIENT_INPUT, TERMINAL);
      list.exit(0);
    });
  }
  close(list, TERMINAL, CLIENT_INPUT);
  exitWith(list, program, output);
}

/**
 * Waits for the program and for the `output` relay, then exits with the program's exit code. The
 * relay ends with the program, because the end of a session hangs up its terminal.
 */
function exitWith(list: SyscallList, program: Word, output?: Word): void {
  const status = list.word();
  list.call('wait4', [program, status.word, 0, 0], { onError: 'continue' });
  if (output) list.call('wait4', [output, 0, 0, 0], { onError: 'continue' });
  list.exit(exitCode(list, status));
}

/** Writes to `file` the calls that resize the terminal at path `terminal`. */
export function writeResizeCalls(
  file: string,
  { terminal, size }: { terminal: string; size: TerminalSize },
): void {
  const list = new SyscallList({ errors: STDERR });
  list.call('unlinkat', [AT_FDCWD, list.text(file), 0], { onError: 'continue' });
  const descriptor = open(list, terminal, OPEN.RDWR | OPEN.NOCTTY);
  const numbers = Buffer.alloc(8);
  numbers.writeUInt16LE(size.height, 0);
  numbers.writeUInt16LE(size.width, 2);
  list.call('ioctl', [descriptor, TERMINAL_CALLS.TIOCSWINSZ, list.bytes(numbers)]);
  list.exit(0);
  writeFileSync(file, list.toBuffer(), { mode: 0o600 });
}
