// What engines give to a container read-only, though it is the container's own and pods need it.
// Without the right to mount nothing changes.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readText } from '../../node/runtime/process-identity.ts';

const NETWORK_SETTINGS = '/proc/sys/net';
const TOP = '/sys/fs/cgroup';
/** A health check may come in at any time. */
const TRIES = 5;

export function prepareContainer(): void {
  makeNetworkSettable();
  makeCgroupsDivisible();
}

const mount = (...args: readonly string[]) => spawnSync('mount', args, { stdio: 'ignore' });

/** Not everybody who starts containers can say `systempaths=unconfined`. */
function makeNetworkSettable(): void {
  if (!/^\S+ \/proc\/sys proc ro\b/m.test(readText('/proc/self/mounts'))) return;
  mount('--bind', NETWORK_SETTINGS, NETWORK_SETTINGS);
  mount('-o', 'remount,bind,rw', NETWORK_SETTINGS);
}

/** For limits of pods, in version 2: a group that has processes can't hand controllers down. */
function makeCgroupsDivisible(): void {
  // The true top, that of the machine, has no type.
  if (readText('/proc/self/cgroup') !== '0::/\n' || !existsSync(join(TOP, 'cgroup.type'))) return;
  mount('-o', 'remount,bind,rw', TOP);
  const leaf = join(TOP, 'init');
  if (!succeeds(() => existsSync(leaf) || mkdirSync(leaf))) return;
  for (let tries = 0; tries < TRIES; tries++) {
    for (const pid of readText(join(TOP, 'cgroup.procs')).match(/\d+/g) ?? []) {
      succeeds(() => writeFileSync(join(leaf, 'cgroup.procs'), pid));
    }
    // From now on the engine puts what it starts beside the first process.
    if (succeeds(() => writeFileSync(join(TOP, 'cgroup.subtree_control'), '+memory'))) return;
  }
}

function succeeds(work: () => unknown): boolean {
  try {
    work();
    return true;
  } catch {
    return false;
  }
}
