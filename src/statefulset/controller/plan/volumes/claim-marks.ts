// Annotations that an OrdinalSet puts on its PVCs (OS-411, OS-412).
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { canonicalJson } from '../../../../core/api/meta/canonical-json.ts';
import { fnv32 } from '../../../../core/api/meta/fnv.ts';

/**
 * Argo CD takes PVCs without an owner for children of a StatefulSet, and of no other kind. Others
 * that have the label of an application are pruned by a sync, and deleted with the application.
 */
const SYNC_OPTIONS = 'argocd.argoproj.io/sync-options';
const COMPARE_OPTIONS = 'argocd.argoproj.io/compare-options';

/** Identifies the claim template that a PVC was created from. */
export const BUILT_FROM = 'apps.ordinal.dev/claim-template';

type Claim = Pick<PersistentVolumeClaim, 'metadata' | 'spec'>;

/** Also true if the user has set any `Prune=` option. */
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

/** Where the first data of a PVC comes from. The API server fills one field from the other. */
export function sourcesOf({ spec }: Claim) {
  const { kind, name } = spec?.dataSourceRef ?? spec?.dataSource ?? {};
  return { kind, name, selector: spec?.selector };
}

export function templateMark(template: Claim): string {
  return `${hashOf(template.spec ?? {})}-${hashOf(sourcesOf(template))}`;
}

/**
 * The mark of a PVC, unless it came with a copy of the manifest: a restore keeps the annotations,
 * and gives the PVC a snapshot as its source.
 */
export function ownTemplateMark(claim: Claim): string | undefined {
  const mark = claim.metadata.annotations?.[BUILT_FROM];
  return mark?.endsWith(`-${hashOf(sourcesOf(claim))}`) ? mark : undefined;
}
