// Matches the `accept` entries of the options file with findings.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { Acceptance, Finding } from './finding.ts';

/** Followed by the name of a rule. The value of the annotation is the reason. */
export const ACCEPT_ANNOTATION = 'lint.ordinal.dev/accept-';

export type Target = Pick<Acceptance, 'object' | 'namespace'>;

const SHORT_KINDS: Readonly<Record<string, string>> = {
  PersistentVolumeClaim: 'pvc',
  PersistentVolume: 'pv',
  PodDisruptionBudget: 'pdb',
  StatefulSet: 'sts',
  OrdinalSet: 'oset',
  Deployment: 'deploy',
  Service: 'svc',
};

/** Entries that accept nothing, although their rule has an open finding: their object is wrong. */
export function misdirected(accepted: readonly Acceptance[], findings: readonly Finding[]) {
  return accepted.filter((entry) => {
    const ofRule = findings.filter(({ rule }) => rule === entry.rule);
    const isOpen = ofRule.some((finding) => finding.accepted === undefined);
    return isOpen && !ofRule.some(({ object }) => isAbout(entry, object));
  });
}

export function isAbout({ object: named, namespace }: Target, object: KubernetesObject): boolean {
  if (namespace !== undefined && namespace !== namespaceOf(object)) return false;
  const kinds = [object.kind.toLowerCase(), SHORT_KINDS[object.kind]];
  const [kind = '', name] = named?.split('/') ?? [];
  return named === undefined || (name === nameOf(object) && kinds.includes(kind.toLowerCase()));
}
