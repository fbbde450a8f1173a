// Backs up the files of a volume, and transfers only the segments that have changed.
import { repeatIfBroken } from '../../../../core/volume-copy/broken-script.ts';
import type { Shell } from '../../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import {
  listFiles,
  prepareSelection,
  type MountedVolume,
  type PreparedSelection,
  type VolumeReadRequest,
} from '../../../../core/volume-copy/volume-archive.ts';
import type { VolumeContents } from '../../format/volume-contents.ts';
import type { EarlierSegment, Fingerprint, IndexedSegment } from '../../format/volume-index.ts';
import { OmittedFileNeeded } from '../snapshots/omitted-files.ts';
import type { PartWriter } from './part-writer.ts';
import { SegmentPlanner, reliableCtimeBefore, type VolumeSegment } from './volume-segments.ts';

/** The script of the next segment is started when this much of a segment is left to read. */
const PREPARE_BYTES = 48 * 2 ** 20;

export interface VolumeSource {
  readonly shell: Shell;
  readonly mounted: MountedVolume;
  /** The result of `listVolume`, if that has been called already. */
  readonly listing?: Promise<SegmentPlanner> | undefined;
  readonly writer: PartWriter;
  readonly fingerprint: Fingerprint;
  readonly earlierSegments: readonly EarlierSegment[];
  /**
   * When the file system was frozen for its snapshot. If undefined, change times cannot be used to
   * detect unchanged files.
   */
  readonly frozenMs: number | undefined;
  /** A ctime. The snapshot may lack the data of large files that have not changed since then. */
  readonly omitsUnchangedSince: number | undefined;
}

interface PlannedSegment extends Omit<VolumeSegment, 'stamps'> {
  readonly stamps: string | undefined;
  /** The segment of the last backup that has the same names, sizes and modification times. */
  readonly earlier: EarlierSegment | undefined;
  /** The segment's change times prove that it is unchanged, so it need not be read. */
  readonly isUnchanged: boolean;
  /** The segment's data may be missing from the snapshot, so it must not be read. */
  readonly isOmitted: boolean;
  /** The next backup will have to compare the content, because it cannot use change times. */
  readonly withContentDigest: boolean;
}

export interface WrittenVolume {
  readonly segments: readonly IndexedSegment[];
  /** Absent if its files were not listed. */
  readonly contents?: VolumeContents;
}

export async function writeSegments(
  source: VolumeSource,
  work: OperationContext,
): Promise<WrittenVolume> {
  const { segments, contents } = await planSegments(source, work);
  if (segments.some((segment) => segment.isOmitted && !segment.isUnchanged))
    throw new OmittedFileNeeded();
  const sizeOf = ({ isUnchanged, bytes }: PlannedSegment) => (isUnchanged ? 0 : bytes);
  const totalBytes = segments.reduce((sum, segment) => sum + sizeOf(segment), 0);
  const what = `reading PVC ${source.mounted.claim}`;
  const indexed: IndexedSegment[] = [];
  const prepared = new Map<PlannedSegment, PreparedSelection>();
  let doneBytes = 0;
  const onRead = (index: number, bytes: number) => {
    const segment = segments[index]!;
    const next = segments[index + 1];
    const size = sizeOf(segment);
    work.onProgress?.({ what, bytes: doneBytes + Math.min(bytes, size), totalBytes });
    const isAlmostRead = prepared.has(segment) && size - bytes <= PREPARE_BYTES;
    if (isAlmostRead && next && isCertainToBeRead(next)) prepare(index + 1);
  };
  const readerOf = (index: number) => ({
    ...source.mounted,
    ...segments[index]!,
    onData: source.writer.push,
    onRead: (bytes: number) => onRead(index, bytes),
  });
  const prepare = (index: number) => {
    const segment = segments[index]!;
    const selection =
      prepared.get(segment) ?? prepareSelection(source.shell, readerOf(index), work);
    prepared.set(segment, selection);
    return selection;
  };
  try {
    for (const [index, segment] of segments.entries()) {
      work.signal.throwIfAborted();
      let stored = await reuseSegment(source, readerOf(index), work);
      if (!stored) {
        if (segment.isOmitted) throw new OmittedFileNeeded();
        const digest = await repeatIfBroken(async (isRepeated) => {
          if (isRepeated) await source.writer.discardSegment();
          return await prepare(index)
            .read()
            .finally(() => prepared.delete(segment));
        });
        const content = digest ? source.fingerprint(digest) : undefined;
        stored = { content, parts: await source.writer.endSegment() };
      }
      indexed.push({ listing: segment.listing, stamps: segment.stamps, ...stored });
      onRead(index, segment.bytes);
      doneBytes += sizeOf(segment);
    }
  } finally {
    for (const selection of prepared.values()) await selection.cancel();
  }
  return { segments: indexed, contents };
}

const isCertainToBeRead = ({ isUnchanged, earlier }: PlannedSegment) =>
  !isUnchanged && earlier?.content === undefined;

export async function listVolume(
  shell: Shell,
  volume: MountedVolume,
  work: OperationContext,
): Promise<SegmentPlanner> {
  return await repeatIfBroken(async () => {
    const planner = new SegmentPlanner();
    await listFiles(shell, { ...volume, onData: (piece) => planner.push(piece) }, work);
    return planner;
  });
}

async function planSegments(source: VolumeSource, work: OperationContext) {
  const { fingerprint, frozenMs = -Infinity, omitsUnchangedSince = -Infinity } = source;
  const planner = await (source.listing ?? listVolume(source.shell, source.mounted, work));
  const settledSeconds = reliableCtimeBefore(frozenMs);
  // In a snapshot that is a copy of a directory, every file has a new change time.
  const withContentDigest = planner.oldestSeconds >= settledSeconds;
  const byListing = new Map(source.earlierSegments.map((segment) => [segment.listing, segment]));
  const segments = planner.end().map((segment): PlannedSegment => {
    const listing = fingerprint(`${segment.listing} ${segment.isLast}`);
    const stamps =
      segment.changedSeconds < settledSeconds ? fingerprint(segment.stamps) : undefined;
    const earlier = byListing.get(listing);
    const isUnchanged = stamps !== undefined && stamps === earlier?.stamps;
    const isOmitted = segment.isLargeFile && segment.changedSeconds <= omitsUnchangedSince;
    return { ...segment, listing, stamps, earlier, isUnchanged, isOmitted, withContentDigest };
  });
  return { segments, contents: planner.contents.result() };
}

/**
 * Reuses the segment from the last backup. Returns undefined if the segment has changed, or if one
 * of its parts is damaged.
 */
async function reuseSegment(
  { shell, writer, fingerprint }: VolumeSource,
  reader: PlannedSegment & VolumeReadRequest,
  work: OperationContext,
): Promise<Pick<IndexedSegment, 'content' | 'parts'> | undefined> {
  const { earlier } = reader;
  if (!earlier || isCertainToBeRead(reader)) return undefined;
  if (!reader.isUnchanged) {
    const digestOnly = { ...reader, compression: undefined, withContentDigest: true };
    const digest = await repeatIfBroken(() => prepareSelection(shell, digestOnly, work).read());
    if (digest === undefined || fingerprint(digest) !== earlier.content) return undefined;
  }
  const parts = await writer.reuseSegment(earlier);
  return parts && { content: earlier.content, parts };
}
