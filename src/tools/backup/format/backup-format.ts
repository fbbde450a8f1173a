// The layout of a backup in every location: a folder of ordinary files, described in
// docs/reference/backup.md. SHA256SUMS lists all other files and is written last; without
// it the backup does not count.
import { createHash } from 'node:crypto';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { Compression, DataKind } from '../../../core/volume-copy/archive-scripts.ts';
import type { ClusterIdentity } from './plan/cluster-identity.ts';
import type { ResticSnapshot } from './restic-snapshot.ts';
import type { HistoryBreak, VolumeRecord } from './volume-record.ts';

export const SUMS_FILE = 'SHA256SUMS';
export const INFO_FILE = 'backup.yaml';
export const OBJECTS_FILE = 'objects.yaml';
/** Backups of an early build lack it. */
export const OWNERS_FILE = 'owners.json';
/** The labels of a set's namespace, and the names of its other objects. Older backups lack it. */
export const NAMESPACE_FILE = 'namespace.json';
/** Written after the backup, so SHA256SUMS does not list it. */
export const VERIFICATION_FILE = 'verification.json';
/**
 * If this file exists, retention no longer holds the backup because of a break. SHA256SUMS does not
 * list it.
 */
export const HOLD_RELEASED_FILE = 'released.json';
/**
 * The file that lists the namespaces for which a user has released the backup from its retention
 * hold. Earlier versions ignore the file, and keep the backup.
 */
export const RELEASED_NAMESPACES_FILE = 'released-namespaces.txt';
/** The restores of the backup that are not known to have ended. SHA256SUMS does not list it. */
export const RESTORES_FILE = 'restores.json';
export const AMENDED_FILES = [
  VERIFICATION_FILE,
  HOLD_RELEASED_FILE,
  RELEASED_NAMESPACES_FILE,
  RESTORES_FILE,
];

/** The format of new backups outside restic. Such a backup is encrypted if it has recipients. */
export const FORMAT = 4;
/** Format 3 is always encrypted. Format 2 may have raw volumes, and 1 has neither. */
const ENCRYPTED_FORMAT = 3;
export const FORMATS = [1, 2, ENCRYPTED_FORMAT, FORMAT];
/**
 * The format version of backups whose volumes are stored by restic, which encrypts everything
 * itself.
 */
export const RESTIC_FORMAT = 5;
export const ENCRYPTED_SUFFIX = '.age';

export const isEncrypted = ({ format, recipients }: BackupInfo) =>
  format === ENCRYPTED_FORMAT || (format === FORMAT && recipients !== undefined);

const MIB = 2 ** 20;

/**
 * The size limit for a file of a backup. Files are read into memory, so their size must be bounded
 * whoever wrote the backup.
 */
export function bytesMaxOf(file: string): number {
  // A part has at most 16 MiB before it is encrypted.
  if (file.startsWith('volumes/')) return 17 * MIB;
  // SHA256SUMS reaches its limit at about two million parts.
  return file === INFO_FILE || AMENDED_FILES.includes(file) ? 16 * MIB : 256 * MIB;
}

/** The content of backup.yaml. */
export interface BackupInfo {
  readonly format: number;
  readonly created: string;
  readonly ordinal: string;
  /** What was backed up, such as `shop/web`. Absent for a backup of the whole cluster. */
  readonly set?: string;
  /** The UID of the namespace kube-system, or of the set's namespace. Older backups have none. */
  readonly cluster?: string;
  readonly identity?: ClusterIdentity;
  /**
   * For the backup of a Helm release or a namespace: the scopes of its workloads, such as
   * `shop.web`.
   */
  readonly covers?: readonly string[];
  /**
   * The scopes of all namespaces and applications that have objects in this backup. Older backups
   * lack this field.
   */
  readonly contains?: readonly string[];
  /** The namespaces that existed, and that `--exclude-namespace` has left out. */
  readonly excluded?: readonly string[];
  /** Present if this is the data that a restore in place has replaced. */
  readonly previous?: PreviousDataInfo;
  /**
   * The group and kind of `set`, if that is an operator's custom resource. `set` alone is
   * ambiguous, because the name of a StatefulSet may contain dots too.
   */
  readonly setKind?: string;
  /** The public keys that the backup is encrypted to. */
  readonly recipients?: readonly string[];
  /** A backup that lists anything here is partial. */
  readonly leftOut?: readonly LeftOutItem[];
  /** How a restore will differ from the original, although nothing failed. */
  readonly notes?: readonly LeftOutItem[];
  /** `shop/data-web-0`: PVCs whose data could not be read. They are in `leftOut` too. */
  readonly claimsWithoutData?: readonly string[];
  /**
   * The scopes of the workloads with PVCs that lacked a ready pod when the backup ended. Older
   * backups lack this field, and count as if all had been ready.
   */
  readonly unready?: readonly string[];
  /** The sets that have members in other clusters as well. */
  readonly divided?: readonly DividedSet[];
  /** A record of each volume. Absent in older backups and in replaced data. */
  readonly volumes?: readonly VolumeRecord[];
  /**
   * The points at which the volumes of this or an earlier backup no longer had the data of the
   * backup before.
   */
  readonly breaks?: readonly HistoryBreak[];
  /** An earlier backup whose name has a later time, because a clock was wrong. */
  readonly takenAfter?: string;
  /** The backups that were known to be damaged. This one shares no file with them. */
  readonly unsharedWith?: readonly string[];
  /** The volumes of a backup in restic. */
  readonly snapshots?: readonly ResticSnapshot[];
}

export type { ClusterIdentity };

export interface PreviousDataInfo {
  /** The backup whose restore has replaced this data. */
  readonly replacedBy: string;
  /** True if retention never deletes the replaced data (`--keep-previous`). */
  readonly isKept: boolean;
  /** A refresh has replaced this data, or the undo of a refresh. */
  readonly isOfCopy?: boolean;
  /** The keys of Secrets that the undo returns, such as `db/password`. */
  readonly passwords?: readonly string[];
}

export interface DividedSet {
  /** The set's key, such as `shop/web`. */
  readonly set: string;
  /**
   * The cluster whose members are in this backup, and the set's home cluster, by their names in
   * `spec.clusters`.
   */
  readonly cluster: string;
  readonly home: string;
}

export interface LeftOutItem {
  /** What was left out, in words. Earlier versions parse these, so they cannot change. */
  readonly what: string;
  /** The same as data. Older backups lack it. */
  readonly subject?: LeftOutSubject;
  readonly reason: string;
  /** The backup has skipped it, because a member that the backup had stopped did not return. */
  readonly isCutShort?: boolean;
  /** If present, it concerns only these applications and their namespace. */
  readonly scopes?: readonly string[];
}

/** Without any field, what is missing may concern everything. */
export interface LeftOutSubject {
  /** The only namespace that it concerns. Without a `name`, all its objects are missing. */
  readonly namespace?: string;
  /** With `name`: the one object that it concerns, and what of that. */
  readonly kind?: string;
  readonly name?: string;
  readonly part?: 'claims' | 'volumes' | 'excluded-data' | 'rollout' | 'undone-rollout' | 'objects';
  /** The API group whose objects are missing, or only those of `resource`. */
  readonly group?: string;
  readonly resource?: string;
  /** The namespace in which that resource could be listed. */
  readonly exceptIn?: string;
}

/** The data of a claim: compressed, in parts. */
export interface StoredVolumeFiles {
  readonly namespace: string;
  readonly claim: string;
  readonly kind: DataKind;
  readonly compression: Compression;
  /**
   * The files that hold the volume's data, in order. With restic, the only entry is the ID of the
   * restic snapshot.
   */
  readonly files: readonly string[];
  /** The size of these files. */
  readonly bytes?: number | undefined;
}

export type VolumeName = Omit<StoredVolumeFiles, 'files' | 'bytes'>;

/** Digests by file. */
export type FileChecksums = ReadonlyMap<string, string>;

export const sha256 = (bytes: Buffer | string) => createHash('sha256').update(bytes).digest('hex');

/** Sorts by time: `20261221T013000.123Z-shop.web`. */
function backupName(created: string, set: string | undefined): string {
  return `${created.replace(/[-:]/g, '')}-${scopeName(set)}`;
}

/** How far the clocks of two machines may differ before a time counts as wrong. */
export const CLOCK_SKEW_MS_MAX = 10 * 60_000;

export const isInFuture = (name: string, nowMs: number) =>
  timeOfName(name) > nowMs + CLOCK_SKEW_MS_MAX;

/**
 * The name of a new backup. It sorts after the other backups in the location even if their clocks
 * were a little ahead, because restores and `--keep` treat the last name as the newest backup.
 * `offsetMs` then keeps the names of overlapping commands apart.
 */
export function nextBackupName(
  created: string,
  set: string | undefined,
  others: readonly string[],
  offsetMs = 0,
): string {
  const past = others.filter((name) => !isInFuture(name, Date.parse(created)));
  const lastMs = Math.max(-Infinity, ...past.map(timeOfName));
  const ms = Date.parse(created) > lastMs ? Date.parse(created) : lastMs + 1 + offsetMs;
  return backupName(new Date(ms).toISOString(), set);
}

export function timeOfName(name: string): number {
  const [, date = '', time = ''] = /^(\d{8})T([\d.]+Z)-/.exec(name) ?? [];
  const day = date.replace(/^(\d{4})(\d\d)/, '$1-$2-');
  return Date.parse(`${day}T${time.replace(/^(\d\d)(\d\d)/, '$1:$2:')}`) || -Infinity;
}

export const scopeName = (set: string | undefined) =>
  set === undefined ? 'all' : set.replace('/', '.');

export function isBackupName(name: string): boolean {
  return /^\d{8}T\d{6}(\.\d{3})?Z-[a-z0-9.-]+$/.test(name);
}

/** The scope in a backup's name: `all` for a whole cluster, or for example `shop.web`. */
export const backupScopeOf = (name: string) => name.slice(name.indexOf('-') + 1);

export const namespaceScope = (namespace: string) => `${namespace}.namespace.${namespace}`;

/** The namespace of a scope such as `shop.web`, or of a key such as `shop/data`. */
export const namespaceIn = (scopeOrKey: string) => scopeOrKey.split(/[./]/, 1)[0]!;

export function partFile(
  { namespace, claim, kind, compression }: VolumeName,
  index: number,
): string {
  return `volumes/${namespace}/${claim}.${kind}.${compression}.${`${index}`.padStart(6, '0')}`;
}

/** Tells the next backup which parts it can reuse. A restore does not need it. */
export const indexFile = ({ namespace, claim }: Pick<VolumeName, 'namespace' | 'claim'>) =>
  `index/${namespace}/${claim}.json`;

export function volumeFilesOf(sums: FileChecksums): StoredVolumeFiles[] {
  const volumes = new Map<string, StoredVolumeFiles & { files: string[] }>();
  // Part 1000000 has a longer name than part 999999.
  const inOrder = [...sums.keys()].toSorted().toSorted((one, other) => one.length - other.length);
  for (const file of inOrder) {
    const match = /^volumes\/([^/]+)\/([^/]+)\.(tar|raw)\.(zst|gz)\.\d{6,}(?:\.age)?$/.exec(file);
    if (!match) continue;
    const [, namespace = '', claim = '', ...rest] = match;
    const [kind, compression] = rest as [DataKind, Compression];
    const key = `${namespace}/${claim}`;
    const known = volumes.get(key);
    if (known) known.files.push(file);
    else {
      const volume = { namespace, claim, kind, compression };
      volumes.set(key, { ...volume, files: [file] });
    }
  }
  return [...volumes.keys()].toSorted().flatMap((key) => volumes.get(key) ?? []);
}

/** The volumes of a backup in either format. */
export function storedVolumes({
  info,
  sums,
}: {
  info: BackupInfo;
  sums: FileChecksums;
}): StoredVolumeFiles[] {
  const snapshots = info.snapshots?.map(({ claim: key, id, kind }): StoredVolumeFiles => {
    const [namespace = '', claim = ''] = key.split('/');
    return { namespace, claim, kind, compression: 'zst', files: [id] };
  });
  return snapshots ?? volumeFilesOf(sums);
}

/** As `sha256sum` writes and reads them. */
export function formatSums(sums: FileChecksums): string {
  return [...sums].map(([file, digest]) => `${digest}  ${file}\n`).join('');
}

/** Throws OrdinalError `ORD_BACKUP_DAMAGED`. */
export function parseSums(text: string, name: string): FileChecksums {
  const sums = new Map<string, string>();
  for (const [line] of text.matchAll(/[^\n]+/g)) {
    const [, digest, file] = /^([0-9a-f]{64}) [ *](.{1,1024})$/.exec(line) ?? [];
    if (!digest || !file || file.split('/').includes('..'))
      throw damagedBackupError(name, SUMS_FILE);
    sums.set(file, digest);
  }
  return sums;
}

export class DamagedBackup extends OrdinalError {
  readonly backup: string;
  readonly file: string;

  constructor(backup: string, file: string, fault: string) {
    const action =
      'choose another backup from `ordinal backup list SOURCE`; in a folder, older ones may share the damaged file';
    super('ORD_BACKUP_DAMAGED', `the backup ${backup} is damaged: ${file} ${fault}`, { action });
    this.backup = backup;
    this.file = file;
  }
}

export const damagedBackupError = (name: string, file: string, fault = 'is not what was written') =>
  new DamagedBackup(name, file, fault);

export const fileTooLargeError = (name: string, file: string) =>
  damagedBackupError(name, file, `is larger than the limit of ${bytesMaxOf(file) / MIB} MiB`);

export const isArchived = (error: unknown) =>
  error instanceof OrdinalError && error.code === 'ORD_BACKUP_ARCHIVED';

/** For `catch`: a damaged or archived file counts as missing. All other errors are passed on. */
export function ignoreDamaged(error: unknown): undefined {
  const isDamaged = error instanceof OrdinalError && error.code === 'ORD_BACKUP_DAMAGED';
  if (!isDamaged && !isArchived(error)) throw error;
}
