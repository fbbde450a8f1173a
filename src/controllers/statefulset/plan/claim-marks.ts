// Annotations that an OrdinalSet puts on its PVCs (OS-411, OS-412).
import type { PersistentVolumeClaim } from '../../../api/generated/types.ts';
import { canonicalJson } from '../../../api/meta/canonical-json.ts';
import { fnv32 } from '../../../api/meta/fnv.ts';

/**
 * Argo CD takes PVCs without an owner for children of a StatefulSet, and of no other kind. Others
 * that have the label of an application are pruned by a sync, and deleted with the application.
 */
const SYNC_OPTIONS = 'argocd.argoproj.io/sync-options';
const COMPARE_OPTIONS = 'argocd.argoproj.io/compare-options';

/** Tells the claim template that a PVC was created from. */
export const BUILT_FROM = 'apps.ordinal.dev/claim-template';

type Claim = Pick<PersistentVolumeClaim, 'metadata' | 'spec'>;

/** Also true when the user has decided otherwise. */
export function isProtectedFromPruning({ metadata }: Claim): boolean {
  return metadata.annotations?.[SYNC_OPTIONS]?.includes('Prune=') === true;
}

/** The annotations of the claim, with those that keep Argo CD from deleting it. */
export function pruningProtection(claim: Claim): Record<string, string> {
  const { annotations = {} } = claim.metadata;
  if (isProtectedFromPruning(claim)) return annotations;
  const own = annotations[SYNC_OPTIONS] ?? '';
  const options = [own, 'Prune=false', own.includes('Delete=') ? '' : 'Delete=false'];
  return {
    [COMPARE_OPTIONS]: 'IgnoreExtraneous',
    ...annotations,
    [SYNC_OPTIONS]: options.filter((option) => option !== '').join(),
  };
}

/** Of what cannot be changed in a PVC that is not bound. */
export function templateMark({ spec }: Claim): string {
  return fnv32(canonicalJson(spec ?? {})).toString(16);
}
