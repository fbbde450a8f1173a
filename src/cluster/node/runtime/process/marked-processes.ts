// Finds processes by a variable in their environment. Root without CAP_SYS_PTRACE, as in an
// ordinary container, may not read the environment of another user's process, so it switches to
// that user for the read.
import { spawnSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { systemErrorCode } from '../../../../core/base/errors.ts';
import { TOOL_PATH } from '../command-runner.ts';
import { allPids } from '../process-identity.ts';

/** The PIDs of the processes whose environment contains `mark`, which is `NAME=value`. */
export function pidsWithVariable(mark: string): number[] {
  const refused = new Map<string, number[]>();
  const found = allPids().filter((pid) => {
    try {
      return `${readFileSync(environmentFile(pid), 'latin1')}\0`.includes(`${mark}\0`);
    } catch (error) {
      const owner = process.geteuid?.() === 0 && isRefusal(error) ? ownerOf(pid) : undefined;
      if (owner !== undefined) refused.set(owner, [...(refused.get(owner) ?? []), pid]);
      return false;
    }
  });
  return [...found, ...Array.from(refused, ([owner, pids]) => askAs(owner, pids, mark)).flat()];
}

const environmentFile = (pid: number) => `/proc/${pid}/environ`;
const isRefusal = (error: unknown) => ['EACCES', 'EPERM'].includes(systemErrorCode(error) ?? '');

/**
 * The process's `uid:gid`. Undefined if it has exited or appears as root's, as non-dumpable
 * processes do.
 */
function ownerOf(pid: number): string | undefined {
  const { uid = 0, gid = 0 } = statSync(`/proc/${pid}`, { throwIfNoEntry: false }) ?? {};
  return uid === 0 ? undefined : `${uid}:${gid}`;
}

function askAs(owner: string, pids: readonly number[], mark: string): number[] {
  const [uid = 0, gid = 0] = owner.split(':').map(Number);
  const argv = ['-lazFx', '-e', mark, ...pids.map(environmentFile)];
  const options = { uid, gid, cwd: '/', env: { PATH: TOOL_PATH }, encoding: 'utf8' } as const;
  const { stdout } = spawnSync('grep', argv, options);
  return [...(stdout ?? '').matchAll(/^\/proc\/(\d+)\//gm)].map(([, pid]) => Number(pid));
}
