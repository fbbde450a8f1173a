// The annotation in which a schedule records when it has last stored each PVC. A Job's result alone
// cannot tell, because the backup of a cluster goes on when one application fails.
import { isJsonObject, type KubernetesObject } from '../../../core/api/meta/object.ts';

export const STORED_CLAIMS = 'ordinal.dev/stored-claims';
/**
 * Shortens the UID of a PVC to its key in the annotation, which then has room for about 9,000 PVCs.
 */
export const shortClaimKey = (uid: string) => uid.slice(0, 13);
/** A PVC is dropped from the annotation if no run has stored it for this long. */
const KEPT_SECONDS = 60 * 24 * 3600;

/** The start of the last backup that has each PVC, in seconds. */
export function storedClaimsOf({ metadata }: KubernetesObject): Map<string, number> {
  try {
    const value: unknown = JSON.parse(metadata.annotations?.[STORED_CLAIMS] ?? '{}');
    const entries = isJsonObject(value) ? Object.entries(value) : [];
    return new Map(
      entries.filter((entry): entry is [string, number] => typeof entry[1] === 'number'),
    );
  } catch {
    return new Map();
  }
}

export function withStoredClaims(
  cronJob: KubernetesObject,
  { uids, seconds }: { readonly uids: readonly string[]; readonly seconds: number },
): string {
  const earlier = [...storedClaimsOf(cronJob)].filter(([, time]) => time > seconds - KEPT_SECONDS);
  const own = uids.map((uid) => [shortClaimKey(uid), seconds] as const);
  return JSON.stringify(Object.fromEntries([...earlier, ...own]));
}
