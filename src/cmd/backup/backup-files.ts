// `ordinal backup files` and `extract`, which need no cluster.
import { countWithNoun } from '../../core/base/pure/text.ts';
import { operationContextOf } from '../../core/volume-copy/operation-context.ts';
import { openFiles, visitSelected } from '../../tools/backup/files/backup-files.ts';
import { extractFiles } from '../../tools/backup/files/extract-files.ts';
import { displayPath, fromByteString } from '../../tools/backup/format/file-paths.ts';
import type { BackupArchiveEntry } from '../../tools/backup/format/visit-archive.ts';
import {
  batchPrinter,
  printJson,
  printUntrusted as print,
  type OutputOption,
} from '../print-untrusted.ts';
import { untilInterrupted, warn } from '../until-interrupted.ts';
import { sameCommandForBackup } from './source-options.ts';

export interface FileOptions extends OutputOption {
  readonly path?: readonly string[];
  readonly namespace?: string | undefined;
  readonly identity?: readonly string[];
  readonly allowFailed?: boolean | undefined;
}

const sourceOf = (from: string, set: string | undefined, options: FileOptions) => ({
  ...options,
  from,
  set,
  commandFor: sameCommandForBackup(from),
  paths: options.path,
  identityFiles: options.identity,
  environment: process.env,
});

const newWork = () => operationContextOf({ signal: untilInterrupted(), warn });

export async function extract(
  from: string,
  set: string | undefined,
  { to, ...options }: FileOptions & { readonly to: string },
) {
  const { backup, files } = await extractFiles(sourceOf(from, set, options), to, newWork());
  if (options.output === 'json') printJson({ backup, files, to });
  else print(`extracted ${countWithNoun(files, 'file')} of ${backup} to ${to}\n`);
}

/** Prints the files of a backup as they are read, because a volume may have millions. */
export async function printFiles(from: string, set: string | undefined, options: FileOptions) {
  const source = sourceOf(from, set, options);
  const files = await openFiles({ ...source, isListing: true }, newWork());
  const isJson = options.output === 'json';
  print(
    isJson
      ? `{"backup":${JSON.stringify(files.backup)},"files":[`
      : `The files of ${files.backup}:\n`,
  );
  let separator = '\n';
  const lines = batchPrinter();
  try {
    await visitSelected(files, source, (entry) => {
      lines.add(isJson ? separator + jsonOf(entry) : lineOf(entry));
      separator = ',\n';
      return undefined;
    });
  } finally {
    lines.flush();
  }
  if (isJson) print('\n]}\n');
}

/** Formatting a date is slow, and files that follow each other often have the same one. */
let lastModified = { second: NaN, text: '' };

function modifiedOf({ attributes }: BackupArchiveEntry): string {
  const second = Math.floor(Number.parseFloat(attributes.mtime));
  if (second !== lastModified.second) {
    const date = new Date(second * 1000);
    const text = Number.isNaN(date.getTime()) ? '' : date.toISOString().replace(/\.\d+/, '');
    lastModified = { second, text };
  }
  return lastModified.text;
}

const targetOf = ({ type, root, linkName }: BackupArchiveEntry) =>
  type === 'link' ? linkName.replace(/^\./, () => root) : linkName;

function jsonOf(entry: BackupArchiveEntry): string {
  const { path, type, bytes } = entry;
  const target = fromByteString(targetOf(entry)) || undefined;
  const modified = modifiedOf(entry);
  const json = JSON.stringify({ path: fromByteString(path), type, bytes, modified, target });
  // JSON may contain DEL and the C1 controls unescaped, but the printer would replace them.
  return json.replaceAll(/\p{Cc}/gu, (control) => `\\u00${control.charCodeAt(0).toString(16)}`);
}

function lineOf(entry: BackupArchiveEntry): string {
  const { path, type, bytes } = entry;
  const size = type === 'file' ? `${bytes ?? ''}` : '';
  return `${size.padStart(13)}  ${modifiedOf(entry).padEnd(20)}  ${displayPath(path + endingOf(entry))}\n`;
}

function endingOf(entry: BackupArchiveEntry): string {
  if (entry.type === 'symlink') return ` -> ${targetOf(entry) || '?'}`;
  if (entry.type === 'link') return ` (a hard link to ${targetOf(entry)})`;
  return entry.type === 'directory' ? '/' : '';
}
