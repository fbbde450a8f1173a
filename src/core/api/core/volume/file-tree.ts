// Finds overlapping file paths in a volume without comparing all pairs.

export interface VolumeFile {
  readonly path: string;
  /** Where the file comes from; empty when the volume has only one source. */
  readonly source: string;
}

interface Placed {
  readonly file: VolumeFile;
  /** The insertion index. */
  readonly order: number;
}

interface Folder {
  readonly folders: Map<string, Folder>;
  /** `own` has the files at exactly this path, and `below` has the files under it. */
  readonly own: Placed[];
  readonly below: Placed[];
}

const newFolder = (): Folder => ({ folders: new Map(), own: [], below: [] });

/** The most overlaps that are reported for a volume. More would not fit in the response headers. */
const OVERLAPS_MAX = 100;

/** The files of a volume by their paths. */
export class FileTree {
  readonly #root = newFolder();
  #count = 0;
  #left = OVERLAPS_MAX;

  /**
   * Adds a file, and returns the earlier files whose path is the same, an ancestor or a descendant,
   * in order. Stops returning overlaps once the volume has reached its limit.
   */
  add(file: VolumeFile): VolumeFile[] {
    const limit = this.#left;
    if (file.path === '' || limit === 0) return [];
    const placed = { file, order: this.#count++ };
    const found: Placed[] = [];
    let folder = this.#root;
    for (const name of file.path.split('/')) {
      for (const above of folder.own.slice(0, limit)) found.push(above);
      folder.below.push(placed);
      const next = folder.folders.get(name) ?? newFolder();
      folder.folders.set(name, next);
      folder = next;
    }
    found.push(...folder.own.slice(0, limit), ...folder.below.slice(0, limit));
    folder.own.push(placed);
    const first = found.sort((a, b) => a.order - b.order).slice(0, limit);
    this.#left -= first.length;
    return first.map((other) => other.file);
  }
}
