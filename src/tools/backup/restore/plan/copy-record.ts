// The record on a PVC of a copy that names its original. Backups store it with the PVC, so a
// restore can tell that their data is that of a copy.
import { isJsonObject, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { ClusterIdentity } from '../../format/plan/cluster-identity.ts';

export const ORIGINALS_ANNOTATION = 'ordinal.dev/originals';

/** Copies that refresh each other in a circle must not let the annotation grow without end. */
const ORIGINALS_MAX = 8;

/** A PVC from which data was copied. */
export interface Original {
  readonly cluster: ClusterIdentity;
  readonly namespace: string;
  readonly name: string;
  /** It is in the cluster of the copy. That stays true if both are recovered in a new cluster. */
  readonly isInSameCluster: boolean;
}

const isOriginal = (value: unknown) =>
  isJsonObject(value) &&
  isJsonObject(value['cluster']) &&
  typeof value['namespace'] === 'string' &&
  typeof value['name'] === 'string';

/** The original of the PVC, followed by the originals of that. Empty unless it is a copy. */
export function originalsOf(claim: Pick<KubernetesObject, 'metadata'> | undefined): Original[] {
  try {
    const all: unknown = JSON.parse(claim?.metadata.annotations?.[ORIGINALS_ANNOTATION] ?? '[]');
    return Array.isArray(all) ? (all.filter(isOriginal) as Original[]) : [];
  } catch {
    return [];
  }
}

/** The value of the annotation. Null removes it in a patch. */
export const originalsText = (originals: readonly Original[]) =>
  originals.length === 0 ? null : JSON.stringify(originals.slice(0, ORIGINALS_MAX));

export function withOriginals<T extends KubernetesObject>(
  claim: T,
  originals: readonly Original[],
): T {
  const { [ORIGINALS_ANNOTATION]: present = null, ...others } = claim.metadata.annotations ?? {};
  const text = originalsText(originals);
  if (text === present) return claim;
  const annotations = { ...others, ...(text && { [ORIGINALS_ANNOTATION]: text }) };
  return { ...claim, metadata: { ...claim.metadata, annotations } };
}
