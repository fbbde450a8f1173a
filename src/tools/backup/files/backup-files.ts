// Finds a backup without a cluster, and reads the files of its volumes.
import { OrdinalError } from '../../../core/base/errors.ts';
import type { Environment } from '../../../core/client/connection/proxy.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { abbreviatedList } from '../../../core/volume-copy/plan/tar-messages.ts';
import { describeBackups } from '../format/backup-description.ts';
import { scopeName, backupScopeOf, type StoredVolumeFiles } from '../format/backup-format.ts';
import type { DecryptionOptions } from '../format/encryption.ts';
import { toByteString, isWithin, displayPath, tidyPath } from '../format/file-paths.ts';
import { leftOutFor } from '../format/left-out.ts';
import type { Visitor } from '../format/visit-archive.ts';
import { CLAIM_SUBJECT, parseNonSetSubject, setKeyOf } from '../objects/set-name.ts';
import { volumeRecords } from '../objects/volume-records.ts';
import { readBackup, type ReadBackup } from '../read/read-backup.ts';
import { openLocation, type OpenedLocation } from '../storage/open-location.ts';

export interface OpenFilesOptions extends DecryptionOptions {
  readonly from: string;
  /** `sts/web`. Default: all volumes of the backup. */
  readonly set?: string | undefined;
  readonly namespace?: string | undefined;
  /** Files or directories, such as `data-web-0/uploads`. Default: all. */
  readonly paths?: readonly string[] | undefined;
  readonly allowFailed?: boolean | undefined;
  /** True if the files are only listed, so that their data is not needed. */
  readonly isListing?: boolean;
  readonly environment?: Environment;
}

export interface BackupFiles {
  readonly backup: string;
  /** Visits the entries at or below the paths, or all. Returns the paths that match nothing. */
  visit(paths: readonly string[], visitor: Visitor): Promise<string[]>;
}

export async function openFiles(
  source: OpenFilesOptions,
  work: OperationContext,
): Promise<BackupFiles> {
  const subject = parseNonSetSubject(source.set ?? '', '');
  if (subject?.kind === CLAIM_SUBJECT) {
    const action = `name its workload, or nothing, and add --path ${subject.name}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', 'the files of one PVC are selected with --path', {
      action,
    });
  }
  const open = await openLocation(source.from, source.environment ?? {}, work);
  const scope = source.set === undefined ? undefined : await scopeFor(source.set, source, open);
  const backup = await readBackup(open, scope, { ...source, warn: work.warn, isInspection: true });
  for (const { what, reason } of scope
    ? leftOutFor(backup.info, scope)
    : (backup.info.leftOut ?? [])) {
    work.warn(`the backup ${backup.name} is partial; it lacks ${what}: ${reason}`);
  }
  const volumes = volumesIn(backup, scope, source.namespace);
  if (volumes.length === 0) {
    const message = `the backup ${backup.name} has no volumes${scope ? ` of ${source.set}` : ''}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message);
  }
  const isOfOneNamespace = new Set(volumes.map(({ namespace }) => namespace)).size === 1;
  const rootOf = ({ namespace, claim, kind }: StoredVolumeFiles) =>
    toByteString(
      `${isOfOneNamespace ? '' : `${namespace}/`}${claim}${kind === 'raw' ? '.raw' : ''}`,
    );
  const visit: BackupFiles['visit'] = async (paths, visitor) => {
    const unmatched = new Set(paths);
    for (const volume of volumes) {
      const root = rootOf(volume);
      const own = paths.filter((path) => isWithin(path, root) || isWithin(root, path));
      if (paths.length > 0 && own.length === 0) continue;
      const wanted = paths.length > 0 ? own : [root];
      const begin: Visitor = (entry) => {
        const matching = wanted.filter((path) => isWithin(entry.path, path));
        for (const path of matching) unmatched.delete(path);
        return matching.length > 0 ? visitor(entry) : undefined;
      };
      const needsData = !source.isListing;
      await backup.reader.visit(volume, { root, paths: wanted, begin, needsData }, work);
    }
    return [...unmatched];
  };
  return { backup: backup.name, visit };
}

/** Visits the entries that the source selects. Throws OrdinalError if a path matches nothing. */
export async function visitSelected(
  files: BackupFiles,
  source: OpenFilesOptions,
  visitor: Visitor,
) {
  const paths = (source.paths ?? []).map((path) => tidyPath(toByteString(path)));
  const unmatched = await files.visit(paths, visitor);
  if (unmatched.length === 0) return;
  const message = `the backup ${files.backup} does not contain ${abbreviatedList(unmatched.map(displayPath))}`;
  const action = 'a path begins with the name of its PVC; `backup files` without --path shows all';
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
}

/**
 * Resolves the set that the user has named to a scope. Without a cluster there is no current
 * namespace, so the default is the only namespace that has backups of the set.
 */
async function scopeFor(
  word: string,
  { namespace }: OpenFilesOptions,
  { place, backup }: OpenedLocation,
) {
  const other = parseNonSetSubject(word, namespace ?? '');
  if (other?.namespace) return scopeName(setKeyOf(other));
  const named = word.replace(/^(sts|statefulsets?|oset|ordinalsets?)(\.[^/]+)?\//, '');
  const ending = other ? setKeyOf(other).slice(1) : named.replace(/(\.[^/]+)?\//, '.');
  if (namespace !== undefined) return `${namespace}.${ending}`;
  const all = await describeBackups(place, backup === undefined ? await place.list() : [backup]);
  const scopes = all.flatMap(({ name, info }) => [
    backupScopeOf(name),
    ...(info?.covers ?? []),
    ...(info?.volumes ?? []).flatMap((volume) => volume.scopes),
  ]);
  const found = [...new Set(scopes)].filter(
    (scope) => scope.slice(scope.indexOf('.') + 1) === ending,
  );
  if (found.length <= 1) return found[0] ?? `default.${ending}`;
  const namespaces = abbreviatedList(found.map((scope) => scope.slice(0, scope.indexOf('.'))));
  const message = `there are backups of ${word} in the namespaces ${namespaces}`;
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action: 'choose one with -n' });
}

function volumesIn(backup: ReadBackup, scope: string | undefined, namespace: string | undefined) {
  const { name, objects, volumes } = backup;
  if (scope === backupScopeOf(name)) return volumes;
  if (scope === undefined)
    return volumes.filter((files) => files.namespace === (namespace ?? files.namespace));
  const records = volumeRecords({ objects, measures: new Map(), mayExist: () => true });
  const claims = new Set(
    records.flatMap(({ claim, scopes }) => (scopes.includes(scope) ? claim : [])),
  );
  return volumes.filter((files) => claims.has(`${files.namespace}/${files.claim}`));
}
