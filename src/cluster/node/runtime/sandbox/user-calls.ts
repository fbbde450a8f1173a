// The system calls that switch from the namespace's root to the container's user, and drop the
// privileges that the container would not have in other runtimes.
import { readTextOrEmpty } from '../../../../core/base/read-or-empty.ts';
import type { SyscallList } from '../calls/call-list.ts';
import { CLONE, PRCTL, RLIMIT_NOFILE, SIGKILL } from '../calls/linux-calls.ts';
import { setUserAndGroups, writeText } from '../calls/processes.ts';
import type { ContainerConfig } from '../runtime.ts';
import { CAPABILITY_NAMES, containerCapabilities } from './capabilities.ts';
import type { SandboxAbilities } from './probe-sandbox.ts';
import { loadSeccompFilter } from './seccomp.ts';

export interface BecomeUserOptions {
  readonly config: ContainerConfig;
  readonly abilities: Pick<SandboxAbilities, 'rootless' | 'userIds' | 'ids'>;
  /** Capabilities that we can pass on at all. */
  readonly available: ReadonlySet<string>;
  /**
   * `start` for a new container, or `join` for an exec, which has already entered the user
   * namespace.
   */
  readonly entry: 'start' | 'join';
}

const CAPABILITY_VERSION = 0x2008_0522;

/**
 * Whether the container's user needs its own user namespace. In a rootless cluster, that always
 * applies to a non-root container that uses the host's files. The host user then owns all files in
 * volumes, whichever user the container runs as.
 */
export function needsUserNamespace(
  { user, layers }: Pick<ContainerConfig, 'user' | 'layers'>,
  { rootless, userIds, ids }: BecomeUserOptions['abilities'],
): boolean {
  if (!rootless || userIds === 'none' || (layers && ids === 'all')) return false;
  return user.uid !== 0 || user.gid !== 0;
}

/** Adds the calls that set the container's user, groups, capabilities and privileges. */
export function becomeUser(list: SyscallList, options: BecomeUserOptions): void {
  const { config, abilities, available, entry } = options;
  const { user, privileged, allowPrivilegeEscalation } = config;
  const nested = needsUserNamespace(config, abilities);
  if (nested && entry === 'start') mapOnlyUser(list, user);
  inheritNothing(list);
  limitFiles(list);
  if (!privileged) {
    dropCapabilities(list, containerCapabilities(config.capabilities, available));
    loadSeccompFilter(list, config.seccomp ?? 'Unconfined');
  }
  if (!abilities.rootless || (config.layers && abilities.ids === 'all'))
    setUserAndGroups(list, user);
  if (!privileged && !allowPrivilegeEscalation) {
    list.call('prctl', [PRCTL.SET_NO_NEW_PRIVS, 1, 0, 0, 0]);
  }
  // The parent-death signal is set last, because changing the user clears it.
  list.call('prctl', [PRCTL.SET_PDEATHSIG, SIGKILL, 0, 0, 0]);
}

/** Creates a user namespace that maps our single ID to the container's UID and GID. */
function mapOnlyUser(list: SyscallList, { uid, gid }: ContainerConfig['user']): void {
  list.call('unshare', [CLONE.NEWUSER], { failure: 'user namespaces are not permitted' });
  writeText(list, '/proc/self/setgroups', { text: 'deny' });
  writeText(list, '/proc/self/uid_map', { text: `${uid} 0 1` });
  writeText(list, '/proc/self/gid_map', { text: `${gid} 0 1` });
}

/** Clears the inheritable capabilities. */
function inheritNothing(list: SyscallList): void {
  const header = Buffer.alloc(8);
  header.writeUInt32LE(CAPABILITY_VERSION);
  const address = list.bytes(header);
  // Two sets of effective, permitted and inheritable, 32 bits each.
  const first = list.word();
  const second = list.word();
  const third = list.word();
  list.call('capget', [address, first.word]);
  list.compute(second, second, { mask: -(2 ** 32) });
  list.compute(third, third, { mask: 0xffff_ffff });
  list.call('capset', [address, first.word]);
}

/**
 * Drops all capabilities except `kept`. It also drops capabilities that we lack, because a new user
 * namespace grants them again.
 */
function dropCapabilities(list: SyscallList, kept: readonly string[]): void {
  const last = Number(readTextOrEmpty('/proc/sys/kernel/cap_last_cap'));
  CAPABILITY_NAMES.slice(0, last + 1).forEach((name, number) => {
    if (kept.includes(name)) return;
    list.call('prctl', [PRCTL.CAPBSET_DROP, number, 0, 0, 0], {
      failure: `cannot drop the capability ${name}`,
    });
  });
}

/** The usual limit in containers. The host's limit caps it. */
const OPEN_FILES = 1_048_576;

function limitFiles(list: SyscallList): void {
  const own = /^Max open files +\d+ +(\d+)/m.exec(readTextOrEmpty('/proc/self/limits'))?.[1];
  const limit = (files: number) => {
    const numbers = Buffer.alloc(16);
    numbers.writeBigUInt64LE(BigInt(files), 0);
    numbers.writeBigUInt64LE(BigInt(files), 8);
    const call = [0, RLIMIT_NOFILE, list.bytes(numbers), 0];
    list.call('prlimit64', call, { onError: 'continue' });
  };
  if (own !== undefined) limit(Math.min(Number(own), OPEN_FILES));
  limit(OPEN_FILES);
}
