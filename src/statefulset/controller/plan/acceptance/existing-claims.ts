// Relates PVCs to sets by their names alone, so that the PVCs of earlier and of prepared claim
// templates are found too (OS-113).
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import { parsePodName } from '../../../../core/api/ordinal/pod-identity.ts';
import { memoized } from '../../../../core/base/pure/memoize.ts';
import type { Snapshot } from '../snapshot.ts';

/** Each way to read the name of a PVC as `TEMPLATE-SET-ORDINAL` (SS-201, SS-219). */
export function originsOfClaim(claim: PersistentVolumeClaim): { template: string; set: string }[] {
  const parts = parsePodName(nameOf(claim)).parent.split('-');
  return parts.slice(1).map((_, at) => ({
    template: parts.slice(0, at + 1).join('-'),
    set: parts.slice(at + 1).join('-'),
  }));
}

const parsedNameOf = memoized((claim: PersistentVolumeClaim) => parsePodName(nameOf(claim)));

/** The value of `status.claimTemplatesWithPVCs`. */
export function templatesWithClaims({ set, namedClaims = [] }: Snapshot): string[] {
  const prefixes = new Set(namedClaims.map((claim) => parsedNameOf(claim).parent));
  const existing = [...prefixes].map((prefix) => prefix.slice(0, -`-${nameOf(set)}`.length));
  const coming = desiredOrdinals(set).count > 0 ? (set.spec?.volumeClaimTemplates ?? []) : [];
  return [...new Set([...existing, ...coming.map(nameOf)])].toSorted();
}
