// Corrects the entries of `restic dump` by those of `restic ls`. A dump has each hard link as a
// copy, and leaves a FIFO or a device out, or has it as an empty file. Pure.
import { fromByteString } from '../../format/file-paths.ts';
import type { BackupArchiveEntry, Visitor } from '../../format/visit-archive.ts';

interface ListedFile {
  readonly bytes: number | undefined;
  /** Equal for the hard links of one file. */
  readonly identity: string | undefined;
}

/**
 * The listing replaces the bytes of a name that are not UTF-8, so several files can have one key.
 * Their order tells them apart, because it is the same in the dump.
 */
const keyOf = (path: string) => fromByteString(path).replaceAll(/\uFFFD+/g, '\uFFFD');

const IDENTITY_FIELDS = ['inode', 'size', 'mtime', 'ctime'].map(
  (name) => new RegExp(`[{,]"${name}":([^,}]+)`),
);

/**
 * Takes the inode from the line of the listing, because it may be too large for a number. The times
 * tell files apart if an inode was used again during the backup.
 */
function identityOf(line: string): string | undefined {
  const fields = IDENTITY_FIELDS.map((pattern) => pattern.exec(line)?.[1]);
  return fields.includes(undefined) ? undefined : fields.join();
}

export class ListedFiles {
  readonly #begin: Visitor;
  readonly #files = new Map<string, ListedFile[]>();
  readonly #special = new Set<string>();
  /** The path under which each file was first extracted, by its identity. */
  readonly #extracted = new Map<string, string>();

  constructor(begin: Visitor) {
    this.#begin = begin;
  }

  /** Passes a FIFO or a device on at once. */
  addListed(entry: BackupArchiveEntry, line: string): void {
    const { path, type, bytes } = entry;
    if (type === 'directory' || type === 'symlink') return;
    const key = keyOf(path);
    if (type === 'file') {
      const file = { bytes, identity: identityOf(line) };
      this.#files.set(key, [...(this.#files.get(key) ?? []), file]);
    } else {
      this.#special.add(key);
      this.#begin(entry);
    }
  }

  readonly beginDumped: Visitor = (entry) => {
    const { path, root, type, bytes } = entry;
    if (type !== 'file') return this.#begin(entry);
    const key = keyOf(path);
    const namesakes = this.#files.get(key) ?? [];
    const listed = namesakes[0]?.bytes === bytes ? namesakes.shift() : undefined;
    if (!listed && bytes === 0 && this.#special.has(key)) return undefined;
    const first = listed?.identity && this.#extracted.get(listed.identity);
    if (first)
      return this.#begin({ ...entry, type: 'link', linkName: first.slice(root.length + 1) });
    const sink = this.#begin({ ...entry, hasHolesAsZeros: true });
    if (sink && listed?.identity) this.#extracted.set(listed.identity, path);
    return sink;
  };
}
