// The files that can really be got out of the backups in a location.
import { rmSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OrdinalError } from '../../../src/core/base/errors.ts';
import { operationContextOf } from '../../../src/core/volume-copy/operation-context.ts';
import { openFiles, type OpenFilesOptions } from '../../../src/tools/backup/files/backup-files.ts';
import { extractFiles } from '../../../src/tools/backup/files/extract-files.ts';
import { openLocation } from '../../../src/tools/backup/storage/open-location.ts';
import { countedFile, filesIn, type CountedFiles } from './data-ledger.ts';

export async function backedUpFiles(
  location: string,
  environment: Record<string, string | undefined> = {},
): Promise<CountedFiles> {
  const files: string[] = [];
  for (const name of await (await openLocation(location, environment)).place.list()) {
    const source = { from: `${location}/${name}`, environment, allowFailed: true };
    // A backup that is damaged or unfinished has nothing.
    files.push(...((await filesOf(source).catch(unlessRefused)) ?? []));
  }
  return files;
}

function unlessRefused(error: unknown): undefined {
  if (!(error instanceof OrdinalError)) throw error;
  return undefined;
}

async function filesOf(source: OpenFilesOptions): Promise<CountedFiles> {
  const links: string[] = [];
  // `PVC`, or `NAMESPACE/PVC` in a backup of several namespaces.
  const roots = new Set<string>();
  const decoded = (bytes: string) => Buffer.from(bytes, 'latin1').toString();
  // This reads all of the backup. An extraction refuses the links that lead out of a volume.
  await (
    await openFiles(source, operationContextOf({}))
  ).visit([], ({ type, path, root, linkName }) => {
    if (path !== root) roots.add(decoded(root));
    if (type === 'symlink')
      links.push(countedFile(decoded(path.slice(root.length + 1)), decoded(linkName)));
    return undefined;
  });
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-ledger-'));
  try {
    await extractFiles(source, folder, operationContextOf({})).catch(unlessRefused);
    return [...links, ...[...roots].flatMap((root) => filesIn(join(folder, root)))];
  } finally {
    rmSync(folder, { recursive: true });
  }
}
