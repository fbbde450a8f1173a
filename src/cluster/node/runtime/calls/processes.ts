// Building blocks for system call lists: forking, copying bytes, terminals and small file writes.
import type { Argument, SyscallList, Word } from './call-list.ts';
import { AT_FDCWD, MAP, OPEN, PROTECT, SIGCHLD, TERMINAL } from './linux-calls.ts';
import { BUFFER_ADDRESS } from './machine-code.ts';

const COPY_BYTES = 65_536;
/** The sizes of the kernel's signal structures, which are the same on both architectures. */
const SIGNAL_ACTION_BYTES = 32;
const SIGNAL_SET_BYTES = 8;
/** What a terminal takes for the end of input (Ctrl-D). */
const END_OF_TRANSMISSION = '\x04';

/**
 * Forks a child that runs `work`, which must exit. The list continues in the parent. Returns the
 * child's PID.
 */
export function fork(list: SyscallList, work: () => void, flags = 0): Word {
  const child = list.label();
  const parent = list.label();
  const pid = list.word();
  list.call('clone', [SIGCHLD | flags, 0, 0, 0, 0], {
    result: pid,
    onZero: child,
    onPositive: parent,
    failure: 'cannot create a process',
  });
  list.place(child);
  work();
  list.place(parent);
  return pid;
}

/** Descriptor of the file at `path`. */
export function open(list: SyscallList, path: string, flags: number): Word {
  const result = list.word();
  list.call('openat', [AT_FDCWD, list.text(path), flags, 0o600], {
    result,
    failure: `cannot open ${path}`,
  });
  return result;
}

export function close(list: SyscallList, ...descriptors: Argument[]): void {
  for (const descriptor of descriptors) list.call('close', [descriptor], { onError: 'continue' });
}

/** Resets `signal` to its default action. */
export function resetSignalAction(list: SyscallList, signal: number): void {
  const action = list.bytes(Buffer.alloc(SIGNAL_ACTION_BYTES));
  list.call('rt_sigaction', [signal, action, 0, SIGNAL_SET_BYTES], { onError: 'continue' });
}

/**
 * Copies until end of input. Bytes that cannot be written are dropped, so the source never blocks.
 */
export function copyBytes(list: SyscallList, from: Argument, to: Argument): void {
  const next = list.label();
  const end = list.label();
  const length = list.word();
  const memory = [PROTECT.READ | PROTECT.WRITE, MAP.PRIVATE | MAP.FIXED | MAP.ANONYMOUS, -1, 0];
  list.call('mmap', [BUFFER_ADDRESS, COPY_BYTES, ...memory], { onError: end });
  list.place(next);
  const read = { result: length, onZero: end, onError: end };
  list.call('read', [from, BUFFER_ADDRESS, COPY_BYTES], read);
  list.call('write', [to, BUFFER_ADDRESS, length], { onError: next });
  list.jump(next);
  list.place(end);
}

/**
 * Copies a terminal's output. If the program on the terminal writes and exits while we read, Linux
 * can report the end (EIO) before delivering the last bytes, so a second pass fetches them.
 */
export function copyOutput(list: SyscallList, terminal: Argument, to: Argument): void {
  copyBytes(list, terminal, to);
  copyBytes(list, terminal, to);
}

/** Copies input to a terminal, then sends Ctrl-D. */
export function copyInput(list: SyscallList, from: Argument, terminal: Argument): void {
  copyBytes(list, from, terminal);
  list.call('write', [terminal, list.text(END_OF_TRANSMISSION), 1], { onError: 'continue' });
}

/** Two ends of a new pipe. */
export function pipe(list: SyscallList): { reader: Word; writer: Word } {
  const both = list.word();
  const reader = list.word();
  const writer = list.word();
  list.call('pipe2', [both.word, 0], { failure: 'cannot create a pipe' });
  const half = { mask: 0xffff_ffff };
  list.compute(reader, both, half);
  list.compute(writer, both, { ...half, rotate: 32 });
  return { reader, writer };
}

/** Writes `text` into an existing file, as the files of /proc and of cgroups require. */
export function writeText(
  list: SyscallList,
  path: string,
  { text, optional = false }: { text: string; optional?: boolean },
): void {
  const done = list.label();
  const file = list.word();
  const bytes = Buffer.from(text);
  const failure = `cannot write ${path}`;
  const onError = optional ? { onError: done } : { failure };
  list.call('openat', [AT_FDCWD, list.text(path), OPEN.WRONLY], { result: file, ...onError });
  const written = optional ? ({ onError: 'continue' } as const) : { failure };
  list.call('write', [file, list.bytes(bytes), bytes.length], written);
  close(list, file);
  list.place(done);
}

/** Makes `streams` the standard streams, in their order. */
export function setStandardStreams(list: SyscallList, streams: readonly Argument[]): void {
  streams.forEach((stream, number) => {
    if (stream === number) return;
    list.call('dup3', [stream, number, 0], { failure: 'cannot set the standard streams' });
  });
}

/**
 * Starts a new session, and makes a new terminal this process's standard streams. `master` is the
 * descriptor number for the terminal's master side.
 */
export function openTerminal(list: SyscallList, { master, uid }: { master: number; uid: number }) {
  const failure = 'cannot open a terminal';
  const opened = open(list, '/dev/ptmx', OPEN.RDWR | OPEN.NOCTTY);
  list.call('dup3', [opened, master, 0], { failure });
  close(list, opened);
  list.call('ioctl', [master, TERMINAL.TIOCSPTLCK, list.bytes(Buffer.alloc(4))], { failure });
  const slave = list.word();
  const flags = OPEN.RDWR | OPEN.NOCTTY;
  list.call('ioctl', [master, TERMINAL.TIOCGPTPEER, flags], { result: slave, failure });
  list.call('setsid', [], { onError: 'continue' });
  list.call('ioctl', [slave, TERMINAL.TIOCSCTTY, 0], { failure });
  list.call('fchown', [slave, uid, -1], { onError: 'continue' });
  setStandardStreams(list, [slave, slave, slave]);
  close(list, slave);
}

/** Converts a wait4 status to a shell-style exit code. */
export function exitCode(list: SyscallList, status: Word): Word {
  const code = list.word();
  const killed = list.label();
  const exited = list.label();
  const done = list.label();
  list.branch(status, { mask: 0x7f, set: killed, clear: exited });
  list.place(exited);
  list.compute(code, status, { rotate: 8, mask: 0xff });
  list.jump(done);
  list.place(killed);
  list.compute(code, status, { mask: 0x7f, add: 128 });
  list.place(done);
  return code;
}

export interface UserAndGroups {
  readonly uid: number;
  readonly gid: number;
  readonly supplementalGroups: readonly number[];
}

/** Switches to the user and groups, irreversibly. */
export function setUserAndGroups(
  list: SyscallList,
  { uid, gid, supplementalGroups }: UserAndGroups,
): void {
  const groups = [...new Set(supplementalGroups)];
  const numbers = Buffer.alloc(groups.length * 4);
  groups.forEach((group, index) => numbers.writeUInt32LE(group, index * 4));
  list.call('setgroups', [groups.length, list.bytes(numbers)], {
    failure: 'cannot set the groups',
  });
  list.call('setresgid', [gid, gid, gid], { failure: `cannot become group ${gid}` });
  list.call('setresuid', [uid, uid, uid], { failure: `cannot become user ${uid}` });
}
