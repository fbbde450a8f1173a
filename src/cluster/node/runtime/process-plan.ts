// Describes how a program is started in a pod, as system calls. The calls of the parent process,
// which waits outside the container, come first, followed by the calls of the program's own
// process.
import type { Argument, SyscallList, Word } from './calls/call-list.ts';
import { CLONE, CLOSE_RANGE_CLOEXEC, F_SETFD, FD_CLOEXEC, OPEN } from './calls/linux-calls.ts';
import { close, fork, open } from './calls/processes.ts';

/** The arguments of execve. */
export interface Program {
  /** In the container's file system. */
  readonly path: string;
  readonly argv: readonly string[];
  /** `NAME=value`. */
  readonly env: readonly string[];
}

export interface ProcessPlan {
  /** Runs before the fork: joins the namespaces to share. */
  readonly enter: (list: SyscallList) => void;
  /** clone(2) flags for new namespaces. */
  readonly newNamespaces: number;
  /**
   * The file of the PID namespace to join. Undefined to keep the current one or create a new one.
   */
  readonly pidNamespace: string | undefined;
  /**
   * Runs in the program's own process, and sets up the file system, cgroups and working directory.
   */
  readonly setUp: (list: SyscallList) => void;
  /** Runs last: sets the user, capabilities and limits. */
  readonly become: (list: SyscallList) => void;
  readonly program: Program;
  /** The host UID that may open stdin by path. Defaults to the UID in the container. */
  readonly inputOwner?: number;
}

export interface ProgramSteps {
  readonly before?: () => void;
  /** Sets up the standard streams. */
  readonly attach: () => void;
  /** Descriptors that the program must not have. */
  readonly own: readonly Argument[];
}

/** The upper bound for close_range. */
const DESCRIPTORS_END = 0xffff_ffff;

/**
 * Forks the program's process, waits until it has called exec or failed, and returns its PID. Until
 * then parent and child share a descriptor table, so files that the child opens are open in the
 * parent too.
 */
export function runProgram(list: SyscallList, plan: ProcessPlan, steps: ProgramSteps): Word {
  const { setUp, become, newNamespaces, pidNamespace, program } = plan;
  const work = () => {
    steps.before?.();
    setUp(list);
    steps.attach();
    become(list);
    // Older kernels lack close_range. The fallback closes only our own descriptors.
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
 * Forks into an existing PID namespace. Joining one affects only later children, so an intermediate
 * process joins the namespace and forks the program with CLONE_PARENT. The intermediate process
 * shares our memory, which is how we learn the PID.
 */
function forkInto(
  list: SyscallList,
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
export function joinNamespace(list: SyscallList, path: string): void {
  const namespace = open(list, path, OPEN.RDONLY);
  list.call('setns', [namespace, 0], { failure: `cannot join ${path}` });
  close(list, namespace);
}
