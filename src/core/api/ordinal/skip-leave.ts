// Lets the user skip a `hooks.leave` that cannot succeed (OS-336).
import type { AnySet } from './any-set.ts';
import { isBeyondReplicas } from './members.ts';
import { formatOrdinals, parseOrdinals, rangeContaining } from './ordinal-ranges.ts';

/**
 * An annotation that the user puts on a set. The value `3-4@7` removes members 3 and 4 without the
 * `leave` hook, but only at generation 7.
 */
const SKIP_LEAVE = 'apps.ordinal.dev/skip-leave';

/**
 * Formats the skip-leave annotation. It includes the generation, so that a forgotten annotation
 * does not affect a later scale-down.
 */
export const skipLeaveAnnotation = ({ metadata }: AnySet, ordinals: readonly number[]) =>
  `${SKIP_LEAVE}=${formatOrdinals(ordinals)}@${metadata.generation}`;

export function skipsLeave(set: AnySet, ordinal: number): boolean {
  const [ordinals, generation] = set.metadata.annotations?.[SKIP_LEAVE]?.split('@') ?? [];
  if (Number(generation) !== set.metadata.generation) return false;
  return (
    rangeContaining(parseOrdinals(ordinals), ordinal) !== undefined &&
    isBeyondReplicas(set, ordinal)
  );
}
