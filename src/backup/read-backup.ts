// Finds a backup and reads what it has; every file is checked by its digest.
import { parseYaml } from '../api/meta/parse-yaml.ts';
import type { KubernetesObject } from '../api/meta/object.ts';
import { OrdinalError } from '../base/errors.ts';
import { objectsOf } from '../client/manifest-objects.ts';
import {
  damaged,
  FORMAT,
  INFO_FILE,
  OBJECTS_FILE,
  OWNERS_FILE,
  parseSums,
  RAW_FORMAT,
  scopeOf,
  sha256,
  SUMS_FILE,
  volumesOf,
  type BackupInfo,
  type VolumeFiles,
} from './backup-format.ts';
import type { BackupPlace } from './backup-place.ts';
import { withFieldOwners, type FieldOwners } from './field-owners.ts';
import type { OpenPlace } from './open-place.ts';

export interface ReadBackup {
  readonly name: string;
  readonly info: BackupInfo;
  readonly objects: readonly KubernetesObject[];
  readonly volumes: readonly VolumeFiles[];
  /** The archive of a volume. Throws OrdinalError `ORD_BACKUP_DAMAGED`. */
  data(volume: VolumeFiles): AsyncIterable<Buffer>;
}

/** The backup that was named, else the last one; with a scope, the last that has it. */
export async function readBackup(
  { place, backup }: OpenPlace,
  scope: string | undefined,
): Promise<ReadBackup> {
  const name = backup ?? (await lastName(place, scope));
  const sumsFile = await place.read(name, SUMS_FILE);
  if (!sumsFile) throw missing(`there is no backup ${name}, or it was never finished`);
  const sums = parseSums(sumsFile.toString(), name);
  const read = async (file: string) => {
    const content = await place.read(name, file);
    if (!content || sha256(content) !== sums.get(file)) throw damaged(name, file);
    return content;
  };
  const info = parseYaml(await read(INFO_FILE)).value as unknown as BackupInfo;
  if (![FORMAT, RAW_FORMAT].includes(info.format)) {
    const action = 'use the version of Ordinal that wrote it, or a newer one';
    const message = `the backup ${name} has format ${info.format}, which is not known here`;
    throw new OrdinalError('ORD_BACKUP_FORMAT', message, { action });
  }
  const objects = objectsOf((await read(OBJECTS_FILE)).toString(), `${name}/${OBJECTS_FILE}`);
  const owners = sums.has(OWNERS_FILE) ? (await read(OWNERS_FILE)).toString() : '{}';
  return {
    name,
    info,
    objects: withFieldOwners(objects, JSON.parse(owners) as FieldOwners),
    volumes: volumesOf(sums),
    async *data({ files }) {
      for (const file of files) yield await read(file);
    },
  };
}

export interface ListedBackup {
  readonly name: string;
  /** Undefined if the description of the backup is damaged. */
  readonly info: BackupInfo | undefined;
  /** In bytes, including the files that it shares with other backups. */
  readonly size: number;
}

/** All finished backups, the oldest first. This needs no decryption key. */
export async function listBackups(place: BackupPlace): Promise<ListedBackup[]> {
  const listed: ListedBackup[] = [];
  for (const name of await place.list()) {
    const sums = (await place.read(name, SUMS_FILE))?.toString();
    const text = await place.read(name, INFO_FILE);
    const isIntact = text && sums?.includes(`${sha256(text)}  ${INFO_FILE}\n`);
    const info = isIntact ? (parseYaml(text).value as unknown as BackupInfo) : undefined;
    listed.push({ name, info, size: await place.size(name) });
  }
  return listed;
}

async function lastName(place: BackupPlace, scope: string | undefined): Promise<string> {
  const names = await place.list();
  const last = names.findLast(
    (name) => scope === undefined || ['all', scope].includes(scopeOf(name)),
  );
  if (last !== undefined) return last;
  if (scope === undefined) throw missing('there is no backup');
  const name = scope.slice(scope.indexOf('.'));
  const namesake = names.map(scopeOf).findLast((other) => other.endsWith(name));
  const namespace = namesake?.slice(0, -name.length);
  const action = namespace && `-n ${namespace} if you mean the one of that namespace`;
  throw missing(`there is no backup of ${scope}`, action);
}

function missing(message: string, action = 'see `ordinal backup --help`'): OrdinalError {
  return new OrdinalError('ORD_BACKUP_MISSING', message, { action });
}
