// Chooses a container's PID namespace: its own, the pod's (shareProcessNamespace), the host's
// (hostPID), or another container's (kubectl debug --target). In a shared PID namespace, a
// container's other processes outlive its first process, so we identify them by their mount
// namespace.
import { join } from 'node:path';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { shellQuote } from '../../../../core/base/pure/shell-words.ts';
import { runOrThrow, type CommandRunner } from '../command-runner.ts';
import { isAlive, readIdentity, type ProcessIdentity } from '../process-identity.ts';
import { containerDirectory, podDirectory, type PodRecord } from '../records.ts';
import type { ContainerConfig } from '../runtime.ts';
import { SWEEP_DESCRIPTOR } from '../shim.ts';

const pauseFile = (stateDir: string, { id }: PodRecord): string =>
  join(podDirectory(stateDir, id), 'pause');

/** The first process of a pod's shared pid namespace; undefined when there is none. */
export function pauseProcess(stateDir: string, pod: PodRecord): ProcessIdentity | undefined {
  const identity = readIdentity(pauseFile(stateDir, pod));
  return isAlive(identity) ? identity : undefined;
}

/**
 * Starts the pause process, which only reaps zombies as PID 1. Only a SIGKILL from outside ends it,
 * and with it the namespace. Throws OrdinalError `ORD_POD_PROCESSES`.
 */
export async function startPause(
  runner: CommandRunner,
  stateDir: string,
  pod: PodRecord,
): Promise<void> {
  const pause = 'cd /; while :; do sleep 2147483647 & wait; done';
  const script = [
    `sh -c ${shellQuote(pause)} </dev/null >/dev/null 2>&1 &`,
    'read -r stat </proc/$!/stat',
    'read -r boot </proc/sys/kernel/random/boot_id',
    `echo "$boot $stat" >${shellQuote(pauseFile(stateDir, pod))}`,
  ].join('\n');
  await runOrThrow(runner, ['unshare', '--pid', 'sh', '-c', script], {
    code: 'ORD_POD_PROCESSES',
    what: `cannot start the processes of pod ${pod.config.namespace}/${pod.config.name}`,
  });
}

/** The PID namespace that a container creates or joins. */
export interface PidNamespace {
  readonly isNew: boolean;
  /** The PID namespace to join. Without this and `isNew`, the container uses the host's. */
  readonly join: string | undefined;
  /**
   * A shell script that kills the processes that remain after the container's first process has
   * exited.
   */
  readonly sweep: string | undefined;
}

const OWN: PidNamespace = { isNew: true, join: undefined, sweep: undefined };

/** Kills every process in the container's mount namespace. */
const SWEEP = `for round in 1 2 3 4 5 6 7 8 9; do
  left=
  for path in /proc/[0-9]*; do
    [ "$path/ns/mnt" -ef /proc/self/fd/${SWEEP_DESCRIPTOR} ] || continue
    left=1
    kill -9 "\${path#/proc/}"
  done
  [ -n "$left" ] || break
done 2>/dev/null`;

/**
 * Returns the PID namespace for a container. Throws OrdinalError `ORD_CONTAINER_START` if it should
 * join the namespace of a pause process or target container that is no longer running.
 */
export function pidNamespaceFor(
  stateDir: string,
  pod: PodRecord,
  { name, targetId }: Pick<ContainerConfig, 'name' | 'targetId'>,
): PidNamespace {
  const { processes } = pod.config;
  if (processes === 'node') return { isNew: false, join: undefined, sweep: SWEEP };
  if (processes === 'pod') return space(pauseProcess(stateDir, pod), name);
  if (targetId === undefined) return OWN;
  return space(readIdentity(join(containerDirectory(stateDir, targetId), 'init')), name);
}

function space(first: ProcessIdentity | undefined, container: string): PidNamespace {
  if (first === undefined || !isAlive(first)) {
    const message = `the processes that container ${container} is to share are not running`;
    throw new OrdinalError('ORD_CONTAINER_START', message);
  }
  return { isNew: false, join: `/proc/${first.pid}/ns/pid`, sweep: SWEEP };
}
