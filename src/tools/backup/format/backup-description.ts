// Reads the files that describe a backup. They are never encrypted.
import { isJsonObject } from '../../../core/api/meta/object.ts';
import { parseYaml } from '../../../core/api/meta/parse-yaml.ts';
import { damaged, INFO_FILE, parseSums, SUMS_FILE, unlessDamaged } from './backup-format.ts';
import { isArchived, RELEASE_FILE, sha256, type BackupInfo, type Sums } from './backup-format.ts';
import { scopeOf } from './backup-format.ts';
import type { BackupPlace } from '../storage/backup-place.ts';
import { readVerifications, type Verification } from './verifications.ts';
import { hasValidHistory } from './volume-record.ts';

/** Each takes a few requests to a bucket, and has its SHA256SUMS in memory meanwhile. */
const DESCRIBED_AT_ONCE = 4;

export interface Description {
  readonly info: BackupInfo;
  readonly sums: Sums;
}

export interface DescribedBackup {
  readonly name: string;
  /** Undefined if the description of the backup is damaged. */
  readonly info: BackupInfo | undefined;
  /** The description is in an archive storage class. */
  readonly isArchived?: boolean;
  readonly verifications?: readonly Verification[];
  /** Somebody has released it, so no break holds it. */
  readonly isReleased?: boolean;
}

/** Returns undefined if there is no such backup. Throws OrdinalError `ORD_BACKUP_DAMAGED`. */
export async function readDescription(
  place: BackupPlace,
  name: string,
): Promise<Description | undefined> {
  const sumsFile = await place.read(name, SUMS_FILE);
  if (!sumsFile) return undefined;
  const sums = parseSums(sumsFile.toString(), name);
  const text = await place.read(name, INFO_FILE);
  if (!text || sha256(text) !== sums.get(INFO_FILE)) throw damaged(name, INFO_FILE);
  const info = parseInfo(text);
  if (!info) throw damaged(name, INFO_FILE, 'is not a valid description');
  return { info, sums };
}

export async function describeBackups(
  place: BackupPlace,
  names: readonly string[],
): Promise<DescribedBackup[]> {
  const described: DescribedBackup[] = [];
  for (let at = 0; at < names.length; at += DESCRIBED_AT_ONCE) {
    const some = names.slice(at, at + DESCRIBED_AT_ONCE);
    described.push(...(await Promise.all(some.map((name) => describeBackup(place, name)))));
  }
  return described;
}

async function describeBackup(place: BackupPlace, name: string): Promise<DescribedBackup> {
  const release = await place.read(name, RELEASE_FILE).catch(unlessDamaged);
  const known = { name, ...(release && { isReleased: true }) };
  return await Promise.all([readDescription(place, name), readVerifications(place, name)]).then(
    ([description, verifications]) => ({ ...known, info: description?.info, verifications }),
    (error: unknown) => ({ ...known, info: unlessDamaged(error), isArchived: isArchived(error) }),
  );
}

export const isPartial = ({ leftOut = [] }: BackupInfo) => leftOut.length > 0;

/** The last verification that failed, of this set if one is named. */
export const failureOf = ({ verifications = [] }: DescribedBackup, scope?: string) =>
  verifications.findLast((one) => one.failure !== undefined && (scope ?? one.scope) === one.scope);

/** It has passed for this scope, or as a whole. A cluster is verified one namespace at a time. */
export const isVerified = ({ name, verifications = [] }: DescribedBackup, scope: string) =>
  verifications.some(
    (one) => !one.failure && (scope === 'all' || [scope, scopeOf(name)].includes(one.scope)),
  );

/** A backup to rely on, as far as its description shows. */
export const isGood = (backup: DescribedBackup) =>
  !!backup.info && !isPartial(backup.info) && !backup.info.previous && !failureOf(backup);

function parseInfo(text: Buffer): BackupInfo | undefined {
  try {
    const { value } = parseYaml(text);
    if (!isJsonObject(value) || typeof value['format'] !== 'number') return undefined;
    const fields = [
      'leftOut',
      'notes',
      'claimsWithoutData',
      'divided',
      'recipients',
      'restoredFrom',
      'covers',
    ];
    const lists = fields.map((field) => value[field]);
    const isValid = lists.every((list) => list === undefined || Array.isArray(list));
    return isValid && hasValidHistory(value) ? (value as unknown as BackupInfo) : undefined;
  } catch {
    return undefined;
  }
}
