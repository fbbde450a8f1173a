// `ordinal restore --list-files` and `--extract-to`, which need no cluster.
import { openFiles, visitSelected, type StoredEntry } from '../tools/backup/files/backup-files.ts';
import { extractFiles } from '../tools/backup/files/extract-files.ts';
import { textOf } from '../tools/backup/files/file-paths.ts';
import { workOf } from '../core/volume-copy/work.ts';
import { printUntrusted as print } from './print-untrusted.ts';
import { untilInterrupted, warn } from './until-interrupted.ts';

export interface FileOptions {
  readonly listFiles?: boolean;
  readonly extractTo?: string;
  readonly path?: readonly string[];
  readonly namespace?: string | undefined;
  readonly identity?: readonly string[];
  readonly allowFailed?: boolean | undefined;
}

export async function readFiles(from: string, set: string | undefined, options: FileOptions) {
  const { path: paths, identity: identityFiles, extractTo } = options;
  const source = { ...options, from, set, paths, identityFiles, environment: process.env };
  const work = workOf({ signal: untilInterrupted(), warn });
  if (extractTo !== undefined) {
    const { backup, files } = await extractFiles(source, extractTo, work);
    return print(`extracted ${files} file${files === 1 ? '' : 's'} of ${backup} to ${extractTo}\n`);
  }
  const files = await openFiles(source, work);
  print(`The files of ${files.backup}:\n`);
  await visitSelected(files, source, (entry) => {
    print(lineOf(entry));
    return undefined;
  });
}

/** A volume may have millions of files, so each is printed at once, in columns of a fixed width. */
function lineOf({ path, root, type, bytes, linkName, attributes }: StoredEntry): string {
  const modified = new Date(Number.parseFloat(attributes.mtime) * 1000);
  const time = Number.isNaN(modified.getTime()) ? '' : modified.toISOString().replace(/\.\d+/, '');
  const endings: Partial<Record<typeof type, string>> = {
    directory: '/',
    symlink: ` -> ${linkName}`,
    link: ` (a hard link to ${linkName.replace(/^\./, () => root)})`,
  };
  const size = type === 'file' ? `${bytes ?? ''}` : '';
  return `${size.padStart(13)}  ${time.padEnd(20)}  ${textOf(path + (endings[type] ?? ''))}\n`;
}
