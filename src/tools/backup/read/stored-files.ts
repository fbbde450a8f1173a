// Looks at single files in the volumes of a backup. It reads no further than it has to.
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import type { StoredVolumeFiles } from '../format/backup-format.ts';
import type { Visitor } from '../format/visit-archive.ts';
import type { ReadBackup } from './read-backup.ts';

interface StoredVolume {
  readonly backup: ReadBackup;
  readonly volume: StoredVolumeFiles;
}

const root = 'volume';
/** A backup is untrusted input, and the longest file that is read has about 32 KiB. */
const TEXT_LENGTH_MAX = 256 * 1024;
const PATHS_MAX = 1000;

/** Returns the path of the first file that is wanted, which is relative to the volume. */
export async function findStoredFile(
  { backup, volume }: StoredVolume,
  isWanted: (path: string) => boolean,
  work: OperationContext,
): Promise<string | undefined> {
  const stop = new AbortController();
  let found: string | undefined;
  const begin: Visitor = ({ type, path }) => {
    const relative = path.slice(root.length + 1);
    if (found === undefined && type === 'file' && isWanted(relative)) {
      found = relative;
      stop.abort();
    }
    return undefined;
  };
  const untilFound = { ...work, signal: AbortSignal.any([work.signal, stop.signal]) };
  try {
    await backup.reader.visit(volume, { root, paths: [root], begin, needsData: false }, untilFound);
  } catch (error) {
    work.signal.throwIfAborted();
    if (found === undefined) throw error;
  }
  return found;
}

/** Returns the paths of the files that are wanted. It passes through the whole volume. */
export async function listStoredFiles(
  stored: StoredVolume,
  isWanted: (path: string) => boolean,
  work: OperationContext,
): Promise<string[]> {
  const paths: string[] = [];
  await findStoredFile(stored, (path) => isWanted(path) && paths.push(path) >= PATHS_MAX, work);
  return paths;
}

/** Returns the start of the file. */
export async function readStoredText(
  { backup, volume }: StoredVolume,
  relative: string,
  work: OperationContext,
): Promise<string> {
  const path = `${root}/${relative}`;
  let text = '';
  const write = (piece: Buffer) => {
    text += piece.toString('latin1', 0, TEXT_LENGTH_MAX - text.length);
  };
  const begin: Visitor = (entry) => (entry.path === path ? { write, end() {} } : undefined);
  await backup.reader.visit(volume, { root, paths: [path], begin, needsData: true }, work);
  return text;
}
