// Backs up the files of a volume, and transfers only the segments that have changed.
import type { Shell } from '../volume-copy/helper-job.ts';
import { listFiles, readSelection, type MountedVolume } from '../volume-copy/volume-archive.ts';
import type { Work } from '../volume-copy/work.ts';
import { OmittedFileNeeded } from './omitted-files.ts';
import type { PartWriter } from './part-writer.ts';
import type { EarlierSegment, Fingerprint, IndexedSegment } from './volume-index.ts';
import { SegmentPlanner, settledSecondsAt, type Segment } from './volume-segments.ts';

export interface VolumeSource {
  readonly shell: Shell;
  readonly mounted: MountedVolume;
  readonly writer: PartWriter;
  readonly fingerprint: Fingerprint;
  readonly earlierSegments: readonly EarlierSegment[];
  /** When the file system was frozen for its snapshot. Undefined: change times prove nothing. */
  readonly frozenMs: number | undefined;
  /** The snapshot may lack the data of large files that have no later change time. */
  readonly omitsUnchangedSince: number | undefined;
}

interface PlannedSegment extends Omit<Segment, 'stamps'> {
  readonly stamps: string | undefined;
  /** The segment of the last backup that has the same names, sizes and modification times. */
  readonly earlier: EarlierSegment | undefined;
  /** Its change times prove that it is unchanged, so it need not be read. */
  readonly isUnchanged: boolean;
  /** Its data may be missing from the snapshot, so it must not be read. */
  readonly isOmitted: boolean;
  /** The next backup will have to compare the content, because it cannot use change times. */
  readonly withContentDigest: boolean;
}

export async function writeSegments(source: VolumeSource, work: Work): Promise<IndexedSegment[]> {
  const segments = await planSegments(source, work);
  if (segments.some((one) => one.isOmitted && !one.isUnchanged)) throw new OmittedFileNeeded();
  const sizeOf = ({ isUnchanged, bytes }: PlannedSegment) => (isUnchanged ? 0 : bytes);
  const totalBytes = segments.reduce((sum, segment) => sum + sizeOf(segment), 0);
  const what = `reading PVC ${source.mounted.claim}`;
  const indexed: IndexedSegment[] = [];
  let doneBytes = 0;
  for (const segment of segments) {
    work.signal.throwIfAborted();
    const onRead = (bytes: number) =>
      work.onProgress?.({ what, bytes: doneBytes + Math.min(bytes, sizeOf(segment)), totalBytes });
    const stored = await storeSegment(source, { ...segment, onRead }, work);
    indexed.push({ listing: segment.listing, stamps: segment.stamps, ...stored });
    onRead(segment.bytes);
    doneBytes += sizeOf(segment);
  }
  return indexed;
}

async function planSegments(source: VolumeSource, work: Work): Promise<PlannedSegment[]> {
  const { shell, mounted, fingerprint, frozenMs = -Infinity, omitsUnchangedSince = -Infinity } = source;
  const planner = new SegmentPlanner();
  await listFiles(shell, { ...mounted, onData: (piece) => planner.push(piece) }, work);
  const settledSeconds = settledSecondsAt(frozenMs);
  // In a snapshot that is a copy of a directory, every file has a new change time.
  const withContentDigest = planner.oldestSeconds >= settledSeconds;
  const byListing = new Map(source.earlierSegments.map((segment) => [segment.listing, segment]));
  return planner.end().map((segment) => {
    const listing = fingerprint(`${segment.listing} ${segment.isLast}`);
    const stamps =
      segment.changedSeconds < settledSeconds ? fingerprint(segment.stamps) : undefined;
    const earlier = byListing.get(listing);
    const isUnchanged = stamps !== undefined && stamps === earlier?.stamps;
    const isOmitted = segment.isLargeFile && segment.changedSeconds <= omitsUnchangedSince;
    return { ...segment, listing, stamps, earlier, isUnchanged, isOmitted, withContentDigest };
  });
}

async function storeSegment(
  { shell, mounted, writer, fingerprint }: VolumeSource,
  segment: PlannedSegment & { readonly onRead: (bytes: number) => void },
  work: Work,
): Promise<Pick<IndexedSegment, 'content' | 'parts'>> {
  const { earlier } = segment;
  const reader = { ...mounted, ...segment, onData: writer.push };
  const hasSameContent = async () => {
    if (earlier?.content === undefined) return false;
    const digestOnly = { ...reader, compression: undefined, withContentDigest: true };
    const digest = await readSelection(shell, digestOnly, work);
    return digest !== undefined && fingerprint(digest) === earlier.content;
  };
  if (earlier && (segment.isUnchanged || (await hasSameContent()))) {
    const parts = await writer.reuseSegment(earlier);
    if (parts) return { content: earlier.content, parts };
  }
  if (segment.isOmitted) throw new OmittedFileNeeded();
  const digest = await readSelection(shell, reader, work);
  return { content: digest ? fingerprint(digest) : undefined, parts: await writer.endSegment() };
}
