// The look at a volume before its first write. The scripts also work with BusyBox, and read no more
// of a large volume than of a small one.
import type { PersistentVolumeClaim } from '../../api/generated/types.ts';
import { namespacedName, keyOf } from '../../api/meta/object.ts';
import { isBlock } from '../../api/storage/volume-disk.ts';
import { type SeenEmpty, isProvisioned } from './reason.ts';
import { dataEntries, noneNamed } from './storage-entries.ts';

const NAMES_MAX = 5;
const FOUND = 'ordinal-found:';
const UNREADABLE = 'it cannot be read';
const NOISE = 'random bytes on its device';
/** The virtual files of JuiceFS. Elsewhere, `.config` is somebody's data. */
const OF_JUICEFS = ['.accesslog', '.stats', '.config', '.trash', '.oplog', '.ophistory'];

/** An error of `find` is output too, so a volume that cannot be read is not empty. */
const lookAtFiles = (path: string) => `set --
[ -f ${path}/.accesslog ] && [ -f ${path}/.stats ] && set -- ${noneNamed(OF_JUICEFS)}
found=$({ cd ${path} && ${dataEntries('.')} "$@" || echo '${UNREADABLE}'; } 2>&1 | head -n ${NAMES_MAX}) || exit`;

/**
 * Reads the first 64 MiB, and 32 further MiB that are spread up to the end. In noise, one byte in
 * 256 is zero, and the header of any format has far more.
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
export const lookScript = (claim: PersistentVolumeClaim, path: string) => `export LC_ALL=C
${isBlock(claim) ? lookAtDevice(path) : lookAtFiles(path)}
[ -z "$found" ] || { printf '%s\\n' "${FOUND}$found"; exit 1; }`;

export interface SeenData {
  readonly is: 'data';
  /** For messages: some of its files, or why it cannot be read. */
  readonly found: string;
  readonly isReadable: boolean;
}

export type Look = SeenEmpty | SeenData;

/** `failure` is the output of a script that has not succeeded. */
export function judgeLook(claim: PersistentVolumeClaim, failure: string | undefined): Look {
  // The unwritten blocks of a new encrypted disk read as noise.
  const isNewDisk = failure?.trim() === FOUND + NOISE && isProvisioned(claim);
  if (failure === undefined || isNewDisk) return { is: 'empty' } as SeenEmpty;
  const text = hasLooked(failure) ? failure.slice(FOUND.length) : `${UNREADABLE}: ${failure}`;
  const lines = text.trim().split('\n').slice(0, NAMES_MAX);
  const names = lines.map((line) => line.replace(/^\.\//, '').replaceAll(/\p{Cc}/gu, '?'));
  return { is: 'data', found: names.join(', '), isReadable: !text.includes(UNREADABLE) };
}

/** False if the script has failed before it could judge. */
export const hasLooked = (failure: string) => failure.startsWith(FOUND);

export const notEmptyText = (claim: PersistentVolumeClaim, { found }: Pick<SeenData, 'found'>) =>
  `PVC ${keyOf(claim)} was bound to PersistentVolume ${claim.spec?.volumeName}, which is not empty (${found}), so nothing was written to it`;

/** The command that makes a PVC of this name bind to a chosen volume. */
export function reserveCommand(claim: PersistentVolumeClaim, volume = 'NAME'): string {
  const claimRef = namespacedName(claim);
  return `kubectl patch pv ${volume} -p '${JSON.stringify({ spec: { claimRef } })}'`;
}
