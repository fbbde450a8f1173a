// The index of a volume tells the next backup which parts it can reuse. It is not encrypted, since
// a nightly job has only the public key, so all digests in it are keyed with the UID of the PVC.
import { createHmac } from 'node:crypto';
import {
  ENCRYPTED_SUFFIX,
  indexFile,
  partFile,
  type FileChecksums,
  type VolumeName,
} from './backup-format.ts';
import { readIntact, type BackupLocation, type BackupFileReference } from './backup-location.ts';

/** The last backup of the same scope. */
export interface PreviousBackup {
  readonly place: BackupLocation;
  readonly backup: string;
  /**
   * When the backup began, shortly before its snapshots, by the clock of the command that wrote it.
   */
  readonly createdMs: number;
  readonly sums: FileChecksums;
  /** The earlier backup's files by digest. */
  readonly files: ReadonlyMap<string, string>;
}

export interface IndexedPart {
  /** The fingerprint of its content before encryption. */
  readonly id: string;
  readonly bytes: number;
}

/**
 * A segment in the index, with the fingerprints of the digests in `Segment`. A volume that is read
 * as a whole has no such fingerprints.
 */
export interface IndexedSegment {
  readonly listing?: string;
  /** A digest that covers the files' change times. Absent if those times could not be relied on. */
  readonly stamps?: string | undefined;
  /** The digest of the uncompressed archive, as the helper pod computes it. */
  readonly content?: string | undefined;
  readonly parts: readonly IndexedPart[];
}

export interface EarlierSegment extends IndexedSegment {
  readonly parts: readonly (IndexedPart & BackupFileReference)[];
}

export type Fingerprint = (digest: string) => string;

/**
 * Returns the function that turns a digest into a fingerprint. Its key covers the PVC's UID, the
 * compression and the recipients, so no part is reused after any of them changes.
 */
export function fingerprinter(
  claimUid: string,
  {
    compression,
    recipients = [],
  }: { compression: string; recipients: readonly string[] | undefined },
): Fingerprint {
  const key = [claimUid, compression, ...recipients].join('\n');
  return (digest) => createHmac('sha256', key).update(digest).digest('base64url');
}

/** An index that is missing or damaged only means that the volume is read again. */
export async function readIndex(
  earlier: PreviousBackup | undefined,
  volume: VolumeName,
  isEncrypted: boolean,
): Promise<EarlierSegment[]> {
  if (!earlier) return [];
  const { backup, sums } = earlier;
  let count = 0;
  const located = (part: IndexedPart) => {
    const file = partFile(volume, count++) + (isEncrypted ? ENCRYPTED_SUFFIX : '');
    return { id: part.id, bytes: Number(part.bytes), backup, file, digest: sums.get(file) ?? '' };
  };
  const segments = await storedSegments(earlier, indexFile(volume));
  const all = segments.map((segment) => ({ ...segment, parts: segment.parts.map(located) }));
  return all.filter(({ parts }) => parts.length > 0);
}

/** False if the volume was read as a whole, or is not in the backup. */
export async function hasSegments(
  earlier: PreviousBackup,
  volume: Pick<VolumeName, 'namespace' | 'claim'>,
): Promise<boolean> {
  const segments = await storedSegments(earlier, indexFile(volume));
  return segments.some(({ listing }) => listing !== undefined);
}

async function storedSegments(
  { place, backup, sums }: PreviousBackup,
  file: string,
): Promise<IndexedSegment[]> {
  const digest = sums.get(file);
  if (digest === undefined) return [];
  const content = await readIntact(place, { backup, file, digest });
  try {
    const segments = JSON.parse(content?.toString() ?? '[]') as IndexedSegment[];
    return segments.map((segment) => ({
      ...segment,
      parts: segment.parts.map(({ id, bytes }) => ({ id, bytes })),
    }));
  } catch {
    return [];
  }
}
