// How a program comes into a pod. What a runtime knows of it is a list of system calls: of the
// process that stays outside and waits, then of the program's own.
import type { Argument, CallList, Word } from './calls/call-list.ts';
import { CLONE, CLOSE_RANGE_CLOEXEC, F_SETFD, FD_CLOEXEC, OPEN } from './calls/linux-calls.ts';
import { close, fork, open } from './calls/processes.ts';

/** A program as the kernel wants it. */
export interface Program {
  /** In the container's file system. */
  readonly path: string;
  readonly argv: readonly string[];
  /** `NAME=value`. */
  readonly env: readonly string[];
}

export interface ProcessPlan {
  /** Before the program's process is made: namespaces that it is to share. */
  readonly enter: (list: CallList) => void;
  /** Flags of clone(2) for namespaces that begin with it. */
  readonly newNamespaces: number;
  /** File of the pid namespace that it joins; undefined: it stays here, or has a new one. */
  readonly pidNamespace: string | undefined;
  /** Runs in its process: sets up the file system, cgroups and working directory. */
  readonly setUp: (list: CallList) => void;
  /** Runs last: sets the user, capabilities and limits. */
  readonly become: (list: CallList) => void;
  readonly program: Program;
  /** Who may open its input by name, as the machine knows him; absent: as the container does. */
  readonly inputOwner?: number;
}

export interface ProgramSteps {
  readonly before?: () => void;
  /** Makes its standard streams. */
  readonly attach: () => void;
  /** Descriptors that the program must not have. */
  readonly own: readonly Argument[];
}

/** Any descriptor above the standard streams. */
const DESCRIPTORS_END = 0xffff_ffff;

/**
 * Makes the program's process and waits until the program runs, or could not be started. Both have
 * one table of descriptors until then, so that what the process opens is open here, too. The
 * id of the program's process.
 */
export function runProgram(list: CallList, plan: ProcessPlan, steps: ProgramSteps): Word {
  const { setUp, become, newNamespaces, pidNamespace, program } = plan;
  const work = () => {
    steps.before?.();
    setUp(list);
    steps.attach();
    become(list);
    // Older kernels know the second way only, which leaves open what others had left open.
    list.call('close_range', [3, DESCRIPTORS_END, CLOSE_RANGE_CLOEXEC], { onError: 'continue' });
    for (const descriptor of steps.own) {
      list.call('fcntl', [descriptor, F_SETFD, FD_CLOEXEC], { onError: 'continue' });
    }
    const { path, argv, env } = program;
    const failure = `exec: ${JSON.stringify(argv[0])}`;
    list.call('execve', [list.text(path), list.texts(argv), list.texts(env)], { failure });
  };
  const flags = CLONE.FILES | CLONE.VFORK | newNamespaces;
  return pidNamespace === undefined
    ? fork(list, work, flags)
    : forkInto(list, { pidNamespace, flags, work });
}

/**
 * Who joins a pid namespace is no member itself, but all that it makes from then on: so a process
 * that does nothing else joins, and makes the program's as a child of its own parent. It shares our
 * memory, which tells us the id.
 */
function forkInto(
  list: CallList,
  { pidNamespace, flags, work }: { pidNamespace: string; flags: number; work: () => void },
): Word {
  let program = list.word();
  const between = fork(
    list,
    () => {
      joinNamespace(list, pidNamespace);
      program = fork(list, work, flags | CLONE.PARENT);
      list.exit(0);
    },
    CLONE.VM | CLONE.VFORK | CLONE.FILES,
  );
  list.call('wait4', [between, 0, 0, 0], { onError: 'continue' });
  return program;
}

/** `path` is a file of /proc/PID/ns, or one that a namespace is mounted on. */
export function joinNamespace(list: CallList, path: string): void {
  const namespace = open(list, path, OPEN.RDONLY);
  list.call('setns', [namespace, 0], { failure: `cannot join ${path}` });
  close(list, namespace);
}
