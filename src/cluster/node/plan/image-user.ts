// Resolves the user that an image specifies by name or number, using the image's own passwd and
// group files.

export interface ImageUser {
  readonly uid: number;
  readonly gid: number;
  /** Set if the image names a non-numeric user, for which `runAsNonRoot` cannot be verified. */
  readonly name: string | undefined;
}

export interface AccountFiles {
  /** Text of /etc/passwd and /etc/group; empty where there is none. */
  readonly passwd: string;
  readonly group: string;
}

const isNumber = (text: string) => /^\d+$/.test(text);

function entries(text: string): string[][] {
  return text.split('\n').map((line) => line.split(':'));
}

/**
 * Resolves an image's `user`, such as `postgres`, `999`, `app:staff` or the empty string. Throws
 * Error for a name that the image's files lack.
 */
export function imageUser(user: string, files: AccountFiles): ImageUser {
  const [name = '', group] = user.split(':');
  const accounts = entries(files.passwd);
  const account = accounts.find(([known, , uid]) =>
    isNumber(name) || name === '' ? uid === (name || '0') : known === name,
  );
  if (account === undefined && name !== '' && !isNumber(name)) {
    throw new Error(`unable to find user ${name}: no matching entries in passwd file`);
  }
  const uid = Number(account?.[2] ?? (name || '0'));
  const gid = group ? groupNumber(group, files) : Number(account?.[3] ?? 0);
  const named = name === '' || isNumber(name) ? undefined : name;
  return { uid, gid, name: named };
}

function groupNumber(group: string, files: AccountFiles): number {
  if (isNumber(group)) return Number(group);
  const found = entries(files.group).find(([known]) => known === group);
  if (found) return Number(found[2]);
  throw new Error(`unable to find group ${group}: no matching entries in group file`);
}

/** The groups that list the user as a member. Empty if the image has no such user. */
export function groupsOf(uid: number, files: AccountFiles): number[] {
  const name = entries(files.passwd).find(([, , id]) => id === `${uid}`)?.[0];
  if (name === undefined) return [];
  const isMember = ([, , , members = '']: string[]) => members.trim().split(',').includes(name);
  return entries(files.group)
    .filter(isMember)
    .map(([, , gid]) => Number(gid));
}
