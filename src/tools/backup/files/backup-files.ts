// Finds a backup without a cluster, and reads the files of its volumes.
import type { TarEntry } from '../../../core/archive/tar-entry.ts';
import { TarReader } from '../../../core/archive/tar-reader.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import type { Environment } from '../../../core/client/connection/proxy.ts';
import { decompress } from '../../../core/volume-copy/decompress.ts';
import { listOf } from '../../../core/volume-copy/plan/tar-messages.ts';
import type { Work } from '../../../core/volume-copy/work.ts';
import { volumeRecords } from '../create/volume-records.ts';
import { describeBackups } from '../format/backup-description.ts';
import { damaged, scopeName, scopeOf, type VolumeFiles } from '../format/backup-format.ts';
import type { DecryptionOptions } from '../format/encryption.ts';
import { readBackup, type ReadBackup } from '../format/read-backup.ts';
import { CLAIM_SUBJECT, otherSubject, setKeyOf } from '../objects/set-name.ts';
import { openPlace, type OpenPlace } from '../storage/open-place.ts';
import { bytesOf, isWithin, textOf, tidyPath } from './file-paths.ts';

export interface FileSource extends DecryptionOptions {
  readonly from: string;
  /** `sts/web`. Default: all volumes of the backup. */
  readonly set?: string | undefined;
  readonly namespace?: string | undefined;
  /** Files or directories, such as `data-web-0/uploads`. Default: all. */
  readonly paths?: readonly string[] | undefined;
  readonly allowFailed?: boolean | undefined;
  readonly environment?: Environment;
}

/** The paths have one character for each byte, and begin with the name of the PVC. */
export interface StoredEntry extends Pick<TarEntry, 'type' | 'sparse' | 'linkName' | 'attributes'> {
  readonly path: string;
  /** The path of the volume's root directory. */
  readonly root: string;
  /** Undefined for a raw volume, whose size is known only when it has been read. */
  readonly bytes: number | undefined;
}

export interface FileSink {
  write(piece: Buffer): void;
  end(): void;
}

/** Returns where the data of the entry goes, if it is wanted. */
export type Visitor = (entry: StoredEntry) => FileSink | undefined;

export interface BackupFiles {
  readonly backup: string;
  /** Visits the entries at or below the paths, or all. Returns the paths that match nothing. */
  visit(paths: readonly string[], visitor: Visitor): Promise<string[]>;
}

export async function openFiles(source: FileSource, work: Work): Promise<BackupFiles> {
  const subject = otherSubject(source.set ?? '', '');
  if (subject?.kind === CLAIM_SUBJECT) {
    const action = `name its workload, or nothing, and add --path ${subject.name}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', 'the files of one PVC are selected with --path', {
      action,
    });
  }
  const open = await openPlace(source.from, source.environment ?? {}, work);
  const scope = source.set === undefined ? undefined : await scopeFor(source.set, source, open);
  const backup = await readBackup(open, scope, { ...source, warn: work.warn });
  for (const { what, reason } of backup.info.leftOut ?? []) {
    work.warn(`the backup ${backup.name} is partial; it lacks ${what}: ${reason}`);
  }
  const volumes = volumesIn(backup, scope, source.namespace);
  if (volumes.length === 0) {
    const message = `the backup ${backup.name} has no volumes${scope ? ` of ${source.set}` : ''}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message);
  }
  const isOfOneNamespace = new Set(volumes.map(({ namespace }) => namespace)).size === 1;
  const rootOf = ({ namespace, claim, kind }: VolumeFiles) =>
    bytesOf(`${isOfOneNamespace ? '' : `${namespace}/`}${claim}${kind === 'raw' ? '.raw' : ''}`);
  const visit: BackupFiles['visit'] = async (paths, visitor) => {
    const unmatched = new Set(paths);
    for (const volume of volumes) {
      const root = rootOf(volume);
      const own = paths.filter((path) => isWithin(path, root) || isWithin(root, path));
      if (paths.length > 0 && own.length === 0) continue;
      const wanted = { root, paths: paths.length > 0 ? own : [root], unmatched, visitor };
      await visitVolume({ backup, volume }, wanted, work);
    }
    return [...unmatched];
  };
  return { backup: backup.name, visit };
}

/** Visits the entries that the source selects. Throws OrdinalError if a path matches nothing. */
export async function visitSelected(files: BackupFiles, source: FileSource, visitor: Visitor) {
  const paths = (source.paths ?? []).map((path) => tidyPath(bytesOf(path)));
  const unmatched = await files.visit(paths, visitor);
  if (unmatched.length === 0) return;
  const message = `the backup ${files.backup} does not contain ${listOf(unmatched.map(textOf))}`;
  const action = 'a path begins with the name of its PVC; `backup files` without --path shows all';
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
}

/** Without a cluster there is no current namespace, so the only one that has the set is taken. */
async function scopeFor(word: string, { namespace }: FileSource, { place, backup }: OpenPlace) {
  const other = otherSubject(word, namespace ?? '');
  if (other?.namespace) return scopeName(setKeyOf(other));
  const named = word.replace(/^(sts|statefulsets?|oset|ordinalsets?)(\.[^/]+)?\//, '');
  const ending = other ? setKeyOf(other).slice(1) : named.replace(/(\.[^/]+)?\//, '.');
  if (namespace !== undefined) return `${namespace}.${ending}`;
  const all = await describeBackups(place, backup === undefined ? await place.list() : [backup]);
  const scopes = all.flatMap(({ name, info }) => [
    scopeOf(name),
    ...(info?.covers ?? []),
    ...(info?.volumes ?? []).flatMap((volume) => volume.scopes),
  ]);
  const found = [...new Set(scopes)].filter((one) => one.slice(one.indexOf('.') + 1) === ending);
  if (found.length <= 1) return found[0] ?? `default.${ending}`;
  const namespaces = listOf(found.map((scope) => scope.slice(0, scope.indexOf('.'))));
  const message = `there are backups of ${word} in the namespaces ${namespaces}`;
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action: 'choose one with -n' });
}

function volumesIn(backup: ReadBackup, scope: string | undefined, namespace: string | undefined) {
  const { name, objects, volumes } = backup;
  if (scope === scopeOf(name)) return volumes;
  if (scope === undefined)
    return volumes.filter((one) => one.namespace === (namespace ?? one.namespace));
  const records = volumeRecords({ objects, measures: new Map(), isPartial: true });
  const claims = new Set(
    records.flatMap(({ claim, scopes }) => (scopes.includes(scope) ? claim : [])),
  );
  return volumes.filter((one) => claims.has(`${one.namespace}/${one.claim}`));
}

interface Wanted {
  readonly root: string;
  readonly paths: readonly string[];
  readonly unmatched: Set<string>;
  readonly visitor: Visitor;
}

const RAW_ATTRIBUTES = { mode: 0o600, uid: 0, gid: 0, mtime: '' };

async function visitVolume(
  { backup, volume }: { backup: ReadBackup; volume: VolumeFiles },
  { root, paths, unmatched, visitor }: Wanted,
  work: Work,
): Promise<void> {
  // Reading ends early when each path has turned out to be a file.
  const open = new Set(paths);
  let sink: FileSink | undefined;
  const begin = (entry: StoredEntry) => {
    const matching = paths.filter((path) => isWithin(entry.path, path));
    for (const path of matching) unmatched.delete(path);
    if (entry.type !== 'directory') open.delete(entry.path);
    sink = matching.length > 0 ? visitor(entry) : undefined;
  };
  const end = () => {
    sink?.end();
    sink = undefined;
  };
  const reader = new TarReader({
    entry({ name, size, ...rest }) {
      const bytes = Number(rest.sparse?.['realsize'] ?? size);
      begin({ ...rest, root, path: tidyPath(`${root}/${name}`), bytes });
      if (size === 0) end();
    },
    data: (piece) => sink?.write(piece),
    dataEnd: end,
  });
  const isRaw = volume.kind === 'raw';
  if (isRaw)
    begin({
      root,
      path: root,
      type: 'file',
      linkName: '',
      attributes: RAW_ATTRIBUTES,
      bytes: undefined,
    });
  const asDamage = (error: unknown) =>
    damaged(
      backup.name,
      `the data of PVC ${volume.claim}`,
      `cannot be read: ${errorMessage(error)}`,
    );
  try {
    for await (const piece of piecesOf(backup.data(volume), volume, asDamage)) {
      work.signal.throwIfAborted();
      if (isRaw) sink?.write(piece);
      else reader.write(piece);
      if (open.size === 0 && !sink) return;
    }
    if (isRaw) end();
    else reader.end();
  } catch (error) {
    // The reader of archives was made for images, and its errors say so.
    throw error instanceof OrdinalError && error.code === 'ORD_IMAGE_LAYER'
      ? asDamage(error)
      : error;
  }
}

async function* piecesOf(
  parts: AsyncIterable<Buffer>,
  { compression }: VolumeFiles,
  asDamage: (error: unknown) => Error,
): AsyncGenerator<Buffer> {
  try {
    yield* decompress(parts, compression);
  } catch (error) {
    throw error instanceof OrdinalError ? error : asDamage(error);
  }
}
