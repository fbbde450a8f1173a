// Reduces file attributes to the owners that our user namespace maps, and to portable xattrs.
import type { FileAttributes } from '../../../../core/archive/tar-entry.ts';
import { runOrThrow, type CommandRunner } from '../../runtime/command-runner.ts';

export type AttributeMap = (attributes: FileAttributes) => FileAttributes;

interface IdRange {
  readonly first: number;
  readonly count: number;
}

/** The ID that the kernel shows for unmapped owners. */
const NOBODY = 65_534;

/** The extended attributes that mean the same on every machine. */
const PORTABLE = /^(user\.|trusted\.|security\.capability$|system\.posix_acl_)/;

/** overlayfs would interpret these attributes, so they have to be escaped. */
const OVERLAY = /^(user|trusted)\.overlay\./;

/** Builds the attribute map from the user and group IDs that the runner's user namespace maps. */
export async function attributeMap(
  runner: CommandRunner,
  ids: 'all' | 'single',
): Promise<AttributeMap> {
  const read = (file: string) =>
    runOrThrow(runner, ['cat', `/proc/self/${file}`], {
      code: 'ORD_IMAGE_STORE',
      what: 'cannot enter the user namespace for layers',
    });
  const users = parseMap(await read('uid_map'));
  const groups = parseMap(await read('gid_map'));
  // Only the machine's root may write trusted attributes.
  const isMachine = users.some(({ first, count }) => first === 0 && count >= 2 ** 32 - 1);
  return (attributes) => {
    const { uid, gid, xattrs } = attributes;
    return {
      ...attributes,
      uid: ids === 'single' ? 0 : available(uid, users),
      gid: ids === 'single' ? 0 : available(gid, groups),
      ...(xattrs ? { xattrs: writableXattrs(xattrs, isMachine) } : {}),
    };
  };
}

/** Lines "<first id inside> <first id outside> <count>". */
function parseMap(text: string): IdRange[] {
  return text
    .split('\n')
    .map((line) => line.trim().split(/\s+/).map(Number))
    .flatMap(([first, , count]) => (count === undefined ? [] : [{ first: first ?? 0, count }]));
}

function available(id: number, ranges: readonly IdRange[]): number {
  const has = (wanted: number) =>
    ranges.some(({ first, count }) => wanted >= first && wanted < first + count);
  if (has(id)) return id;
  return has(NOBODY) ? NOBODY : 0;
}

function writableXattrs(
  xattrs: Readonly<Record<string, string>>,
  isMachine: boolean,
): Record<string, string> {
  const kept = Object.entries(xattrs).filter(
    ([name]) => PORTABLE.test(name) && (isMachine || !name.startsWith('trusted.')),
  );
  return Object.fromEntries(
    kept.map(([name, value]) => [name.replace(OVERLAY, '$1.overlay.overlay.'), value]),
  );
}
