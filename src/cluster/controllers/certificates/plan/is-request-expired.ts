// Decides when a CertificateSigningRequest can be deleted.
import type { CertificateSigningRequest } from '../../../../core/api/generated/types.ts';

const HOUR_MS = 3_600_000;
const DONE_MS = HOUR_MS;
const WAITING_MS = 24 * HOUR_MS;

/**
 * True an hour after a request was issued, denied or failed, after a day in any other state, or
 * when its certificate has expired (`expiresMs`).
 */
export function isRequestExpired(
  { metadata, status }: CertificateSigningRequest,
  { nowMs, expiresMs }: { nowMs: number; expiresMs: number | undefined },
): boolean {
  const conditions = status?.conditions ?? [];
  const olderThan = (time: string | undefined, ageMs: number) =>
    time !== undefined && nowMs - Date.parse(time) > ageMs;
  if (conditions.length === 0 && olderThan(metadata.creationTimestamp, WAITING_MS)) return true;
  const isIssued = (status?.certificate ?? '') !== '';
  return conditions.some(({ type, lastUpdateTime }) => {
    if (type === 'Denied' || type === 'Failed') return olderThan(lastUpdateTime, DONE_MS);
    if (type !== 'Approved') return false;
    if (expiresMs !== undefined && nowMs > expiresMs) return true;
    return olderThan(lastUpdateTime, isIssued ? DONE_MS : WAITING_MS);
  });
}
