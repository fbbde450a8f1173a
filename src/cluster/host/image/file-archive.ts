// Tar archives of this machine's files, in memory, without their owners and times.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { ARCHIVE_END, dataPadding, encodeEntry } from '../../../core/archive/tar-encode.ts';

/** An entry without content is a folder. */
export interface ArchiveEntry {
  readonly name: string;
  readonly mode: number;
  readonly content?: Buffer;
}

/** The archive entries for a file, or for a folder's whole content, stored under `name`. */
export function filesOf(name: string, path: string): ArchiveEntry[] {
  const stats = statSync(path);
  if (stats.isDirectory()) {
    return readdirSync(path).flatMap((inner) => filesOf(`${name}/${inner}`, join(path, inner)));
  }
  return [{ name, mode: stats.mode & 0o100 ? 0o755 : 0o644, content: readFileSync(path) }];
}

/** Builds a tar archive of the entries and their parent folders. */
export function archiveOf(entries: readonly ArchiveEntry[]): Buffer {
  const all = new Map(entries.map((entry) => [entry.name, entry]));
  for (const { name } of all.values()) {
    const folder = posix.dirname(name);
    if (folder !== '.' && !all.has(folder)) all.set(folder, { name: folder, mode: 0o755 });
  }
  const sorted = [...all.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  const blocks = sorted.flatMap(({ name, mode, content }) => {
    const attributes = { mode, uid: 0, gid: 0, mtime: '0' };
    const common = { name: Buffer.from(name).toString('latin1'), attributes };
    if (!content) return [encodeEntry({ ...common, type: 'directory' })];
    const size = content.length;
    return [encodeEntry({ ...common, type: 'file', size }), content, dataPadding(size)];
  });
  return Buffer.concat([...blocks, ARCHIVE_END]);
}
