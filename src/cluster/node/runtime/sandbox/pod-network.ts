// One pod's namespaces: a network namespace joined to the bridge, a host name, shared memory. They
// persist by name without a process, so containers come and go while the pod keeps its address.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SyscallList } from '../calls/call-list.ts';
import { AT_FDCWD, AT_REMOVEDIR, CLONE, MNT_DETACH, MOUNT, OPEN } from '../calls/linux-calls.ts';
import { openNetlink, PROTOCOL } from '../calls/netlink.ts';
import { close, open, writeText } from '../calls/processes.ts';
import { runOrThrow, type CommandRunner } from '../command-runner.ts';
import type { PodRecord } from '../records.ts';
import { NO_IPV6, PODS_MOUNT, SHM_MOUNT } from './cluster-namespace.ts';
import { assignPodAddress, connectPod, disconnectPod } from './pod-link.ts';

const podDir = ({ id }: PodRecord) => `${PODS_MOUNT}/${id}`;

/** Files under which the pod's namespaces can be entered. */
export function podNamespaces(pod: PodRecord): { net?: string; uts: string; ipc: string } {
  return { ...ownNamespaces(pod), ...(pod.nodeNetwork && { net: pod.nodeNetwork }) };
}

/** The namespaces that are created and removed with the pod. */
function ownNamespaces(pod: PodRecord): { net?: string; uts: string; ipc: string } {
  const dir = podDir(pod);
  const own = { uts: `${dir}/uts`, ipc: `${dir}/ipc` };
  return pod.config.hostNetwork ? own : { ...own, net: `/run/netns/${pod.id}` };
}

/** Path of the pod's /dev/shm. */
export function podSharedMemory(pod: PodRecord): string {
  return `${SHM_MOUNT}/${pod.id}`;
}

/** How a list of system calls is run in the cluster namespace. */
export interface SyscallRunnerContext {
  readonly runner: CommandRunner;
  /** The program that makes the system calls. */
  readonly caller: string;
  /** The directory for the call list file. Only one list can run at a time. */
  readonly dir: string;
}

/** Throws OrdinalError `ORD_POD_NETWORK`. */
export async function createPodNamespaces(
  tools: SyscallRunnerContext,
  pod: PodRecord,
): Promise<void> {
  const { namespace, name } = pod.config;
  const failure = {
    code: 'ORD_POD_NETWORK',
    what: `cannot set up pod ${namespace}/${name}`,
  } as const;
  await withSyscallProgram(tools, creation(pod), (argv) => runOrThrow(tools.runner, argv, failure));
}

/** Also removes a partial setup. Call it after the pod's processes have exited. */
export async function removePodNamespaces(
  tools: SyscallRunnerContext,
  pod: PodRecord,
): Promise<void> {
  const { exitCode } = await withSyscallProgram(tools, removal(pod), (argv) =>
    tools.runner.run(argv),
  );
  // The call list can remove only empty directories.
  if (exitCode !== 0) await tools.runner.run(['rm', '-rf', podDir(pod), podSharedMemory(pod)]);
}

/** Runs a program of system calls in the cluster namespace. */
export async function withSyscallProgram<T>(
  { caller, dir }: SyscallRunnerContext,
  list: SyscallList,
  run: (argv: readonly string[]) => Promise<T>,
): Promise<T> {
  const file = join(dir, 'calls');
  writeFileSync(file, list.toBuffer(), { mode: 0o600 });
  try {
    return await run([caller, file]);
  } finally {
    rmSync(file, { force: true });
  }
}

/** One process creates each namespace and bind-mounts it on a file, so that it persists. */
function creation(pod: PodRecord): SyscallList {
  const { config, id, ip } = pod;
  const list = new SyscallList({ errors: 2 });
  list.call('umask', [0]);
  for (const dir of [podDir(pod), podSharedMemory(pod)]) {
    list.call('mkdirat', [AT_FDCWD, list.text(dir), 0o1777], { failure: `cannot create ${dir}` });
  }
  mountSharedMemory(list, pod);
  const outside = openNetlink(list, PROTOCOL.route);
  const files = Object.entries(ownNamespaces(pod));
  list.call('unshare', [CLONE.NEWUTS | CLONE.NEWIPC | (config.hostNetwork ? 0 : CLONE.NEWNET)]);
  for (const [kind, file] of files) {
    close(list, open(list, file, OPEN.RDONLY | OPEN.CREAT));
    const own = list.text(`/proc/self/ns/${kind}`);
    const failure = `cannot mount ${file}`;
    list.call('mount', [own, list.text(file), 0, MOUNT.BIND, 0], { failure });
  }
  const hostname = Buffer.from(config.hostname);
  list.call('sethostname', [list.bytes(hostname), hostname.length]);
  if (!config.hostNetwork) {
    const namespace = open(list, '/proc/self/ns/net', OPEN.RDONLY);
    list.call('dup3', [namespace, NAMESPACE_DESCRIPTOR, 0]);
    writeText(list, NO_IPV6, { text: '1', optional: true });
    const link = { name: linkName(id), ip };
    connectPod(list, link, { outside, namespace: NAMESPACE_DESCRIPTOR });
    assignPodAddress(list, link);
    writeText(list, ANY_PORT, { text: '0', optional: true });
    // Tries ever wider ranges, because the kernel accepts only mapped GIDs, and a rootless cluster
    // has few or only one.
    for (const last of [0, GROUP_OF_MANY, GROUP_MAX]) {
      writeText(list, PING_GROUPS, { text: `0 ${last}`, optional: true });
    }
  }
  // Writes to /proc/sys apply to the writer's namespaces.
  for (const { name, value } of config.sysctls ?? []) {
    writeText(list, `/proc/sys/${name.replaceAll('.', '/')}`, { text: value });
  }
  list.exit(0);
  return list;
}

/**
 * Mounts a /dev/shm of 64 MiB, as container engines do. A pod that needs more without requesting it
 * must fail here as it would elsewhere.
 */
function mountSharedMemory(list: SyscallList, pod: PodRecord): void {
  const type = list.text('tmpfs');
  const place = list.text(podSharedMemory(pod));
  const flags = MOUNT.NOSUID | MOUNT.NODEV | MOUNT.NOEXEC;
  const failure = "cannot mount the pod's shared memory";
  list.call('mount', [type, place, type, flags, list.text('mode=1777,size=64m')], { failure });
}

function removal(pod: PodRecord): SyscallList {
  const list = new SyscallList({ errors: 2 });
  list.call('umount2', [list.text(podSharedMemory(pod)), MNT_DETACH], { onError: 'continue' });
  const users = pod.config.ownUsers ? [`${podDir(pod)}/user`] : [];
  for (const file of [...Object.values(ownNamespaces(pod)), ...users]) {
    list.call('umount2', [list.text(file), MNT_DETACH], { onError: 'continue' });
    list.call('unlinkat', [AT_FDCWD, list.text(file), 0], { onError: 'continue' });
  }
  // If one of the following calls fails, only directories are left, which the caller removes with
  // `rm`.
  if (!pod.config.hostNetwork) disconnectPod(list, { name: linkName(pod.id), ip: pod.ip });
  for (const dir of [podDir(pod), podSharedMemory(pod)]) {
    list.call('unlinkat', [AT_FDCWD, list.text(dir), AT_REMOVEDIR]);
  }
  list.exit(0);
  return list;
}

/** Ids of all pods that have namespaces. */
export async function listPodNamespaces(runner: CommandRunner): Promise<ReadonlySet<string>> {
  const listing = await runner.run(['ls', PODS_MOUNT]);
  return new Set(listing.stdout.split('\n').filter((line) => line !== ''));
}

/**
 * The sysctl that lets a non-root user in a pod listen on ports such as 80, as in container
 * engines.
 */
const ANY_PORT = '/proc/sys/net/ipv4/ip_unprivileged_port_start';

/** Which groups may send an ICMP echo without a capability, so that everybody can `ping`. */
const PING_GROUPS = '/proc/sys/net/ipv4/ping_group_range';
const GROUP_OF_MANY = 65_535;
const GROUP_MAX = 2 ** 31 - 1;

/** The descriptor by which netlink refers to the pod's network namespace. */
const NAMESPACE_DESCRIPTOR = 90;

/** The name of the pod's veth device on the bridge. The kernel allows at most 15 characters. */
function linkName(id: string): string {
  return `v${id}`;
}
