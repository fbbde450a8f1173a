// `hostUsers: false` when the server runs as root. The pod gets its own user namespace, whose root
// has no privileges outside it. Files keep their owners on disk, because the pod sees them through
// ID-mapped mounts.
import { existsSync, lchownSync, lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { SyscallList, type Word } from '../calls/call-list.ts';
import {
  AT_EMPTY_PATH,
  AT_FDCWD,
  AT_RECURSIVE,
  MOUNT_ATTR_IDMAP,
  OPEN,
  OPEN_TREE,
} from '../calls/linux-calls.ts';
import { open } from '../calls/processes.ts';
import type { PodRecord } from '../records.ts';
import { PODS_MOUNT } from './cluster-namespace.ts';
import { withSyscallProgram, type SyscallRunnerContext } from './pod-network.ts';

/** The number of IDs that images expect. */
const IDS = 65_536;
/**
 * The first ID range that pods may use. Lower ranges are for the host's users and their subordinate
 * IDs.
 */
const FIRST_RANGE = 256;
const RANGES = 16_384;

/** The user namespace file. It does not exist if the pod uses the host's users. */
export const userNamespaceFile = ({ id }: Pick<PodRecord, 'id'>): string =>
  `${PODS_MOUNT}/${id}/user`;

/** The host UID of the pod's root. Undefined without a user namespace. */
export function hostUidOfPodRoot(pod: PodRecord): number | undefined {
  return pod.config.ownUsers && existsSync(userNamespaceFile(pod)) ? firstOfRange(pod) : undefined;
}

/**
 * The first host ID of the pod's range. It is derived from the pod's IP address, which is unique
 * among running pods.
 */
function firstOfRange({ ip }: Pick<PodRecord, 'ip'>): number {
  const [, , node = 0, host = 0] = ip.split('.').map(Number);
  return (FIRST_RANGE + ((node * 256 + host) % RANGES)) * IDS;
}

/** $1 is the namespace file and $2 the first ID. The ID maps must be written from outside. */
const CREATE = `set -e
mkfifo "$1.go"
unshare --user sh -c 'read -r _ <"$1"' sh "$1.go" &
trap 'kill $! || :' EXIT
while [ /proc/$!/ns/user -ef /proc/self/ns/user ]; do sleep 0.01; done
for ids in uid_map gid_map; do echo "0 $2 ${IDS}" >/proc/$!/$ids; done
: >"$1"
mount --bind /proc/$!/ns/user "$1"
echo >"$1.go"
wait
trap - EXIT
rm "$1.go"
`;
const REMOVE = 'umount "$1"; rm -f "$1" "$1.go"';

/**
 * Creates the user namespace, unless the kernel refuses or the file systems of `directories` lack
 * ID-mapped mounts. The pod's other namespaces must exist.
 */
export async function createUserNamespace(
  tools: SyscallRunnerContext,
  pod: PodRecord,
  directories: readonly string[],
): Promise<void> {
  const { runner } = tools;
  const file = userNamespaceFile(pod);
  const made = await runner.run(['sh', '-c', CREATE, 'sh', file, `${firstOfRange(pod)}`]);
  const isShown = made.exitCode === 0 && (await canTranslate(tools, file, directories));
  if (!isShown) await runner.run(['sh', '-c', REMOVE, 'sh', file]);
}

async function canTranslate(
  tools: SyscallRunnerContext,
  file: string,
  directories: readonly string[],
): Promise<boolean> {
  const trial = new SyscallList({ errors: 2 });
  const users = open(trial, file, OPEN.RDONLY);
  for (const directory of directories) openIdMappedMount(trial, { source: directory, users });
  trial.exit(0);
  const { exitCode } = await withSyscallProgram(tools, trial, (argv) => tools.runner.run(argv));
  return exitCode === 0;
}

/** Opens a detached ID-mapped mount of `source`. */
export function openIdMappedMount(
  list: SyscallList,
  { source, users, isDeep = false }: { source: string; users: Word; isDeep?: boolean },
): Word {
  const tree = list.word();
  const failure = `cannot create an ID-mapped mount of ${source}`;
  const deep = isDeep ? OPEN_TREE.RECURSIVE : 0;
  const flags = OPEN_TREE.CLONE | deep;
  list.call('open_tree', [AT_FDCWD, list.text(source), flags], { result: tree, failure });
  // struct mount_attr: attr_set, attr_clr, propagation, userns_fd.
  const attributes = Buffer.alloc(32);
  attributes.writeUInt32LE(MOUNT_ATTR_IDMAP);
  const address = list.bytes(attributes);
  list.compute({ word: address + 24 }, users, {});
  const how = AT_EMPTY_PATH | (isDeep ? AT_RECURSIVE : 0);
  const call = [tree, list.text(''), how, address, attributes.length];
  list.call('mount_setattr', call, { failure });
  return tree;
}

/** Joins the pod's user namespace as root, which gives up all privileges outside the pod. */
export function becomePodRoot(list: SyscallList, users: Word): void {
  list.call('setns', [users, 0], { failure: 'cannot join the user namespace of the pod' });
  list.call('setresgid', [0, 0, 0]);
  list.call('setresuid', [0, 0, 0]);
}

/** Recursively shifts file owners into the pod's ID range. */
export function shiftOwnersToPod(directory: string, first: number): void {
  const stats = lstatSync(directory, { throwIfNoEntry: false });
  if (!stats) return;
  lchownSync(directory, first + stats.uid, first + stats.gid);
  if (!stats.isDirectory()) return;
  for (const name of readdirSync(directory)) shiftOwnersToPod(join(directory, name), first);
}
