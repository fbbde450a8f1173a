// Checks whether a volume is empty before anything is written to it. The scripts also work with
// BusyBox, and read only a bounded amount, however large the volume is.
import type { PersistentVolumeClaim } from '../../api/generated/types.ts';
import { namespacedName, keyOf } from '../../api/meta/object.ts';
import { isBlock } from '../../api/storage/volume-disk.ts';
import { commandOf, type Command } from '../../base/pure/command.ts';
import { type EmptinessProof, isProvisioned } from './reason.ts';
import { dataEntries, findExcludeNames } from './storage-entries.ts';

const NAMES_MAX = 5;
const FOUND = 'ordinal-found:';
const UNREADABLE = 'it cannot be read';
const NOISE = 'random bytes on its device';
/**
 * The virtual files in the root of a JuiceFS volume. They are ignored only on JuiceFS, because on
 * other volumes a name like `.config` is user data.
 */
const OF_JUICEFS = ['.accesslog', '.stats', '.config', '.trash', '.oplog', '.ophistory'];

/**
 * Lists the volume's files. Errors of `find` count as output, so that an unreadable volume is never
 * taken for an empty one.
 */
const lookAtFiles = (path: string) => `set --
[ -f ${path}/.accesslog ] && [ -f ${path}/.stats ] && set -- ${findExcludeNames(OF_JUICEFS)}
found=$({ cd ${path} && ${dataEntries('.')} "$@" || echo '${UNREADABLE}'; } 2>&1 | head -n ${NAMES_MAX}) || exit`;

/**
 * Checks whether a raw device is empty by reading its first 64 MiB and 32 further samples of 1 MiB
 * up to its end. Random noise is recognized by its share of zero bytes, one in 256; the header of
 * any real format has far more.
 */
const lookAtDevice = (path: string) => `size=$(blockdev --getsize64 ${path}) || exit
part() { dd if=${path} bs=65536 skip=$1 count=$2 2>/dev/null || echo unreadable; }
used() { { tr -d '\\000' || echo unreadable; } | wc -c; }
samples() {
  part 0 1024
  [ $size -le 67108864 ] || for at in ${Array.from({ length: 32 }, (_, at) => at + 1).join(' ')}; do
    part $(((size / 65536 - 15) * at / 32)) 16
  done
}
found='data on its device'
if [ $(part 0 16 | used) -gt 1044000 ] && [ $(part 0 16 | used) -lt 1045000 ]; then found='${NOISE}'
elif [ $(samples | used) -eq 0 ]; then found=; fi`;

/** Succeeds only if the volume of this PVC, mounted at `path`, is empty. */
export const emptinessScript = (claim: PersistentVolumeClaim, path: string) => `export LC_ALL=C
${isBlock(claim) ? lookAtDevice(path) : lookAtFiles(path)}
[ -z "$found" ] || { printf '%s\\n' "${FOUND}$found"; exit 1; }`;

export interface NonEmptyVolume {
  readonly is: 'data';
  /**
   * The text for messages: the names of some of the volume's files, or why the volume cannot be
   * read.
   */
  readonly found: string;
  readonly isReadable: boolean;
}

export type EmptinessResult = EmptinessProof | NonEmptyVolume;

/** `failure` is the output of a script that has not succeeded. */
export function judgeEmptiness(
  claim: PersistentVolumeClaim,
  failure: string | undefined,
): EmptinessResult {
  // A newly provisioned disk that reads as random bytes counts as empty, because that is how the
  // unwritten blocks of an encrypted disk look.
  const isNewDisk = failure?.trim() === FOUND + NOISE && isProvisioned(claim);
  if (failure === undefined || isNewDisk) return { is: 'empty' } as EmptinessProof;
  const text = isConclusiveFailure(failure)
    ? failure.slice(FOUND.length)
    : `${UNREADABLE}: ${failure}`;
  const lines = text.trim().split('\n').slice(0, NAMES_MAX);
  const names = lines.map((line) => line.replace(/^\.\//, '').replaceAll(/\p{Cc}/gu, '?'));
  return { is: 'data', found: names.join(', '), isReadable: !text.includes(UNREADABLE) };
}

/** False if the script failed before it could tell whether the volume is empty. */
export const isConclusiveFailure = (failure: string) => failure.startsWith(FOUND);

export const notEmptyText = (
  claim: PersistentVolumeClaim,
  { found }: Pick<NonEmptyVolume, 'found'>,
) =>
  `PVC ${keyOf(claim)} was bound to PersistentVolume ${claim.spec?.volumeName}, which is not empty (${found}), so nothing was written to it`;

/** The command that makes a PVC of this name bind to a chosen volume. */
export function reserveCommand(claim: PersistentVolumeClaim, volume = 'NAME'): Command {
  // A Released volume stays so until the UID of its former PVC is removed.
  const claimRef = { ...namespacedName(claim), uid: null };
  return commandOf('kubectl', 'patch', 'pv', volume, '-p', JSON.stringify({ spec: { claimRef } }));
}
