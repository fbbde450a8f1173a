// Memory and CPU limits through cgroups of version 1 or 2, where we are allowed to create them.
import { existsSync, mkdirSync, readdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { basename, dirname, join, relative } from 'node:path';
import { systemErrorCode } from '../../../../core/base/errors.ts';
import { readTextOrEmpty } from '../../../../core/base/read-or-empty.ts';
import type { ContainerLimits } from '../runtime.ts';

/** Where limits can be set on this machine. */
export interface CgroupAbility {
  readonly version: 1 | 2 | undefined;
  /**
   * The parent directories for new cgroups, one for each controller. In cgroup v2 they are the
   * same.
   */
  readonly memory: string | undefined;
  readonly cpu: string | undefined;
}

const CPU_PERIOD_MICROSECONDS = 100_000;
const GROUP_NAME = 'ordinal';
const LEAF_NAME = 'ordinal-agent';
const MOUNT_POINT = '/sys/fs/cgroup';

/** Probes by creating a cgroup. Takes well under a millisecond. */
export function probeCgroups(): CgroupAbility {
  const own = readTextOrEmpty('/proc/self/cgroup').trim().split('\n');
  const unified = own.find((line) => line.startsWith('0::'))?.slice(3);
  if (readTextOrEmpty(join(MOUNT_POINT, 'cgroup.controllers')) !== '') {
    return probeVersion2(join(MOUNT_POINT, unified ?? '/'));
  }
  const parent = (controller: string) => {
    const line = own.find((entry) => entry.split(':')[1]?.split(',').includes(controller));
    const path = line?.split(':')[2];
    const mount = join(MOUNT_POINT, line?.split(':')[1] ?? controller);
    // The pods' cgroup is below the server's own, so that the server's limits apply to the pods
    // too.
    const dir = path === undefined ? undefined : join(mount, path, GROUP_NAME);
    return dir !== undefined && canMakeGroups(dir) ? dir : undefined;
  };
  const memory = parent('memory');
  const cpu = parent('cpu');
  return { version: memory || cpu ? 1 : undefined, memory, cpu };
}

/**
 * Creates or updates the cgroups of container `id` and returns their directories. A container
 * without requests or limits has none.
 */
export function createCgroups(
  ability: CgroupAbility,
  id: string,
  limits: ContainerLimits,
): string[] {
  if (Object.values(limits).every((limit) => limit === undefined)) return [];
  const { memory, cpu } = ability;
  const isV2 = ability.version === 2;
  // Our parent cgroup is removed with its last container, so enable the controllers again.
  if (isV2 && memory !== undefined) handDown(memory, 'memory');
  if (isV2 && cpu !== undefined) handDown(cpu, 'cpu');
  const parents = new Set([memory, cpu].filter((parent) => parent !== undefined));
  const dirs = [...parents].map((parent) => join(parent, id));
  for (const dir of dirs) makeGroup(dir);
  if (memory !== undefined) setMemory(join(memory, id), isV2, limits);
  if (cpu === undefined) return dirs;
  // When competing with the host's other programs, all pods together have the weight of all the
  // host's CPUs.
  setShares(cpu, isV2, cpuShares(availableParallelism() * 1000));
  setShares(join(cpu, id), isV2, cpuShares(limits.cpuRequestMillis ?? 0));
  setQuota(join(cpu, id), isV2, limits);
  return dirs;
}

function setMemory(dir: string, isV2: boolean, { memoryBytes }: ContainerLimits): void {
  if (memoryBytes === undefined) return;
  // Exceeding the limit must cause an OOM kill, not swapping. In cgroup v1, the memory-plus-swap
  // limit cannot be below the memory limit. So `limitSwap` runs twice: the first call works when
  // the limit is raised, and the second when it is lowered.
  const limitSwap = () =>
    isV2
      ? canWrite(join(dir, 'memory.swap.max'), '0')
      : canWrite(join(dir, 'memory.memsw.limit_in_bytes'), `${memoryBytes}`);
  limitSwap();
  writeFileSync(join(dir, isV2 ? 'memory.max' : 'memory.limit_in_bytes'), `${memoryBytes}`);
  limitSwap();
  // Like the kubelet: the kernel ends the whole container, not a random process of it.
  if (isV2) writeFileSync(join(dir, 'memory.oom.group'), '1');
}

function setQuota(dir: string, isV2: boolean, { cpuMillis }: ContainerLimits): void {
  if (cpuMillis === undefined) return;
  const quota = Math.max(Math.round((cpuMillis * CPU_PERIOD_MICROSECONDS) / 1000), 1000);
  if (isV2) return writeFileSync(join(dir, 'cpu.max'), `${quota} ${CPU_PERIOD_MICROSECONDS}`);
  writeFileSync(join(dir, 'cpu.cfs_period_us'), `${CPU_PERIOD_MICROSECONDS}`);
  writeFileSync(join(dir, 'cpu.cfs_quota_us'), `${quota}`);
}

function setShares(dir: string, isV2: boolean, shares: number): void {
  if (isV2) writeFileSync(join(dir, 'cpu.weight'), `${cpuWeight(shares)}`);
  else writeFileSync(join(dir, 'cpu.shares'), `${shares}`);
}

/** As upstream: 1024 shares per CPU, clamped to the kernel's range. */
function cpuShares(millis: number): number {
  return Math.min(Math.max(Math.floor((millis * 1024) / 1000), 2), 262_144);
}

/** As container runtimes convert shares for version 2: 2 → 1, 1024 → 100, 262144 → 10000. */
function cpuWeight(shares: number): number {
  const exponent = Math.log2(shares);
  return Math.ceil(10 ** ((exponent ** 2 + 125 * exponent) / 612 - 7 / 34));
}

/** Moves running processes into cgroups that were created after they started. */
export function moveIntoCgroups(dirs: readonly string[], pids: readonly number[]): void {
  for (const dir of dirs) for (const pid of pids) canWrite(join(dir, 'cgroup.procs'), `${pid}`);
}

/** Where a container sees its cgroups. In cgroup v1 there is a subdirectory per controller. */
export const CGROUP_VIEW = '/sys/fs/cgroup';

/**
 * Returns the cgroup directories to mount in a container, keyed by their path in the container.
 * Programs read their limits there.
 */
export function containerCgroupMounts(dirs: readonly string[]): ReadonlyMap<string, string> {
  const [first] = dirs;
  if (first === undefined) return new Map();
  if (existsSync(join(first, 'cgroup.controllers'))) return new Map([[CGROUP_VIEW, first]]);
  const controllersOf = (dir: string) => relative(MOUNT_POINT, dir).split('/')[0] ?? '';
  return new Map(
    [...inheritedGroups(), ...dirs].map((dir) => [join(CGROUP_VIEW, controllersOf(dir)), dir]),
  );
}

/**
 * This process's own cgroup v1 directories for CPU and memory, because Java ignores limits unless
 * it finds all of these controllers.
 */
function inheritedGroups(): string[] {
  return readTextOrEmpty('/proc/self/cgroup')
    .split('\n')
    .map((line) => line.split(':'))
    .filter(([, controllers]) => /^(cpu|cpuacct|cpuset|memory)(,|$)/.test(controllers ?? ''))
    .map(([, controllers = '', path = '']) => join(MOUNT_POINT, controllers, path))
    .filter((dir) => existsSync(dir));
}

/** Whether the kernel OOM-killed a process in these cgroups. */
export function oomKilled(dirs: readonly string[]): boolean {
  return dirs.some((dir) => {
    const events =
      readTextOrEmpty(join(dir, 'memory.events')) +
      readTextOrEmpty(join(dir, 'memory.oom_control'));
    return /^oom_kill [1-9]/m.test(events);
  });
}

/** The working set, or undefined without a memory cgroup. */
export function memoryInUse(dirs: readonly string[]): number | undefined {
  for (const dir of dirs) {
    const used =
      readTextOrEmpty(join(dir, 'memory.current')) ||
      readTextOrEmpty(join(dir, 'memory.usage_in_bytes'));
    if (used === '') continue;
    const stat = readTextOrEmpty(join(dir, 'memory.stat'));
    const idle = /^(?:total_)?inactive_file (\d+)$/m.exec(stat)?.[1] ?? '0';
    return Math.max(Number(used) - Number(idle), 0);
  }
  return undefined;
}

/** Removes empty cgroups, and our parent cgroup after its last child. */
export function removeCgroups(dirs: readonly string[]): void {
  for (const dir of dirs) {
    removeGroup(dir);
    const parent = join(dir, '..');
    if (basename(parent) === GROUP_NAME) removeGroup(parent);
  }
}

function probeVersion2(own: string): CgroupAbility {
  const none: CgroupAbility = { version: undefined, memory: undefined, cpu: undefined };
  const base = version2Base(own);
  if (base === undefined) return none;
  const dir = join(base, GROUP_NAME);
  const memory = handDown(dir, 'memory') ? dir : undefined;
  const cpu = handDown(dir, 'cpu') ? dir : undefined;
  if (!memory && !cpu) removeGroup(dir);
  return { version: memory || cpu ? 2 : undefined, memory, cpu };
}

/** Creates cgroup `dir` and enables the controller for its children. */
function handDown(dir: string, controller: string): boolean {
  makeGroup(dir);
  return [dirname(dir), dir].every((group) =>
    canWrite(join(group, 'cgroup.subtree_control'), `+${controller}`),
  );
}

/**
 * The parent of our cgroup. Root uses the top level, as upstream's drivers do. Other users need a
 * delegated cgroup and must move into a leaf, or the kernel refuses to enable controllers for
 * children.
 */
function version2Base(own: string): string | undefined {
  const isRoot = process.geteuid?.() === 0;
  if (isRoot && canMakeGroups(join(MOUNT_POINT, GROUP_NAME))) return MOUNT_POINT;
  if (basename(own) === LEAF_NAME) return dirname(own);
  if (!canMakeGroups(join(own, GROUP_NAME))) return undefined;
  const leaf = join(own, LEAF_NAME);
  makeGroup(leaf);
  if (canWrite(join(leaf, 'cgroup.procs'), `${process.pid}`)) return own;
  removeGroup(leaf);
  return undefined;
}

/**
 * Creates a cgroup directory and its parent. It avoids `mkdir` with `recursive`, which loops
 * forever on Node.js 20 if cgroups are not mounted, as in `ip netns exec`.
 */
function makeGroup(dir: string): void {
  for (const path of [dirname(dir), dir]) if (!existsSync(path)) makeOne(path);
}

function makeOne(path: string): void {
  try {
    mkdirSync(path);
  } catch (error) {
    // Another process may have created it.
    if (systemErrorCode(error) !== 'EEXIST') throw error;
  }
}

function canMakeGroups(dir: string): boolean {
  try {
    // The name includes the PID, because other processes may probe at the same time.
    const probe = join(dir, `probe-${process.pid}`);
    makeGroup(probe);
    rmdirSync(probe);
    if (readdirSync(dir, { withFileTypes: true }).every((entry) => !entry.isDirectory())) {
      removeGroup(dir);
    }
    return true;
  } catch {
    return false;
  }
}

function canWrite(file: string, text: string): boolean {
  try {
    writeFileSync(file, text);
    return true;
  } catch {
    return false;
  }
}

function removeGroup(dir: string): void {
  try {
    rmdirSync(dir);
  } catch {
    // A cgroup that is still in use or already removed is ignored.
  }
}
