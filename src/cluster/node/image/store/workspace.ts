// A directory for one process's work in progress, and for its claims against garbage collection.
// Its name identifies the process, so the leftovers of a dead one can be recognized.
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sleep, type Clock } from '../../../../core/base/clock.ts';
import { systemErrorCode } from '../../../../core/base/errors.ts';
import { isAlive, ownIdentity } from '../../runtime/process-identity.ts';

export interface Workspace {
  readonly path: string;
  /** False when its process has ended. */
  readonly isAlive: boolean;
}

/** `<boot id>.<pid>.<start>.<number>` */
const NAME = /^([0-9a-f-]+)\.(\d+)\.(\d+)\.\d+$/;

const CLAIMS = 'claims';
const COLLECTING = 'collecting';

/** The polling interval while a garbage collector is at work, which takes only milliseconds. */
const COLLECTOR_POLL_MS = 5;

/** Distinguishes the workspaces of one process. */
let count = 0;

/** Makes a workspace of this process in the directory `parent`. */
export function createWorkspace(parent: string): Workspace {
  const { bootId, pid, startTicks } = ownIdentity();
  for (;;) {
    const path = join(parent, `${bootId}.${pid}.${startTicks}.${count++}`);
    try {
      mkdirSync(path);
      mkdirSync(join(path, CLAIMS));
      return { path, isAlive: true };
    } catch (error) {
      // Tries the next number, because another thread of this process, with its own counter, has
      // taken this name.
      if (systemErrorCode(error) !== 'EEXIST') throw error;
    }
  }
}

export function listWorkspaces(parent: string): Workspace[] {
  return readdirSync(parent).map((name) => {
    const [, bootId = '', pid, startTicks] = NAME.exec(name) ?? [];
    const owner = { bootId, pid: Number(pid), startTicks: Number(startTicks) };
    return { path: join(parent, name), isAlive: bootId !== '' && isAlive(owner) };
  });
}

/**
 * Protects a layer or image from garbage collection for as long as the workspace exists. A layer or
 * image that is still in the store when this resolves will not be removed.
 */
export async function protectFromCollection(
  workspace: Workspace,
  name: string,
  clock: Clock,
): Promise<void> {
  writeFileSync(join(workspace.path, CLAIMS, name), '');
  // Wait for a garbage collection that is already running, because it may not have seen the claim.
  // Any later collection will see it.
  while (isCollectorAtWork(join(workspace.path, '..'))) await sleep(clock, COLLECTOR_POLL_MS);
}

/**
 * Calls the synchronous function `collect` with the names that running processes have claimed, and
 * signals meanwhile that a garbage collection is in progress.
 */
export function whileCollectingGarbage<T>(
  workspace: Workspace,
  collect: (claimed: ReadonlySet<string>) => T,
): T {
  const flag = join(workspace.path, COLLECTING);
  writeFileSync(flag, '');
  try {
    const living = listWorkspaces(join(workspace.path, '..')).filter((other) => other.isAlive);
    return collect(
      new Set(living.flatMap(({ path }) => listDirectoryIfExists(join(path, CLAIMS)))),
    );
  } finally {
    rmSync(flag, { force: true });
  }
}

function isCollectorAtWork(parent: string): boolean {
  return listWorkspaces(parent).some(
    ({ path, isAlive: lives }) => lives && existsSync(join(path, COLLECTING)),
  );
}

/** Names in a directory; none when it is gone. */
export function listDirectoryIfExists(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return [];
    throw error;
  }
}
