// The results of `restore --verify`, which are stored with the backup that they are about.
import { unlessDamaged, VERIFICATION_FILE } from './backup-format.ts';
import type { BackupPlace } from './backup-place.ts';

export interface Verification {
  /** `shop.web`: the set that was started. A backup may contain several. */
  readonly scope: string;
  readonly time: string;
  /** Absent if it passed. */
  readonly failure?: string;
}

export async function readVerifications(
  place: BackupPlace,
  backup: string,
): Promise<Verification[]> {
  const content = await place.read(backup, VERIFICATION_FILE).catch(unlessDamaged);
  try {
    const all = JSON.parse(content?.toString() ?? '[]') as Verification[];
    return all.filter(({ scope, time }) => typeof scope === 'string' && typeof time === 'string');
  } catch {
    return [];
  }
}

/** Replaces the earlier result for the same set. */
export async function storeVerification(
  place: BackupPlace,
  backup: string,
  result: Verification,
): Promise<void> {
  const others = (await readVerifications(place, backup)).filter(
    ({ scope }) => scope !== result.scope,
  );
  const content = Buffer.from(`${JSON.stringify([...others, result], null, 2)}\n`);
  await place.amend(backup, VERIFICATION_FILE, content);
}
