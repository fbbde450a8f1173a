// Annotations that an OrdinalSet puts on its PVCs (OS-411, OS-412).
import type { PersistentVolumeClaim } from '../generated/types.ts';
import { canonicalJson } from '../meta/canonical-json.ts';
import { fnv32 } from '../meta/fnv.ts';

/**
 * Annotations that keep Argo CD from deleting a PVC. Argo CD recognizes ownerless PVCs as the
 * children of a StatefulSet, but not of any other kind. It prunes all other PVCs that have an
 * application's label during a sync, and deletes them with the application.
 */
const SYNC_OPTIONS = 'argocd.argoproj.io/sync-options';
const COMPARE_OPTIONS = 'argocd.argoproj.io/compare-options';

/** Identifies the claim template that a PVC was created from. */
export const CLAIM_TEMPLATE_ANNOTATION = 'apps.ordinal.dev/claim-template';

type Claim = Pick<PersistentVolumeClaim, 'metadata' | 'spec'>;

/** True if Argo CD will not prune the PVC. Any `Prune=` option that the user has set counts too. */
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

const hashOf = (value: unknown) => fnv32(canonicalJson(value)).toString(16);

/**
 * The data source of a PVC, from `dataSourceRef` or `dataSource`. The API server fills each of them
 * from the other.
 */
export function dataSourceOf({ spec }: Claim) {
  const { kind, name } = spec?.dataSourceRef ?? spec?.dataSource ?? {};
  return { kind, name, selector: spec?.selector };
}

export function claimTemplateHash(template: Claim): string {
  return `${hashOf(template.spec ?? {})}-${hashOf(dataSourceOf(template))}`;
}

/**
 * The PVC's template annotation, or undefined if it was only copied from another PVC. A restore
 * copies the annotations but sets a snapshot as the data source, so the hash no longer matches.
 */
export function recordedTemplateHashOf(claim: Claim): string | undefined {
  const mark = claim.metadata.annotations?.[CLAIM_TEMPLATE_ANNOTATION];
  return mark?.endsWith(`-${hashOf(dataSourceOf(claim))}`) ? mark : undefined;
}
