// Tracks the live records of the log and their segments in memory, so that compaction needs no disk
// reads.
import { recordBytes, type Frame } from './log-format.ts';
import type { StoreRecord } from './store-engine.ts';

/** One file of the log. */
export interface Segment {
  readonly number: number;
  /** Where the next frame begins. */
  end: number;
  /** The number and the total size of the live records in this segment. */
  records: number;
  bytes: number;
}

interface Kept extends StoreRecord {
  readonly segment: Segment;
}

export class LiveRecords {
  /**
   * The live records by revision, in log order. A record that compaction rewrites moves to the end.
   */
  readonly #kept = new Map<number, Kept>();
  /**
   * An iterator over the records, oldest first. It is kept between calls, so that no record is
   * visited twice.
   */
  #walk = this.#kept.entries();
  #next: [number, Kept] | undefined;
  #bytes = 0;
  /** How many records there are of each size class. */
  readonly #classes: number[] = [];

  get size(): number {
    return this.#kept.size;
  }

  /** Bytes of all records that are needed. */
  get bytes(): number {
    return this.#bytes;
  }

  /** An upper bound for the total size of the `count` largest records. */
  largest(count: number): number {
    let sum = 0;
    for (let at = this.#classes.length - 1, left = count; at >= 0 && left > 0; at--) {
      const taken = Math.min(this.#classes[at] ?? 0, left);
      sum += taken * classBytes(at);
      left -= taken;
    }
    return sum;
  }

  /** The size of a record in the log; 0 if it is no longer live. */
  bytesOf(revision: number): number {
    const kept = this.#kept.get(revision);
    return kept ? recordBytes(kept) : 0;
  }

  /** Takes note of a frame that was written into a segment. */
  apply({ records, forgotten }: Pick<Frame, 'records' | 'forgotten'>, segment: Segment): void {
    for (const record of records) this.#add(record, segment);
    for (const revision of forgotten) this.#forget(revision);
  }

  /** All records, ascending revisions. */
  sorted(): StoreRecord[] {
    return [...this.#kept.values()].sort((a, b) => a.entry.revision - b.entry.revision);
  }

  /**
   * Returns the oldest live records of a segment, skipping the revisions in `except`. It collects
   * records until their size reaches `bytes`, but never exceeds `most` bytes.
   */
  oldestOf(
    segment: Segment,
    { bytes, most = Infinity }: { readonly bytes: number; readonly most?: number },
    except: ReadonlySet<number> = new Set(),
  ): StoreRecord[] {
    const found: StoreRecord[] = [];
    for (let sum = 0; sum < bytes;) {
      const next = this.#nextOldest();
      if (next?.[1].segment !== segment) break;
      const [revision, record] = next;
      const size = recordBytes(record);
      if (!except.has(revision) && sum + size > most) break;
      this.#next = undefined;
      if (except.has(revision)) continue;
      found.push(record);
      sum += size;
    }
    return found;
  }

  /**
   * Restarts the iteration at the oldest record. Call it when the records that oldestOf() returned
   * could not be written.
   */
  rewind(): void {
    this.#next = undefined;
    this.#walk = this.#kept.entries();
  }

  /** Peeks at the oldest record that oldestOf() has not returned yet. */
  #nextOldest(): [number, Kept] | undefined {
    while (!this.#next || this.#kept.get(this.#next[0]) !== this.#next[1]) {
      const { done, value } = this.#walk.next();
      if (done) {
        this.rewind();
        return undefined;
      }
      this.#next = value;
    }
    return this.#next;
  }

  #add(record: StoreRecord, segment: Segment): void {
    const { type, entry } = record;
    this.#forget(entry.revision);
    // Store only these fields, because holding the whole event would also keep its previous entry
    // in memory.
    this.#kept.set(entry.revision, { type, entry, segment });
    this.#count(segment, recordBytes(record), 1);
  }

  #forget(revision: number): void {
    const kept = this.#kept.get(revision);
    if (!kept) return;
    this.#kept.delete(revision);
    this.#count(kept.segment, -recordBytes(kept), -1);
  }

  #count(segment: Segment, bytes: number, records: 1 | -1): void {
    const at = classOf(Math.abs(bytes));
    this.#classes[at] = (this.#classes[at] ?? 0) + records;
    segment.bytes += bytes;
    segment.records += records;
    this.#bytes += bytes;
  }
}

/** The number of size classes for each power of two. */
const STEPS = 8;

/** A record's size class. The record is between 7/8 and all of the class's size. */
function classOf(bytes: number): number {
  const doublings = Math.floor(Math.log2(bytes));
  return doublings * STEPS + Math.ceil((bytes / 2 ** doublings - 1) * STEPS);
}

function classBytes(at: number): number {
  return 2 ** Math.floor(at / STEPS) * (1 + (at % STEPS) / STEPS);
}
