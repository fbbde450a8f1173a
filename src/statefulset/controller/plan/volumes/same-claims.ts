// Two sets can give their claims the same names: template `a` of the set `b-c` and template `a-b`
// of the set `c`. Both would write to one volume, so only the older one may have them (OS-409).
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';

/** A set and template that would produce the same PVC names, if they exist. */
export interface Rival {
  readonly set: string;
  readonly template: string;
  /** This set's template with the colliding names. */
  readonly ofOurs: string;
}

export function rivalsOf(set: AnySet): Rival[] {
  return (set.spec?.volumeClaimTemplates ?? []).map(nameOf).flatMap((ofOurs) => {
    const parts = `${ofOurs}-${nameOf(set)}`.split('-');
    return parts.slice(1).flatMap((_, at) => {
      const template = parts.slice(0, at + 1).join('-');
      const rival = { set: parts.slice(at + 1).join('-'), template, ofOurs };
      return rival.set === nameOf(set) || template === '' || rival.set === '' ? [] : [rival];
    });
  });
}

/** Returns the error if `other` is that rival and is the older set. */
export function sharedClaims(set: AnySet, rival: Rival, other: AnySet): string | undefined {
  const templates = other.spec?.volumeClaimTemplates ?? [];
  if (!templates.some((template) => nameOf(template) === rival.template)) return undefined;
  const age = ({ metadata }: AnySet) => `${metadata.creationTimestamp ?? ''} ${metadata.uid ?? ''}`;
  if (age(other) > age(set)) return undefined;
  const whose = `the ${other.kind} ${rival.set} has PVCs with the same names`;
  const example = `${rival.ofOurs}-${nameOf(set)}-0`;
  return `spec.volumeClaimTemplates: ${whose} (${example}): rename the template ${rival.ofOurs}`;
}
