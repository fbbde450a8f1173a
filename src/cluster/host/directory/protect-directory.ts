// Sets the permissions of the data directory. Only its owner may read the store, keys, tokens,
// Secrets and volumes, regardless of earlier modes and of the umask.
import { chmodSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { systemErrorCode } from '../../../core/base/errors.ts';
import { isDataDirectoryEntry, type DataDirectory } from './data-directory.ts';

const PRIVATE = 0o700;
/** Other users may traverse the folder but not list it. */
const TRAVERSABLE = 0o711;
const PRIVATE_FILE = 0o600;
/** The permissions of other users to read or write. */
const OTHERS = 0o066;

/**
 * Creates the folders of the data directory, and removes other users' permissions from its content.
 * `hasGuests`: pods run as plain processes of other users, who must be able to reach their volumes.
 */
export function protectDirectory(directory: DataDirectory, hasGuests: boolean): void {
  const { root, store, pki, images, nodes, runtime, volumes, ...files } = directory;
  const passable = hasGuests ? TRAVERSABLE : PRIVATE;
  // A folder that also has the user's files keeps its mode. Ordinal's entries are protected
  // individually.
  const isOnlyOurs = readdirSync(root).every((name) => isDataDirectoryEntry(directory, name));
  if (isOnlyOurs) setMode(root, passable, (old) => (old & OTHERS) !== 0);
  const folders: [string, number][] = [
    [store, PRIVATE],
    [pki, PRIVATE],
    [images, PRIVATE],
    ...[nodes, runtime, volumes].map((path): [string, number] => [path, passable]),
  ];
  for (const [path, mode] of folders) {
    mkdirSync(path, { recursive: true, mode });
    setMode(path, mode, () => true);
  }
  for (const path of Object.values(files)) setMode(path, PRIVATE_FILE, () => true);
}

/**
 * Protects a kubelet's state directory. A pod's volumes, including its tokens, can be reached only
 * by knowing the pod's UID.
 */
export function protectKubeletDirectory(stateDir: string): void {
  for (const path of [stateDir, join(stateDir, 'pods')]) {
    mkdirSync(path, { recursive: true, mode: TRAVERSABLE });
    setMode(path, TRAVERSABLE, () => true);
  }
}

/** Sets `mode` if the current mode differs and `change` returns true for it. */
function setMode(path: string, mode: number, change: (old: number) => boolean): void {
  try {
    const old = statSync(path).mode & 0o777;
    if (old !== mode && change(old)) chmodSync(path, mode);
  } catch (error) {
    // The path is missing or has another owner, as a container's volume mount does. Its entries are
    // still protected.
    const code = systemErrorCode(error) ?? '';
    if (!['ENOENT', 'EPERM', 'EROFS'].includes(code)) throw error;
  }
}
