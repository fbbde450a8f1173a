// `backup extract --to`: copies files from a backup into a folder of this machine.
import { errorMessage, OrdinalError, systemErrorCode } from '../../../core/base/errors.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { displayPath, tidyPath } from '../format/file-paths.ts';
import type { BackupArchiveEntry, Visitor } from '../format/visit-archive.ts';
import {
  openFiles,
  visitSelected,
  type BackupFiles,
  type OpenFilesOptions,
} from './backup-files.ts';
import { EntryRefusedError, TargetFolder } from './target-folder.ts';

export interface ExtractionResult {
  readonly backup: string;
  /** How many files and links were created. */
  readonly files: number;
}

/**
 * Extracts all that it can, and reports each entry that it leaves out. Throws OrdinalError
 * `ORD_BACKUP_EXTRACT` if there was one, apart from FIFOs and devices, which have no data.
 */
export async function extractFiles(
  source: OpenFilesOptions,
  folder: string,
  work: OperationContext,
): Promise<ExtractionResult> {
  const files = await openFiles(source, work);
  let extraction: Extraction | undefined;
  try {
    extraction = new Extraction(new TargetFolder(folder), work);
    await visitSelected(files, source, extraction.add);
    await extraction.addOrphanedLinks(files);
  } catch (error) {
    extraction?.target.removeUnfinished();
    if (error instanceof OrdinalError && error.code === 'ORD_INTERRUPTED') {
      const action = `${folder} is incomplete; extract again into an empty folder`;
      throw new OrdinalError(error.code, error.message, { action });
    }
    if (error instanceof OrdinalError || systemErrorCode(error) === undefined) throw error;
    const action = 'specify a folder that you may write to, and that has enough free space';
    throw new OrdinalError(
      'ORD_BACKUP_EXTRACT',
      `cannot extract to ${folder}: ${errorMessage(error)}`,
      { action, cause: error },
    );
  }
  const { created, refused } = extraction;
  if (refused === 0) return { backup: files.backup, files: created };
  const message = `${refused} of the entries of ${files.backup} could not be extracted to ${folder}, and ${created} could`;
  const action = 'see the reasons above; for a file that already exists, use an empty folder';
  throw new OrdinalError('ORD_BACKUP_EXTRACT', message, { action });
}

class Extraction {
  created = 0;
  refused = 0;
  readonly target: TargetFolder;
  readonly #work: OperationContext;
  readonly #files = new Set<string>();
  /** Maps the path of each file that was not extracted to the hard links that point to it. */
  readonly #orphans = new Map<string, string[]>();

  constructor(target: TargetFolder, work: OperationContext) {
    this.target = target;
    this.#work = work;
  }

  readonly add: Visitor = (entry) => {
    try {
      return this.#create(entry);
    } catch (error) {
      if (!(error instanceof EntryRefusedError)) throw error;
      this.#refuse(entry.path, error.message);
      return undefined;
    }
  };

  /**
   * Extracts the hard links whose target was not selected. The archive is read again, because it
   * stores the data only under the file's first name.
   */
  async addOrphanedLinks(files: BackupFiles): Promise<void> {
    if (this.#orphans.size === 0) return;
    const orphans = new Map(this.#orphans);
    await files.visit([...orphans.keys()], (entry) => {
      const paths = orphans.get(entry.path) ?? [];
      if (entry.type === 'link' || entry.type === 'directory') return undefined;
      orphans.delete(entry.path);
      let sink: ReturnType<Visitor>;
      let first = '';
      for (const path of paths) {
        if (sink) this.#link(path, first);
        else {
          sink = this.add({ ...entry, path });
          first = path;
        }
      }
      return sink;
    });
    for (const path of [...orphans.values()].flat()) {
      this.#refuse(path, 'it is a hard link to a file that its volume does not contain');
    }
  }

  #create(entry: BackupArchiveEntry): ReturnType<Visitor> {
    const { path, type, root, linkName } = entry;
    if (type === 'file') {
      const sink = this.target.addFile(entry);
      this.#files.add(path);
      this.created++;
      return sink;
    }
    if (type === 'directory') this.target.addDirectory(path);
    else if (type === 'symlink') {
      this.target.addSymbolicLink(entry);
      this.created++;
    } else if (type === 'link') {
      const original = tidyPath(`${root}/${linkName}`);
      if (this.#files.has(original)) this.#link(path, original);
      else this.#orphans.set(original, [...(this.#orphans.get(original) ?? []), path]);
    } else this.#work.warn(`${displayPath(path)} is left out, because it is a FIFO or a device`);
    return undefined;
  }

  #link(path: string, original: string): void {
    try {
      this.target.addHardLink(path, original);
      this.created++;
    } catch (error) {
      if (!(error instanceof EntryRefusedError)) throw error;
      this.#refuse(path, error.message);
    }
  }

  #refuse(path: string, reason: string): void {
    this.refused++;
    this.#work.warn(`${displayPath(path)} was not extracted: ${reason}`);
  }
}
