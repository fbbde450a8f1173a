// Puts a library where pods can preload it, and where no other user can replace it.
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  statSync,
  writeFileSync,
  type Stats,
} from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { systemErrorCode } from '../../../core/base/errors.ts';
import { crypto } from '../../../core/base/late-builtins.ts';
import { readTextOrEmpty } from '../../../core/base/read-or-empty.ts';
import { canExecute } from '../../node/runtime/caller-file.ts';

const PUBLIC = 0o755;
const STICKY = 0o1000;
const GROUP_WRITES = 0o020;
const OTHERS_WRITE = 0o002;
const OTHERS_TRAVERSE = 0o001;

export const contentHash = (content: Uint8Array | string): string =>
  crypto().createHash('sha256').update(content).digest('hex').slice(0, 20);

/** Returns the path of the library, or undefined if the folder is not fit for it. */
export function installLibrary(library: Buffer, given: string): string | undefined {
  try {
    if (mkdirSync(given, { recursive: true, mode: PUBLIC })) chmodSync(given, PUBLIC);
    const folder = realpathSync(given);
    if (!isFitFolder(folder)) return undefined;
    const path = join(folder, `resolver-${contentHash(library)}.so`);
    if (!isIntact(path, library)) {
      // Programs crash if a file that they have mapped is written to, so a damaged one is replaced.
      const staging = `${path}.${process.pid}.new`;
      writeFileSync(staging, library, { mode: PUBLIC });
      chmodSync(staging, PUBLIC);
      renameSync(staging, path);
    }
    return canExecute(path) ? path : undefined;
  } catch (error) {
    if (systemErrorCode(error) === undefined) throw error;
    return undefined;
  }
}

function isIntact(path: string, library: Buffer): boolean {
  if (!existsSync(path)) return false;
  const { uid, mode } = statSync(path);
  const isOurs = uid === process.geteuid?.() && (mode & 0o777) === PUBLIC;
  return isOurs && readFileSync(path).equals(library);
}

function isFitFolder(folder: string): boolean {
  // LD_PRELOAD has no way to quote its separators, and expands a dollar sign.
  if (/[\s:$]/.test(folder)) return false;
  const user = process.geteuid?.();
  for (let path = folder; ; path = dirname(path)) {
    const stats = statSync(path);
    if (stats.uid !== user && stats.uid !== 0) return false;
    // In a sticky folder such as /tmp, others cannot rename what is ours.
    const isStickyParent = path !== folder && (stats.mode & STICKY) !== 0;
    if (mayOthersWrite(stats) && !isStickyParent) return false;
    // Only the pods of root's clusters run as other users.
    if (user === 0 && (stats.mode & OTHERS_TRAVERSE) === 0) return false;
    if (path === dirname(path)) return true;
  }
}

function mayOthersWrite({ mode, gid }: Stats): boolean {
  if ((mode & OTHERS_WRITE) !== 0) return true;
  return (mode & GROUP_WRITES) !== 0 && !isPrivateGroup(gid);
}

/** Many distributions give each user a group without other members, and the umask 002. */
function isPrivateGroup(gid: number): boolean {
  const groups = readTextOrEmpty('/etc/group').split('\n');
  return gid === process.getegid?.() && groups.includes(`${userInfo().username}:x:${gid}:`);
}
