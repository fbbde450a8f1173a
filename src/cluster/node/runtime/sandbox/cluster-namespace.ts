// The private cluster namespace: network and mounts (and users, when we are not root) that the
// server and all pods live in. A sleeping holder process keeps it while the server is down. The
// launcher starts the server in it with clusterNamespaceCommand(); the server itself needs no
// privileges.
import { mkdirSync, readdirSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isPodNetwork } from '../../../../core/api/core/node/pod-network.ts';
import { readTextOrEmpty } from '../../../../core/base/read-or-empty.ts';
import {
  addressPlan,
  type AddressPlan,
  BRIDGE_MAC,
  BRIDGE_NAME,
  DNS_SERVICE_ADDRESS,
  KUBERNETES_SERVICE_ADDRESS,
  POD_NETWORK_PREFIX_LENGTH,
} from '../cluster-network.ts';
import {
  isAlive,
  isSameFile,
  readIdentity,
  sendSignal,
  type ProcessIdentity,
} from '../process-identity.ts';
import { formatFstab, hostMounts, lockedOptions } from './fstab.ts';
import { hasEnoughUids, type SandboxAbilities } from './probe-sandbox.ts';

/** Inside the namespace: device files for pods. */
export const DEV_MOUNT = '/run/ordinal/dev';
/** Inside the namespace: memory file system with the pods' /dev/shm directories. */
export const SHM_MOUNT = '/run/ordinal/shm';
/** Inside the namespace: the output of the kubelets' commands. The node number is appended. */
export const COMMANDS_DIRECTORY = '/run/ordinal/commands';
/** Inside the namespace: containers' writable layers, if the disk cannot hold them. */
export const WRITABLE_LAYERS_MOUNT = '/run/ordinal/changes';
/** Inside the namespace: one directory per pod with its uts and ipc namespaces. */
export const PODS_MOUNT = '/run/ordinal/pod';

const DEVICES = ['null', 'zero', 'full', 'random', 'urandom', 'tty'];
const DEVICE_LINKS: Readonly<Record<string, string>> = {
  fd: '/proc/self/fd',
  stdin: '/proc/self/fd/0',
  stdout: '/proc/self/fd/1',
  stderr: '/proc/self/fd/2',
  ptmx: 'pts/ptmx',
};

/** Mount point of the default `terminationMessagePath`, which every container has. */
const TERMINATION_LOG = 'termination-log';

/**
 * Pod traffic is routed through the bridge's address, so that the kernel sees both directions of a
 * Service connection that it translates. So disable ICMP redirects and, if br_netfilter is loaded,
 * filtering of the same packets on the bridge.
 */
export const POD_ROUTING_SCRIPT = `(
  cd /proc/sys/net
  echo 1 >ipv4/ip_forward
  for device in all default ${BRIDGE_NAME}; do
    [ ! -d ipv4/conf/$device ] || echo 0 >ipv4/conf/$device/send_redirects
  done
  [ ! -e bridge/bridge-nf-call-iptables ] || echo 0 >bridge/bridge-nf-call-iptables
)`;

/**
 * The sysctl that disables IPv6 on new devices, but not on loopback. Repeated IPv6 announcements
 * took a third of all CPU time while a thousand pods started.
 */
export const NO_IPV6 = '/proc/sys/net/ipv6/conf/default/disable_ipv6';

/**
 * The file in the state directory that records the pod CIDR. Earlier releases did not write it, and
 * used the default CIDR.
 */
const POD_NETWORK_FILE = 'pod-network';

/**
 * The bridge's ARP retransmission interval. A connection to a deleted pod fails after three such
 * intervals.
 */
const NEIGHBOUR_WAIT_MS = 250;

/**
 * The script that sets up a new cluster namespace and then runs a command in it. $1 is the state
 * directory, $2 the working directory, and the rest is the command, which inherits file descriptors
 * 3 to 9.
 */
const setUpScript = ({ gateway }: AddressPlan) => `set -e
umask 022
${POD_ROUTING_SCRIPT}
{ echo 1 >${NO_IPV6}; } 2>/dev/null || :
ip -batch - <<END &
link set lo up
link add ${BRIDGE_NAME} address ${BRIDGE_MAC} type bridge
addr add ${gateway}/${POD_NETWORK_PREFIX_LENGTH} dev ${BRIDGE_NAME}
addr add ${KUBERNETES_SERVICE_ADDRESS}/32 dev ${BRIDGE_NAME}
addr add ${DNS_SERVICE_ADDRESS}/32 dev ${BRIDGE_NAME}
link set ${BRIDGE_NAME} up
END
mount -t tmpfs -o mode=755 ordinal /run
mkdir -p /run/netns ${DEV_MOUNT} ${SHM_MOUNT} ${PODS_MOUNT}
mount -a -T "$1/holder.fstab"
wait $!
patience=/proc/sys/net/ipv4/neigh/${BRIDGE_NAME}/retrans_time_ms
[ ! -e "$patience" ] || echo ${NEIGHBOUR_WAIT_MS} >"$patience"
cd /
setsid env -i sleep infinity </dev/null >/dev/null 2>&1 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&- &
read -r stat </proc/$!/stat
read -r boot </proc/sys/kernel/random/boot_id
echo "$boot $stat" >"$1/holder"
cd "$2"
shift 2
exec "$@"
`;

/**
 * Changes to the directory $1 and runs the command that follows, because entering a mount namespace
 * resets the working directory.
 */
const ENTER_SCRIPT = `cd "$1" && shift && exec "$@"`;

export interface ClusterNamespaceOptions {
  /**
   * The directory that records the holder process, and so identifies the namespace. Its path must
   * be absolute and have no spaces.
   */
  readonly stateDir: string;
  /**
   * True if we are not the host's root, and so need a user namespace (SandboxAbilities.rootless).
   */
  readonly rootless: boolean;
  /** `all`: with the ids that /etc/subuid gives the user. */
  readonly ids?: SandboxAbilities['ids'];
  /** Creates no user namespace although `rootless` is true. */
  readonly keepsUsers?: boolean | undefined;
  /** The pod CIDR of a new namespace, if not the default. */
  readonly podNetwork?: string | undefined;
  /** What to run inside, e.g. `[process.execPath, 'server.js']`. */
  readonly argv: readonly string[];
  readonly cwd: string;
}

/**
 * The command line that runs `argv` in the cluster namespace, and first creates the namespace if
 * necessary. The process keeps its PID, environment and file descriptors 0 to 9. Two such commands
 * must not create the namespace concurrently, which the launcher's lock on the data directory
 * prevents.
 */
export function clusterNamespaceCommand(options: ClusterNamespaceOptions): {
  command: string;
  args: string[];
} {
  const { stateDir, rootless, ids, argv, cwd } = options;
  const enter = enterClusterNamespace(stateDir);
  if (enter) return commandLine([...enter, 'sh', '-c', ENTER_SCRIPT, 'ordinal', cwd, ...argv]);
  mkdirSync(stateDir, { recursive: true, mode: 0o700 });
  prepareDevices(stateDir, rootless);
  const plan = addressPlan(options.podNetwork);
  writeFileSync(join(stateDir, POD_NETWORK_FILE), plan.podNetwork);
  const users = ['--user', '--map-root-user', ...(ids === 'all' ? ['--map-auto'] : [])];
  const create = ['unshare', ...(rootless && !options.keepsUsers ? users : [])];
  const script = ['sh', '-c', setUpScript(plan), 'ordinal', stateDir, cwd, ...argv];
  return commandLine([...create, '--net', '--mount', ...script]);
}

/** The address plan of the namespace of `stateDir`. */
export function clusterAddressPlan(stateDir: string): AddressPlan {
  const written = readTextOrEmpty(join(stateDir, POD_NETWORK_FILE));
  return addressPlan(isPodNetwork(written) ? written : undefined);
}

/** Command prefix that enters the existing namespace; undefined when its holder is not running. */
export function enterClusterNamespace(stateDir: string): string[] | undefined {
  const holder = clusterNamespaceHolder(stateDir);
  if (!holder) return undefined;
  return ['nsenter', '--target', `${holder.pid}`, ...enterUsers(holder), '--net', '--mount'];
}

/** A command prefix that enters the network namespace but keeps the host's mounts. */
export function enterClusterNetwork(
  stateDir: string,
): { readonly argv: readonly string[]; readonly isOtherUser: boolean } | undefined {
  const holder = clusterNamespaceHolder(stateDir);
  if (!holder) return undefined;
  const users = enterUsers(holder);
  const argv = ['nsenter', '--target', `${holder.pid}`, ...users, '--net'];
  return { argv, isOtherUser: users.length > 0 };
}

function enterUsers(holder: ProcessIdentity): string[] {
  const userNamespace = (pid: number | 'self') => readlinkSync(`/proc/${pid}/ns/user`);
  const isOther = userNamespace(holder.pid) !== userNamespace('self');
  return isOther ? ['--user', '--preserve-credentials'] : [];
}

/** The UID mapping of an existing namespace. An earlier release may have mapped a single UID. */
export function clusterNamespaceIds(stateDir: string): SandboxAbilities['ids'] | undefined {
  const holder = clusterNamespaceHolder(stateDir);
  if (!holder) return undefined;
  return hasEnoughUids(readTextOrEmpty(`/proc/${holder.pid}/uid_map`)) ? 'all' : 'single';
}

/** The living holder of the namespace of `stateDir`, or undefined. */
export function clusterNamespaceHolder(stateDir: string): ProcessIdentity | undefined {
  const holder = readIdentity(join(stateDir, 'holder'));
  return isAlive(holder) ? holder : undefined;
}

/**
 * False if `stateDir` is a copy and its holder belongs to the original directory. Undefined if
 * there is no holder or it cannot be inspected.
 */
export function isOwnNamespace(stateDir: string): boolean | undefined {
  const holder = clusterNamespaceHolder(stateDir);
  if (!holder) return undefined;
  return isSameFile(`/proc/${holder.pid}/root${DEV_MOUNT}`, deviceTemplate(stateDir));
}

/**
 * Stops the holder process. The kernel removes the network and mounts when the last process inside
 * exits. Call this when all pods are gone. Safe to repeat.
 */
export function endClusterNamespace(stateDir: string): void {
  const holder = clusterNamespaceHolder(stateDir);
  if (holder) sendSignal(holder.pid, 'SIGKILL');
}

/**
 * Ends the holder process and removes its files. Call it from outside the cluster namespace,
 * because some of the files are mounted inside.
 */
export function removeClusterNamespace(stateDir: string): void {
  endClusterNamespace(stateDir);
  for (const name of ['holder', 'holder.fstab', 'dev', POD_NETWORK_FILE]) {
    rmSync(join(stateDir, name), { recursive: true, force: true });
  }
}

/** Directory with the names that a pod's /dev has (the devices are mounted over them). */
export function deviceTemplate(stateDir: string): string {
  return join(stateDir, 'dev');
}

function prepareDevices(stateDir: string, rootless: boolean): void {
  const template = deviceTemplate(stateDir);
  rmSync(template, { recursive: true, force: true });
  mkdirSync(template, { mode: 0o755 });
  for (const name of ['pts', 'shm']) mkdirSync(join(template, name));
  for (const [name, target] of Object.entries(DEVICE_LINKS)) {
    symlinkSync(target, join(template, name));
  }
  const present = new Set(readdirSync('/dev'));
  const devices = DEVICES.filter((name) => present.has(name));
  for (const name of [...devices, TERMINATION_LOG]) writeFileSync(join(template, name), '');
  const bind = (source: string, target: string) => ({ source, target, type: 'none' });
  const locked = rootless ? lockedOptions(template, hostMounts()) : [];
  const fstab = formatFstab([
    { ...bind(template, DEV_MOUNT), options: ['bind,ro', ...locked].join(',') },
    ...devices.map((name) => ({
      ...bind(`/dev/${name}`, `${DEV_MOUNT}/${name}`),
      options: 'bind',
    })),
    { source: 'shm', target: SHM_MOUNT, type: 'tmpfs', options: 'mode=755,nosuid,nodev,noexec' },
  ]);
  writeFileSync(join(stateDir, 'holder.fstab'), fstab);
}

function commandLine(argv: readonly string[]): { command: string; args: string[] } {
  const [command = '', ...args] = argv;
  return { command, args };
}
