// With `volumeGrowth`, a new PVC starts at the size to which the other members' PVCs have grown
// (OS-415), because a new member copies their data faster than its volume could be expanded.
import {
  isSmallerSize,
  withRequestedSize,
  requestedSizeOf,
} from '../../../../core/api/core/volume/claim-size.ts';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { claimName, ordinalsWithOffline } from '../../../../core/api/ordinal/members.ts';
import { memberClaims } from '../../../../core/api/ordinal/overrides.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { memoized } from '../../../../core/base/pure/memoize.ts';
import type { Snapshot } from '../snapshot.ts';

/**
 * The largest size to which a PVC has grown, by claim template name. A size that an override
 * requests does not count as growth.
 */
const grownSizes = memoized(({ set, pods, claim }: Snapshot) => {
  const { count, ordinalAt } = ordinalsWithOffline(set);
  const ordinals = new Set([
    ...Array.from({ length: count }, (_, index) => ordinalAt(index)),
    ...pods.map(ordinalOf),
  ]);
  const sizes = new Map<string, string | undefined>();
  for (const ordinal of ordinals) {
    for (const template of memberClaims(set, ordinal)) {
      const name = nameOf(template);
      const size = requestedSizeOf(claim(claimName(name, set, ordinal)) ?? {});
      if (isSmallerSize(requestedSizeOf(template), size) && !isSmallerSize(size, sizes.get(name)))
        sizes.set(name, size);
    }
  }
  return sizes;
});

export function withGrownSize(
  snapshot: Snapshot,
  wanted: PersistentVolumeClaim,
  ordinal: number,
): PersistentVolumeClaim {
  const { set } = snapshot;
  if (!set.spec?.volumeGrowth) return wanted;
  const limit = String(set.spec.volumeGrowth.limit);
  const [, grown] =
    [...grownSizes(snapshot)].find(([name]) => claimName(name, set, ordinal) === nameOf(wanted)) ??
    [];
  const size = isSmallerSize(limit, grown) ? limit : grown;
  return isSmallerSize(requestedSizeOf(wanted), size) ? withRequestedSize(wanted, size) : wanted;
}
