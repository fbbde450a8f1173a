// Groups the files of a volume into segments, each of which is archived and compressed by itself.
// The next backup reuses the parts of every segment whose files have not changed.
import { createHash } from 'node:crypto';
import { OMITTED_FILE_BYTES } from '../../../../core/api/storage/volume-disk.ts';
import type { FileSelection } from '../../../../core/volume-copy/archive-scripts.ts';
import { ContentsCounter } from '../../format/volume-contents.ts';

/** A large file is a segment by itself, and smaller ones fill segments of about this size. */
const SEGMENT_BYTES = 32 * 2 ** 20;
/** The overhead that is counted for each file, so that a segment has about 8,000 tiny files. */
const ENTRY_BYTES = 4096;

/**
 * How old a ctime must be to be reliable. Some file systems store whole seconds only, so a later
 * change could get the same ctime.
 */
const SETTLED_SECONDS = 2;

/**
 * For a snapshot taken at `frozenMs`, returns the time in seconds before which a ctime is reliable.
 */
export const reliableCtimeBefore = (frozenMs: number) =>
  Math.floor(frozenMs / 1000) - SETTLED_SECONDS;

export interface VolumeSegment extends FileSelection {
  /** A digest of names, sizes and modification times. If it differs, the segment has changed. */
  readonly listing: string;
  /**
   * Like `listing`, but the digest also covers inodes and change times, which no program can set.
   */
  readonly stamps: string;
  /** The latest change time of its files, in seconds. */
  readonly changedSeconds: number;
  /** The segment is a single file, whose data a snapshot may omit if it is old enough. */
  readonly isLargeFile: boolean;
}

interface Entry {
  /** Latin-1, because a name need not be UTF-8. */
  readonly name: string;
  readonly bytes: number;
  readonly listing: string;
  readonly stamp: string;
  readonly changedSeconds: number;
}

const RECORD = /^(\S) (\d+) (\d+) (\S+) (\S+) (\d+) (.+)$/s;

/**
 * Plans the segments from the output of `listScript`. For most files, only the name is kept in
 * memory.
 */
export class SegmentPlanner {
  /** The earliest change time of any file, in seconds. */
  oldestSeconds = Infinity;
  readonly contents = new ContentsCounter();
  #rest = '';
  readonly #large: VolumeSegment[] = [];
  readonly #small = new SegmentFiller();
  /**
   * The hard-linked files by inode. They are kept together, because tar recognizes hard links only
   * within one archive.
   */
  readonly #linked = new Map<string, Entry[]>();

  push(piece: Buffer): void {
    const records = (this.#rest + piece.toString('latin1')).split('\0');
    this.#rest = records.pop() ?? '';
    for (const record of records) this.#add(record);
  }

  /** Directories are in the last segments, so that tar sets their modes and times at the end. */
  end(): VolumeSegment[] {
    const linked = new SegmentFiller();
    for (const entries of this.#linked.values()) linked.add(entries);
    const all = [...this.#large, ...linked.end(), ...this.#small.end()];
    return all.map((segment, index) => ({ ...segment, isLast: index === all.length - 1 }));
  }

  #add(record: string): void {
    const [, type, links, inode = '', changed, modified = '', size, name] =
      RECORD.exec(record) ?? [];
    if (name === undefined) throw new Error('find printed a record that cannot be parsed');
    const bytes = type === 'f' ? Number(size) : 0;
    if (type === 'f') this.contents.addFile(name, { bytes, modified });
    const listing = `${type} ${bytes} ${modified} ${name}\0`;
    const entry = {
      name,
      bytes,
      listing,
      stamp: `${inode} ${changed}\0`,
      changedSeconds: Number(changed),
    };
    this.oldestSeconds = Math.min(this.oldestSeconds, entry.changedSeconds);
    if (type !== 'd' && links !== '1') {
      const others = this.#linked.get(inode);
      if (others) others.push({ ...entry, bytes: 0 });
      else this.#linked.set(inode, [entry]);
    } else if (bytes >= OMITTED_FILE_BYTES) {
      this.#large.push({ ...segmentOf([entry]), isLargeFile: true });
    } else this.#small.add([entry]);
  }
}

/** Names decide where a segment ends, so a new or deleted file changes only its own segment. */
class SegmentFiller {
  readonly #segments: VolumeSegment[] = [];
  #entries: Entry[] = [];
  #bytes = 0;

  add(entries: readonly Entry[]): void {
    for (const entry of entries) this.#entries.push(entry);
    const { name = '', bytes = 0 } = entries[0] ?? {};
    this.#bytes += bytes + ENTRY_BYTES;
    const isCut = fractionOf(name) < (bytes + ENTRY_BYTES) / SEGMENT_BYTES;
    if (isCut || this.#bytes > 4 * SEGMENT_BYTES) this.end();
  }

  end(): VolumeSegment[] {
    if (this.#entries.length > 0) this.#segments.push(segmentOf(this.#entries));
    this.#entries = [];
    this.#bytes = 0;
    return this.#segments;
  }
}

function segmentOf(entries: readonly Entry[]): VolumeSegment {
  const joined = (format: (entry: Entry) => string) =>
    Buffer.from(entries.map(format).join(''), 'latin1');
  const digest = (bytes: Buffer) => createHash('sha256').update(bytes).digest('hex');
  return {
    names: joined(({ name }) => `${name}\0`),
    isLast: false,
    isLargeFile: false,
    bytes: entries.reduce((sum, { bytes }) => sum + bytes, 0),
    listing: digest(joined(({ listing }) => listing)),
    stamps: digest(joined(({ listing, stamp }) => listing + stamp)),
    changedSeconds: entries.reduce(
      (latest, entry) => Math.max(latest, entry.changedSeconds),
      -Infinity,
    ),
  };
}

/** Spreads names evenly between 0 and 1 (FNV-1a, mixed once more). */
function fractionOf(name: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < name.length; at++) hash = Math.imul(hash ^ name.charCodeAt(at), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 15), 0x85ebca6b);
  return ((hash ^ (hash >>> 13)) >>> 0) / 2 ** 32;
}
