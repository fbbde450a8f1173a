// Reads `persistentVolumeClaimRetentionPolicy`.
import type { AnySet } from './any-set.ts';

interface Policy {
  whenScaled: 'Retain' | 'Delete';
  whenDeleted: 'Retain' | 'Delete';
}

/** SS-270, SS-271: a missing policy or an unknown value is Retain / Retain. */
export function retentionPolicy(set: AnySet): Policy {
  const policy = set.spec?.persistentVolumeClaimRetentionPolicy;
  const { whenScaled = 'Retain', whenDeleted = 'Retain' } = policy ?? {};
  const known = (value: string) => value === 'Retain' || value === 'Delete';
  if (!known(whenScaled) || !known(whenDeleted)) {
    return { whenScaled: 'Retain', whenDeleted: 'Retain' };
  }
  return { whenScaled, whenDeleted } as Policy;
}
