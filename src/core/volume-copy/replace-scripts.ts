// The shell scripts that replace the files of a volume with those in its staging directory.
import { type WritablePath, writable } from '../volume-guard/plan/reason.ts';
import { STORAGE_ENTRIES } from '../volume-guard/plan/storage-entries.ts';
import {
  emptyVolumeScript,
  STAGING_DIRECTORY,
  TAR_CREATE,
  TAR_EXTRACT,
  topLevelFindExpression,
} from './archive-scripts.ts';

const OWN_COPY = { is: 'own-copy', of: 'the restore' } as const;

/** Where the new files are unpacked. */
export const stagedPathOf = (path: string) =>
  writable(`${path}/${STAGING_DIRECTORY}/data`, OWN_COPY);

/**
 * A script that removes the staging directory. It retries, because an interrupted tar may still be
 * creating files for a moment.
 */
export function unstageScript(path: string): string {
  const staging = writable(`${path}/${STAGING_DIRECTORY}`, OWN_COPY);
  return `for attempt in 1 2 3 4 5; do
  chmod -R u+rwX ${staging} 2>/dev/null
  rm -rf --one-file-system ${staging} && exit
  sleep 1
done
exit 1`;
}

export const stageScript = (path: string) => `mkdir -p ${stagedPathOf(path)}`;

/** Prints the block size, the available blocks, and the total and free inodes. */
export const freeSpaceScript = (path: string) => `stat -f -c '%S %a %c %d' ${path}`;

/** Prints the KiB that emptying the volume would free. */
export const usedSpaceScript = (path: string) =>
  `du -skx --exclude=${path}/lost+found ${path} 2>/dev/null; exit 0`;

/**
 * Deletes the old files and moves the new ones out of the staging directory, which needs no free
 * space. Read-only directories are made writable for the move, because a non-root user cannot move
 * them otherwise. The root directory gets its attributes last, as far as this user may set them.
 */
export function swapScript(path: WritablePath): string {
  const staging = `${path}/${STAGING_DIRECTORY}`;
  const staged = stagedPathOf(path);
  const moveLocked = `'for one; do chmod u+w "$one" && mv "$one" "$0" && chmod u-w "$0/\${one##*/}" || exit; done'`;
  const findStaged = topLevelFindExpression(staged);
  return `root=$(${TAR_CREATE} --no-recursion --file=- --directory=${staged} . | base64)
chmod u+rwx ${staged} || exit
{ ${emptyVolumeScript(path, 'tar')}; } || exit
${findStaged} -type d ! -perm -u+w -exec sh -c ${moveLocked} ${path} {} + || exit
${findStaged} -exec mv -t ${path} {} + || exit
for one in ${STORAGE_ENTRIES.map((name) => `'${name}'`).join(' ')}; do
  [ -e "${path}/$one" ] && rmdir "${staged}/$one" 2>/dev/null
  [ ! -e "${staged}/$one" ] || cp -alf "${staged}/$one" ${path} || exit
done
rm -rf ${staging} || exit
echo "$root" | base64 -d | ${TAR_EXTRACT} --file=- --directory=${path} 2>/dev/null
sync -f ${path}`;
}
