// Who may look into the data directory: store, keys, tokens, Secrets and volumes are for its owner
// only, whatever modes a folder had before and whatever the umask is.
import { chmodSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { systemErrorCode } from '../../../core/base/errors.ts';
import { isOurName, type DataDirectory } from './data-directory.ts';

const PRIVATE = 0o700;
/** Others may pass, if they know the names of what they are after; they can't look around. */
const PASSABLE = 0o711;
const PRIVATE_FILE = 0o600;
/** The permissions of other users to read or write. */
const OTHERS = 0o066;

/**
 * Creates the folders of the data directory, and removes other users' permissions from its content.
 * `hasGuests`: pods run as plain processes of other users, who must be able to reach their volumes.
 */
export function protectDirectory(directory: DataDirectory, hasGuests: boolean): void {
  const { root, store, pki, images, nodes, runtime, volumes, ...files } = directory;
  const passable = hasGuests ? PASSABLE : PRIVATE;
  // A folder that has things of the user as well keeps its mode: our parts have their own.
  const isOnlyOurs = readdirSync(root).every((name) => isOurName(directory, name));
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
 * The same for the directory of a node's agent. Pods' volumes, tokens among them, are found by who
 * knows the pod's uid only.
 */
export function protectNode(stateDir: string): void {
  for (const path of [stateDir, join(stateDir, 'pods')]) {
    mkdirSync(path, { recursive: true, mode: PASSABLE });
    setMode(path, PASSABLE, () => true);
  }
}

/** Sets `mode` unless it is set, or the mode there is need not `change`. */
function setMode(path: string, mode: number, change: (old: number) => boolean): void {
  try {
    const old = statSync(path).mode & 0o777;
    if (old !== mode && change(old)) chmodSync(path, mode);
  } catch (error) {
    // Absent, or somebody else's, as the mount point of a container's volume is: its parts are
    // ours.
    const code = systemErrorCode(error) ?? '';
    if (!['ENOENT', 'EPERM', 'EROFS'].includes(code)) throw error;
  }
}
