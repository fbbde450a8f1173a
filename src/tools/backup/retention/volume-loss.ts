// Whether a volume still has the data that an earlier backup has of it. Pure.
import { timeOfName } from '../format/backup-format.ts';
import type { VolumeDataLoss, VolumeMeasure, VolumeRecord } from '../format/volume-record.ts';

/**
 * A volume counts as shrunk if less than this share of its data is left. Compactions seldom free so
 * much.
 */
const SHARE_LEFT = 1 / 3;
/**
 * The smallest sizes for which shrinking is meaningful. The limit for compressed sizes is higher,
 * because they include the archive's headers.
 */
const FILE_BYTES_MIN = 1024;
const STORED_BYTES_MIN = 64 * 1024;

export const hasData = ({ files, storedBytes }: VolumeMeasure) => (files ?? storedBytes) > 0;

export const sharesVolumeId = (now: VolumeRecord, old: VolumeRecord) =>
  now.ids.some((id) => old.ids.includes(id));

export function hasShrunk(old: VolumeMeasure, now: VolumeMeasure): boolean {
  if (old.files && now.files === 0) return true;
  const { fileBytes: before = 0 } = old;
  const { fileBytes: after = Infinity } = now;
  if (before > 0 && after === 0) return true;
  if (before >= FILE_BYTES_MIN && after < before * SHARE_LEFT) return true;
  // The compressed size is compared too, because preallocated files keep their size when emptied,
  // and a raw volume has no files.
  return (
    old.compression === now.compression &&
    old.storedBytes >= STORED_BYTES_MIN &&
    now.storedBytes < old.storedBytes * SHARE_LEFT
  );
}

/**
 * Detects a loss from two measurements of a volume's contents. Undefined if they show no loss, or
 * if either is missing.
 */
export function lossOfContents(
  old: VolumeMeasure | undefined,
  now: VolumeMeasure | undefined,
): VolumeDataLoss['cause'] | undefined {
  if (!old || !now) return undefined;
  if (hasShrunk(old, now)) return 'shrunk';
  const { databases: before = [] } = old;
  const { databases: after = [], files } = now;
  const isNew =
    before.length > 0 && files !== undefined && !before.some((time) => after.includes(time));
  return isNew ? 'reinitialized' : undefined;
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
  const isEmptied = now.fileBytes === 0 && old.storedBytes > now.storedBytes + FILE_BYTES_MIN;
  if (isEmptied || hasShrunk(old, now)) return 'shrunk';
  const isNew = now.databases?.every((seconds) => seconds * 1000 > timeOfName(backup));
  return isNew ? 'reinitialized' : undefined;
}

/** True if a restore has written the volume since `old` was recorded. */
export const isRestoredSince = ({ restore }: VolumeRecord, old: VolumeRecord | undefined) =>
  !!restore && (restore.backup !== old?.restore?.backup || restore.time !== old.restore.time);
