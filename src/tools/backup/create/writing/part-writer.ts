// Writes the compressed archive of a volume in parts, several at once. A part that the last backup
// has is checked and taken from there.
import {
  ENCRYPTED_SUFFIX,
  indexFile,
  partFile,
  sha256,
  type VolumeName,
} from '../../format/backup-format.ts';
import type { BackupDraft, BackupFileReference } from '../../format/backup-location.ts';
import type { Encryption } from '../../format/encryption.ts';
import { PartCutter } from '../../format/part-cutter.ts';
import type { WriteTotals, VolumeWriter } from '../../format/volume-data.ts';
import type {
  EarlierSegment,
  Fingerprint,
  IndexedPart,
  IndexedSegment,
  PreviousBackup,
} from '../../format/volume-index.ts';
import type { DeferredTasks } from './deferred-tasks.ts';

/** Each part in flight is in memory, with at most 16 MiB. */
const WRITES_MAX = 4;
/** The volumes that are written at once share that limit. Each may exceed it by one part. */
const writesOfDraft = new WeakMap<BackupDraft, Set<Promise<void>>>();

export interface BackupOutput extends PartWriterOptions {
  /** The name of the new backup. */
  readonly backup: string;
  readonly volumes: VolumeWriter;
  /** Receives the excluded paths that each PVC lacks, by `namespace/name`. */
  readonly unmatchedExclusions: Map<string, readonly string[]>;
}

export interface PartWriterOptions extends WriteTotals {
  readonly draft: BackupDraft;
  readonly earlier: PreviousBackup | undefined;
  readonly encryption: Encryption | undefined;
  /** Receives the digests of a volume's files when the volume is complete. */
  readonly sums: Map<string, string>;
  /** Deferred tasks, which are started when the backup begins to wait for the cluster. */
  readonly idleWork?: DeferredTasks;
  /**
   * Collects cleanup tasks that may overlap with the last steps of the backup. The backup waits for
   * them before it ends.
   */
  readonly cleanups?: Promise<void>[];
  /** Called when the data of a volume starts to be read. */
  readonly onVolume?: () => void;
}

export interface PartSource {
  readonly volume: VolumeName;
  readonly fingerprint: Fingerprint;
  readonly earlierSegments: readonly EarlierSegment[];
}

export class PartWriter {
  /** The parts of the last backup that turned out to be missing or damaged. */
  readonly damaged = new Set<string>();
  readonly #source: PartSource;
  readonly #output: PartWriterOptions;
  readonly #earlierParts: ReadonlyMap<string, BackupFileReference>;
  readonly #cutter = new PartCutter();
  readonly #running = new Set<Promise<void>>();
  readonly #allWrites: Set<Promise<void>>;
  /** The digest of each part, once it is stored. */
  readonly #digests: string[] = [];
  #segmentParts: IndexedPart[] = [];
  #count = 0;
  /** The size of each part that had to be written. */
  readonly #newBytes: number[] = [];
  #failed: { readonly error: unknown } | undefined;

  constructor(source: PartSource, output: PartWriterOptions) {
    this.#source = source;
    this.#output = output;
    this.#allWrites = writesOfDraft.get(output.draft) ?? new Set();
    writesOfDraft.set(output.draft, this.#allWrites);
    const parts = source.earlierSegments.flatMap((segment) => segment.parts);
    this.#earlierParts = new Map(parts.map((part) => [part.id, part]));
  }

  readonly push = async (piece: Buffer): Promise<void> => {
    for (const part of this.#cutter.push(piece)) await this.#add(part);
  };

  /** Returns the parts of what was pushed since the last segment. They may still be in flight. */
  async endSegment(): Promise<IndexedPart[]> {
    for (const part of this.#cutter.end()) await this.#add(part);
    return this.#segmentParts.splice(0);
  }

  /** Discards the data that was pushed since the end of the last segment. */
  async discardSegment(): Promise<void> {
    await this.#drain();
    this.#cutter.end();
    await this.#discardFrom(this.#count - this.#segmentParts.splice(0).length);
  }

  /** Takes all parts of a segment from the last backup, or none if one of them is damaged. */
  async reuseSegment({ parts }: EarlierSegment): Promise<IndexedPart[] | undefined> {
    const first = this.#count;
    let isIntact = true;
    for (const part of parts) {
      const index = this.#count++;
      await this.#begin(async () => {
        if (!(await this.#reuse(index, part))) isIntact = false;
      });
    }
    await this.#drain();
    if (isIntact) return parts.map(({ id, bytes }) => ({ id, bytes }));
    await this.#discardFrom(first);
    return undefined;
  }

  /** Adds the volume to the backup. Returns the size of its parts. */
  async finish(segments: readonly IndexedSegment[]): Promise<number> {
    await this.#drain();
    const { draft, sums, written } = this.#output;
    const file = indexFile(this.#source.volume);
    const index = JSON.stringify(segments);
    await draft.write(file, Buffer.from(index));
    sums.set(file, sha256(index));
    for (const [at, digest] of this.#digests.entries()) sums.set(this.#fileOf(at), digest);
    const bytes = segments.flatMap(({ parts }) => parts).reduce((sum, part) => sum + part.bytes, 0);
    written.bytes += bytes;
    written.newBytes += this.#newBytes.reduce((sum, one) => sum + one, 0);
    return bytes;
  }

  /** Leaves nothing of the volume in the backup. */
  async abandon(): Promise<void> {
    await Promise.all(this.#running);
    await this.#discardFrom(0);
  }

  async #add(part: Buffer): Promise<void> {
    const { draft, earlier, encryption } = this.#output;
    const index = this.#count++;
    const digest = sha256(part);
    const id = this.#source.fingerprint(digest);
    this.#segmentParts.push({ id, bytes: part.length });
    // Without encryption, a part is found by its digest in any volume of the earlier backup, even
    // if that backup has no index.
    const file = earlier?.files.get(digest);
    const plain =
      earlier && file !== undefined ? { backup: earlier.backup, file, digest } : undefined;
    const known = encryption ? this.#earlierParts.get(id) : plain;
    await this.#begin(async () => {
      if (known && (await this.#reuse(index, known))) return;
      const content = encryption ? await encryption.encrypt(part) : part;
      await draft.write(this.#fileOf(index), content);
      this.#digests[index] = encryption ? sha256(content) : digest;
      this.#newBytes[index] = part.length;
    });
  }

  async #reuse(index: number, from: BackupFileReference): Promise<boolean> {
    if (this.damaged.has(from.file)) return false;
    const isReused = await this.#output.draft.reuse(this.#fileOf(index), from);
    if (isReused) this.#digests[index] = from.digest;
    else this.damaged.add(from.file);
    return isReused;
  }

  async #begin(task: () => Promise<void>): Promise<void> {
    const one = task()
      .catch((error: unknown) => void (this.#failed ??= { error }))
      .finally(() => {
        this.#running.delete(one);
        this.#allWrites.delete(one);
      });
    this.#running.add(one);
    this.#allWrites.add(one);
    while (this.#allWrites.size >= WRITES_MAX) await Promise.race(this.#allWrites);
    if (this.#failed) throw this.#failed.error;
  }

  async #drain(): Promise<void> {
    await Promise.all(this.#running);
    if (this.#failed) throw this.#failed.error;
  }

  async #discardFrom(first: number): Promise<void> {
    while (this.#count > first) await this.#output.draft.discard(this.#fileOf(--this.#count));
    this.#digests.length = first;
    this.#newBytes.length = first;
  }

  #fileOf(index: number): string {
    return partFile(this.#source.volume, index) + (this.#output.encryption ? ENCRYPTED_SUFFIX : '');
  }
}
