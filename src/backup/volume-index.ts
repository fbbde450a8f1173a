// The index of a volume tells the next backup which parts it can reuse. It is not encrypted, since
// a nightly job has only the public key, so all digests in it are keyed with the UID of the PVC.
import { createHmac } from 'node:crypto';
import { ENCRYPTED, indexFile, partFile, type Sums, type VolumeName } from './backup-format.ts';
import { readIntact, type BackupPlace, type StoredFile } from './backup-place.ts';

/** The last backup of the same things. */
export interface Earlier {
  readonly place: BackupPlace;
  readonly backup: string;
  readonly sums: Sums;
  /** Its files by digest. */
  readonly files: ReadonlyMap<string, string>;
}

export interface IndexedPart {
  /** The fingerprint of its content before encryption. */
  readonly id: string;
  readonly bytes: number;
}

/** The fingerprints are those of `Segment`. A volume that is read as a whole has none. */
export interface IndexedSegment {
  readonly listing?: string;
  /** Absent if the change times could not be relied on. */
  readonly stamps?: string | undefined;
  /** Of the uncompressed archive, as the helper pod computes it. */
  readonly content?: string | undefined;
  readonly parts: readonly IndexedPart[];
}

export interface EarlierSegment extends IndexedSegment {
  readonly parts: readonly (IndexedPart & StoredFile)[];
}

export type Fingerprint = (digest: string) => string;

/** Nothing is reused after a change of the PVC, the compression or the recipients. */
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
  earlier: Earlier | undefined,
  volume: VolumeName,
  isEncrypted: boolean,
): Promise<EarlierSegment[]> {
  const digest = earlier?.sums.get(indexFile(volume));
  if (!earlier || digest === undefined) return [];
  const { place, backup, sums } = earlier;
  const content = await readIntact(place, { backup, file: indexFile(volume), digest });
  let count = 0;
  const located = (part: IndexedPart) => {
    const file = partFile(volume, count++) + (isEncrypted ? ENCRYPTED : '');
    return { id: part.id, bytes: Number(part.bytes), backup, file, digest: sums.get(file) ?? '' };
  };
  try {
    const segments = JSON.parse(content?.toString() ?? '[]') as IndexedSegment[];
    const all = segments.map((segment) => ({ ...segment, parts: segment.parts.map(located) }));
    return all.filter(({ parts }) => parts.length > 0);
  } catch {
    return [];
  }
}
