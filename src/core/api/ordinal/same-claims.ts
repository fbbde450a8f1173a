// Detects PVC name collisions, such as between template `a` of the set `b-c` and template `a-b` of
// the set `c`. Both sets would write to the same volume, so only the older set may use the names
// (OS-409).
import { nameOf } from '../meta/object.ts';
import type { AnySet } from './any-set.ts';

/** A set and template that would produce the same PVC names, if they exist. */
export interface NameCollision {
  readonly set: string;
  readonly template: string;
  /** This set's template with the colliding names. */
  readonly ofOurs: string;
}

export function nameCollisionsOf(set: AnySet): NameCollision[] {
  return (set.spec?.volumeClaimTemplates ?? []).map(nameOf).flatMap((ofOurs) => {
    const parts = `${ofOurs}-${nameOf(set)}`.split('-');
    return parts.slice(1).flatMap((_, at) => {
      const template = parts.slice(0, at + 1).join('-');
      const collision = { set: parts.slice(at + 1).join('-'), template, ofOurs };
      return collision.set === nameOf(set) || template === '' || collision.set === ''
        ? []
        : [collision];
    });
  });
}

/** Returns the error if `other` is the colliding set and is older. */
export function claimCollisionMessage(
  set: AnySet,
  collision: NameCollision,
  other: AnySet,
): string | undefined {
  const templates = other.spec?.volumeClaimTemplates ?? [];
  if (!templates.some((template) => nameOf(template) === collision.template)) return undefined;
  const age = ({ metadata }: AnySet) => `${metadata.creationTimestamp ?? ''} ${metadata.uid ?? ''}`;
  if (age(other) > age(set)) return undefined;
  const whose = `the ${other.kind} ${collision.set} has PVCs with the same names`;
  const example = `${collision.ofOurs}-${nameOf(set)}-0`;
  return `spec.volumeClaimTemplates: ${whose} (${example}): rename the template ${collision.ofOurs}`;
}
