// Whose processes a container sees: its own, all of its pod (shareProcessNamespace), all of the
// machine (hostPID), or those of one other container (kubectl debug --target). Where a container
// has no pid namespace of its own, its processes do not end with the first one; what tells them
// apart is their mount namespace.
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
 * Starts that process: it only buries the dead, as process 1 must, and only SIGKILL from outside
 * ends it, with all of the namespace. Throws OrdinalError `ORD_POD_PROCESSES`.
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

/** How a container comes to the processes that it is to see. */
export interface ProcessSpace {
  readonly isNew: boolean;
  /** The pid namespace that it joins; undefined with neither: that of the machine. */
  readonly join: string | undefined;
  /** Shell script that ends what its first process left behind. */
  readonly sweep: string | undefined;
}

const OWN: ProcessSpace = { isNew: true, join: undefined, sweep: undefined };

/** What has the container's mounts is the container's. */
const SWEEP = `for round in 1 2 3 4 5 6 7 8 9; do
  left=
  for path in /proc/[0-9]*; do
    [ "$path/ns/mnt" -ef /proc/self/fd/${SWEEP_DESCRIPTOR} ] || continue
    left=1
    kill -9 "\${path#/proc/}"
  done
  [ -n "$left" ] || break
done 2>/dev/null`;

/** Throws OrdinalError `ORD_CONTAINER_START` when those processes are gone. */
export function processSpace(
  stateDir: string,
  pod: PodRecord,
  { name, targetId }: Pick<ContainerConfig, 'name' | 'targetId'>,
): ProcessSpace {
  const { processes } = pod.config;
  if (processes === 'node') return { isNew: false, join: undefined, sweep: SWEEP };
  if (processes === 'pod') return space(pauseProcess(stateDir, pod), name);
  if (targetId === undefined) return OWN;
  return space(readIdentity(join(containerDirectory(stateDir, targetId), 'init')), name);
}

function space(first: ProcessIdentity | undefined, container: string): ProcessSpace {
  if (first === undefined || !isAlive(first)) {
    const message = `the processes that container ${container} is to share are not running`;
    throw new OrdinalError('ORD_CONTAINER_START', message);
  }
  return { isNew: false, join: `/proc/${first.pid}/ns/pid`, sweep: SWEEP };
}
