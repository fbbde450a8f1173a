// Reads the two files that describe a backup. Neither is ever encrypted.
import { isJsonObject } from '../api/meta/object.ts';
import { parseYaml } from '../api/meta/parse-yaml.ts';
import { damaged, INFO_FILE, parseSums, SUMS_FILE, unlessDamaged } from './backup-format.ts';
import { sha256, type BackupInfo, type Sums } from './backup-format.ts';
import type { BackupPlace } from './backup-place.ts';

export interface Description {
  readonly info: BackupInfo;
  readonly sums: Sums;
}

export interface DescribedBackup {
  readonly name: string;
  /** Undefined if the description of the backup is damaged. */
  readonly info: BackupInfo | undefined;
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
  for (const name of names) {
    described.push({ name, info: (await readDescription(place, name).catch(unlessDamaged))?.info });
  }
  return described;
}

export const isPartial = ({ leftOut = [] }: BackupInfo) => leftOut.length > 0;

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
    ];
    const lists = fields.map((field) => value[field]);
    const isValid = lists.every((list) => list === undefined || Array.isArray(list));
    return isValid ? (value as unknown as BackupInfo) : undefined;
  } catch {
    return undefined;
  }
}
