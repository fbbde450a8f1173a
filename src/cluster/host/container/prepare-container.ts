// Makes the container's own network sysctls and cgroups writable. Container engines mount them
// read-only, but pods need them. Does nothing without permission to mount.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';

const NETWORK_SETTINGS = '/proc/sys/net';
const TOP = '/sys/fs/cgroup';
/** A health check can add a process to the cgroup at any time, so the setup is retried. */
const TRIES = 5;

export function prepareContainer(): void {
  makeNetworkSettable();
  makeCgroupsDivisible();
}

const mount = (...args: readonly string[]) => spawnSync('mount', args, { stdio: 'ignore' });

/**
 * Remounts the network sysctls as writable, because not every tool that starts containers can
 * specify `systempaths=unconfined`.
 */
function makeNetworkSettable(): void {
  if (!/^\S+ \/proc\/sys proc ro\b/m.test(readTextOrEmpty('/proc/self/mounts'))) return;
  mount('--bind', NETWORK_SETTINGS, NETWORK_SETTINGS);
  mount('-o', 'remount,bind,rw', NETWORK_SETTINGS);
}

/** Prepares cgroup v2 for pod limits: a cgroup that has processes cannot delegate controllers. */
function makeCgroupsDivisible(): void {
  // Proceeds only in the container's own cgroup namespace. The host's root cgroup is recognized by
  // its lack of `cgroup.type`.
  if (readTextOrEmpty('/proc/self/cgroup') !== '0::/\n' || !existsSync(join(TOP, 'cgroup.type')))
    return;
  mount('-o', 'remount,bind,rw', TOP);
  const leaf = join(TOP, 'init');
  if (!succeeds(() => existsSync(leaf) || mkdirSync(leaf))) return;
  for (let tries = 0; tries < TRIES; tries++) {
    for (const pid of readTextOrEmpty(join(TOP, 'cgroup.procs')).match(/\d+/g) ?? []) {
      succeeds(() => writeFileSync(join(leaf, 'cgroup.procs'), pid));
    }
    // Once a controller is enabled here, the container engine starts new processes in the cgroup of
    // PID 1.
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
