// Supports `sudo ordinal up`, where root runs the cluster and the user who called sudo works with
// it. No root-owned file is written to that user's home, whichever environment variables sudo has
// preserved.
import { spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname } from 'node:path';

export interface SudoCaller {
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

/** Returns undefined unless a non-root user called sudo. */
export function sudoCallerIds(): Pick<SudoCaller, 'uid' | 'gid'> | undefined {
  const [uid, gid] = ['SUDO_UID', 'SUDO_GID'].map((name) => Number(process.env[name] || NaN));
  const isCalled = process.geteuid?.() === 0 && Number.isInteger(uid) && Number.isInteger(gid);
  return isCalled && uid ? { uid, gid: gid ?? uid } : undefined;
}

export function sudoCaller(): SudoCaller | undefined {
  const ids = sudoCallerIds();
  if (!ids) return undefined;
  const home = process.env['HOME'] ?? '';
  if (ownerOf(home) === ids.uid) return { ...ids, home };
  // Uses getent, because the user may be defined outside /etc/passwd.
  const { stdout } = spawnSync('getent', ['passwd', `${ids.uid}`], { encoding: 'utf8' });
  const known = (stdout as string | null)?.trim().split(':')[5] ?? '';
  return known === '' ? undefined : { ...ids, home: known };
}

/** Whether the sudo user owns the path or its nearest existing ancestor. */
export function isOwnedBySudoCaller(path: string): boolean {
  const ids = sudoCallerIds();
  if (!ids) return false;
  let place = path;
  while (ownerOf(place) === undefined && dirname(place) !== place) place = dirname(place);
  return ownerOf(place) === ids.uid;
}

export const rootHomeDirectory = (): string => userInfo().homedir;

function ownerOf(path: string): number | undefined {
  return path === '' ? undefined : statSync(path, { throwIfNoEntry: false })?.uid;
}
