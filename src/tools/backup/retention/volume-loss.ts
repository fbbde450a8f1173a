// Whether a volume still has the data that an earlier backup has of it. Pure.
import { timeOfName } from '../format/backup-format.ts';
import type {
  HistoryBreak,
  VolumeDataLoss,
  VolumeMeasure,
  VolumeRecord,
} from '../format/volume-record.ts';

/** A volume counts as smaller if less than this share of its size is left. */
const SHARE_LEFT = 1 / 3;
const SHARE_REGAINED = 1 / 2;
/**
 * The smallest sizes for which shrinking is meaningful. The limit for compressed sizes is higher,
 * because they include the archive's headers.
 */
const FILE_BYTES_MIN = 1024;
const STORED_BYTES_MIN = 64 * 1024;

export const hasData = ({ files, storedBytes }: VolumeMeasure) => (files ?? storedBytes) > 0;

export const sharesVolumeId = (now: VolumeRecord, old: VolumeRecord) =>
  now.ids.some((id) => old.ids.includes(id));

export const isSmaller = ({ cause }: VolumeDataLoss) => cause === 'smaller';

/** True for a break that a compaction can explain. It is never total, and its hold has an end. */
export const isOnlySmaller = ({ losses, state }: HistoryBreak) =>
  state !== 'total' && losses.every(isSmaller);

export const hasShrunk = (old: VolumeMeasure, now: VolumeMeasure) =>
  isEmptied(old, now) || isBelow(SHARE_LEFT, old, now);

/** False if the two sizes cannot be compared. */
export function hasRegainedSize(old: VolumeMeasure, now: VolumeMeasure): boolean {
  const isComparable = old.compression === now.compression || !!(old.fileBytes && now.fileBytes);
  return isComparable && !isBelow(SHARE_REGAINED, old, now);
}

function isEmptied(old: VolumeMeasure, now: VolumeMeasure): boolean {
  if ((old.files && now.files === 0) || (old.fileBytes && now.fileBytes === 0)) return true;
  // If a volume was read as a whole, only the size of its archive is known.
  const looksEmpty =
    now.files === undefined ? now.storedBytes < FILE_BYTES_MIN : now.fileBytes === 0;
  return looksEmpty && isBelow(SHARE_LEFT, old, now);
}

function isBelow(share: number, old: VolumeMeasure, now: VolumeMeasure): boolean {
  const { fileBytes: before = 0 } = old;
  const { fileBytes: after = Infinity } = now;
  if (before >= FILE_BYTES_MIN && after < before * share) return true;
  // The compressed size is compared too, because preallocated files keep their size when emptied,
  // and a raw volume has no files.
  return (
    old.compression === now.compression &&
    old.storedBytes >= STORED_BYTES_MIN &&
    now.storedBytes < old.storedBytes * share
  );
}

/**
 * Detects a loss from two measurements of a volume's contents. Undefined if they show no loss, or
 * if either is missing.
 *
 * Size alone cannot tell a loss from a compaction. For a volume that had 9 GiB:
 *
 * - 4 GiB is no loss, because more than a third is left.
 * - 2 GiB is `smaller`. A compaction can explain that, so the earlier backup is held only until 30
 *   days have passed and half of the size, 4.5 GiB, is back.
 * - No files is `shrunk`, which no compaction explains.
 *
 * Nor does a loss always change the size. A database of 40 MiB that is initialized again may have
 * 40 MiB again. Only its new creation time shows that it is `reinitialized`.
 */
export function lossOfContents(
  old: VolumeMeasure | undefined,
  now: VolumeMeasure | undefined,
): VolumeDataLoss['cause'] | undefined {
  if (!old || !now) return undefined;
  if (isEmptied(old, now)) return 'shrunk';
  const { databases: before = [] } = old;
  const { databases: after = [], files } = now;
  const isNew =
    before.length > 0 && files !== undefined && !before.some((time) => after.includes(time));
  if (isNew) return 'reinitialized';
  return hasShrunk(old, now) ? 'smaller' : undefined;
}

/**
 * Detects a loss since a backup that records no volumes, of which only the compressed size is
 * known.
 */
export function lossSinceLegacyBackup(
  backup: string,
  old: VolumeMeasure,
  now: VolumeMeasure | undefined,
): VolumeDataLoss['cause'] | undefined {
  if (!now) return undefined;
  const hasLostFiles = now.fileBytes === 0 && old.storedBytes > now.storedBytes + FILE_BYTES_MIN;
  if (hasLostFiles || isEmptied(old, now)) return 'shrunk';
  const isNew = now.databases?.every((seconds) => seconds * 1000 > timeOfName(backup));
  if (isNew) return 'reinitialized';
  return hasShrunk(old, now) ? 'smaller' : undefined;
}

/** True if a restore has written the volume since `old` was recorded. */
export const isRestoredSince = ({ restore }: VolumeRecord, old: VolumeRecord | undefined) =>
  !!restore && (restore.backup !== old?.restore?.backup || restore.time !== old.restore.time);
