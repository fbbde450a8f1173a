// Reads the files that describe a backup. They are never encrypted.
import { isJsonObject } from '../../../core/api/meta/object.ts';
import { parseYaml } from '../../../core/api/meta/parse-yaml.ts';
import {
  backupScopeOf,
  damagedBackupError,
  HOLD_RELEASED_FILE,
  ignoreDamaged,
  INFO_FILE,
  isArchived,
  parseSums,
  RELEASED_NAMESPACES_FILE,
  sha256,
  SUMS_FILE,
  type BackupInfo,
  type FileChecksums,
} from './backup-format.ts';
import type { BackupLocation } from './backup-location.ts';
import { isPartial } from './partial.ts';
import { readVerifications, type Verification } from './verifications.ts';
import { hasValidHistory } from './volume-record.ts';

/**
 * Each description takes a few requests to a bucket, and has its SHA256SUMS in memory meanwhile.
 */
const DESCRIBED_AT_ONCE = 4;

export interface BackupDescription {
  readonly info: BackupInfo;
  readonly sums: FileChecksums;
}

export interface DescribedBackup {
  readonly name: string;
  /** Undefined if the description of the backup is damaged. */
  readonly info: BackupInfo | undefined;
  /** The description is in an archive storage class. */
  readonly isArchived?: boolean;
  readonly verifications?: readonly Verification[];
  readonly hasDamagedVerifications?: boolean;
  /**
   * A user has released the backup, so retention no longer keeps it because of a break in the
   * data's history.
   */
  readonly isReleased?: boolean;
  /**
   * For the backup of a whole cluster: the namespaces for which a user has released it. Retention
   * no longer keeps the backup because of breaks in their history.
   */
  readonly releasedNamespaces?: readonly string[];
}

/**
 * Caches the parsed descriptions by the digest of backup.yaml, because a backup of many volumes
 * reads each description many times.
 */
const parsedInfos = new WeakMap<BackupLocation, Map<string, BackupInfo>>();

/** Returns undefined if there is no such backup. Throws OrdinalError `ORD_BACKUP_DAMAGED`. */
export async function readDescription(
  place: BackupLocation,
  name: string,
): Promise<BackupDescription | undefined> {
  const sumsFile = await place.read(name, SUMS_FILE);
  if (!sumsFile) return undefined;
  const sums = parseSums(sumsFile.toString(), name);
  const text = await place.read(name, INFO_FILE);
  const digest = sums.get(INFO_FILE);
  if (!text || sha256(text) !== digest) throw damagedBackupError(name, INFO_FILE);
  const parsed = parsedInfos.get(place) ?? new Map<string, BackupInfo>();
  const info = parsed.get(digest) ?? parseInfo(text);
  if (!info) throw damagedBackupError(name, INFO_FILE, 'is not a valid description');
  parsedInfos.set(place, parsed.set(digest, info));
  return { info, sums };
}

export async function describeBackups(
  place: BackupLocation,
  names: readonly string[],
): Promise<DescribedBackup[]> {
  const described: DescribedBackup[] = [];
  for (let at = 0; at < names.length; at += DESCRIBED_AT_ONCE) {
    const some = names.slice(at, at + DESCRIBED_AT_ONCE);
    described.push(...(await Promise.all(some.map((name) => describeBackup(place, name)))));
  }
  return described;
}

async function describeBackup(place: BackupLocation, name: string): Promise<DescribedBackup> {
  const read = (file: string) => place.read(name, file).catch(ignoreDamaged);
  const [release, namespaces] = await Promise.all([
    read(HOLD_RELEASED_FILE),
    backupScopeOf(name) === 'all' ? read(RELEASED_NAMESPACES_FILE) : undefined,
  ]);
  const known = {
    name,
    ...(release && { isReleased: true }),
    ...(namespaces && { releasedNamespaces: namespaces.toString().match(/\S+/g) ?? [] }),
  };
  let damage = {};
  const reading = readVerifications(
    place,
    name,
    () => (damage = { hasDamagedVerifications: true }),
  );
  return await Promise.all([readDescription(place, name), reading]).then(
    ([description, verifications]) => ({
      ...known,
      ...damage,
      info: description?.info,
      verifications,
    }),
    (error: unknown) => ({ ...known, info: ignoreDamaged(error), isArchived: isArchived(error) }),
  );
}

/** It belongs to the copy, so it counts for no decision about the backups of the original. */
export const isReplacedDataOfCopy = ({ info }: Pick<DescribedBackup, 'info'>) =>
  info?.previous?.isOfCopy === true;

/**
 * Returns the last failed verification. To check only one application, pass the result of
 * `backupViewForScope` for that application.
 */
export const failedVerificationOf = ({ verifications = [] }: DescribedBackup) =>
  verifications.findLast(({ failure }) => failure !== undefined);

export const isVerified = (backup: DescribedBackup) =>
  isUsableBackup(backup) && !!backup.verifications?.length;

/**
 * Whether the description shows a usable backup: it is complete, is not data that a restore has
 * replaced, and has failed no verification.
 */
export const isUsableBackup = (backup: DescribedBackup) =>
  !!backup.info &&
  !isPartial(backup.info) &&
  !backup.info.previous &&
  !failedVerificationOf(backup);

function parseInfo(text: Buffer): BackupInfo | undefined {
  try {
    const { value } = parseYaml(text);
    if (!isJsonObject(value) || typeof value['format'] !== 'number') return undefined;
    const fields = ['leftOut', 'notes', 'claimsWithoutData', 'divided', 'recipients', 'covers'];
    const lists = [...fields, 'unsharedWith'].map((field) => value[field]);
    const isValid = lists.every((list) => list === undefined || Array.isArray(list));
    return isValid && hasValidHistory(value) ? (value as unknown as BackupInfo) : undefined;
  } catch {
    return undefined;
  }
}
