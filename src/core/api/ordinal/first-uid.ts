// The identity of a set that `ordinal expand` has recreated. After a move, the other cluster refers
// to the set by the UID that it had then.
import { uidOf, type KubernetesObject } from '../meta/object.ts';

/**
 * On a recreated set: its own UID, and the one that it had first. Manifests and backups copy
 * annotations, so this one counts only on the set whose UID it begins with.
 */
export const FIRST_UID_ANNOTATION = 'ordinal.dev/first-uid';

export function firstUidOf(set: Pick<KubernetesObject, 'metadata'>): string {
  const [own, first] = set.metadata.annotations?.[FIRST_UID_ANNOTATION]?.split(' ') ?? [];
  return first && own === uidOf(set) ? first : uidOf(set);
}

/** The value of the annotation for the set that takes the place of `old`. */
export const firstUidMark = (recreated: KubernetesObject, old: KubernetesObject) =>
  `${uidOf(recreated)} ${firstUidOf(old)}`;
