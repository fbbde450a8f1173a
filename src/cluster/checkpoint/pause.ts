// Pauses processes for a moment. A helper shell sends the signals, and resumes the processes when
// its stdin closes, so they resume even if this command is killed.
import { once } from 'node:events';
import { join } from 'node:path';
import { runtimeRecordDirectories } from '../host/directory/copied-process-records.ts';
import type { DataDirectory } from '../host/directory/data-directory.ts';
import type { ServerRecord } from '../host/directory/server-record.ts';
import { isRunning } from '../host/process/known-process.ts';
import { commandRunner } from '../node/runtime/command-runner.ts';
import {
  descendantPids,
  isAlive,
  processStat,
  readIdentity,
} from '../node/runtime/process-identity.ts';

const SCRIPT = `trap '' PIPE HUP INT TERM
stopped=
while read -r pids; do
  stopped="$stopped $pids"
  kill -STOP $pids 2>/dev/null
  echo
done
kill -CONT $stopped 2>/dev/null`;

/**
 * Runs `work` while the server process is paused. Pods that run as plain processes are paused too.
 * Sandboxed pods keep running, because copying a volume pauses the containers that write to it.
 */
export async function whilePaused<T>(
  directory: DataDirectory,
  server: ServerRecord | undefined,
  work: () => Promise<T>,
): Promise<T> {
  // Windows has no signals to pause a process, and runs no pods.
  if (!server || process.platform === 'win32') return await work();
  const shell = commandRunner().spawn(['sh', '-c', SCRIPT], ['pipe', 'pipe', 'ignore']);
  const ended = once(shell, 'exit');
  const stop = async (pids: readonly number[]) => {
    shell.stdin!.write(`${pids.join(' ')}\n`);
    await Promise.race([once(shell.stdout!, 'data'), ended]);
  };
  try {
    if (isRunning(server.process)) await stop([server.process.pid]);
    const known = new Set<number>();
    // Repeat until no new process appears, because a process may have forked just before it was
    // paused.
    while (server.runtime === 'process') {
      const fresh = runningPodProcesses(directory).filter((pid) => !known.has(pid));
      if (fresh.length === 0) break;
      for (const pid of fresh) known.add(pid);
      await stop(fresh);
    }
    return await work();
  } finally {
    shell.stdin!.end();
    await ended;
  }
}

/** Skips frozen processes, so that resuming does not undo `ordinal break`. */
function runningPodProcesses(directory: DataDirectory): number[] {
  return runtimeRecordDirectories(directory, 'c')
    .map((path) => readIdentity(join(path, 'shim')))
    .flatMap((shim) => (shim && isAlive(shim) ? descendantPids(shim.pid) : []))
    .filter((pid) => processStat(pid)?.state !== 'T');
}
