// What Flux's controllers do to objects, by the marks on them and the settings that declare them.
import { namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import {
  hasFluxMark,
  isIgnoredByFlux,
  fluxAnnotationGroupOf,
} from '../../../owners/plan/deployers.ts';
import { fieldOf } from './fields.ts';
import { APPLY, SKIP, type UpdateMethod } from './sync.ts';

export const FLUX = 'Flux';

/**
 * Whether an annotation or label tells Flux never to update the live object, whatever else changes
 * in this manifest.
 */
export function isNeverUpdated(manifest: KubernetesObject, declaration?: KubernetesObject) {
  const group = fluxAnnotationGroupOf(declaration);
  return isIgnoredByFlux(manifest, group) || hasFluxMark(manifest, `${group}/ssa`, 'ifnotpresent');
}

export const isSuspended = (declaration: KubernetesObject | undefined) =>
  fieldOf(declaration, 'spec.suspend') === true;

export const fluxPrunes = (declaration: KubernetesObject | undefined) =>
  declaration?.kind === 'ResourceSet' || fieldOf(declaration, 'spec.prune') === true;

/** Whether its objects are deleted with a Kustomization, a ResourceSet or a HelmRelease. */
export function deletesInventory(declaration: KubernetesObject): boolean {
  if (declaration.kind === 'ResourceSet')
    return !isIgnoredByFlux(declaration, fluxAnnotationGroupOf(declaration));
  if (isSuspended(declaration)) return false;
  if (declaration.kind === 'HelmRelease') return true;
  const policy = fieldOf(declaration, 'spec.deletionPolicy') ?? 'MirrorPrune';
  return policy === 'MirrorPrune' ? fluxPrunes(declaration) : policy !== 'Orphan';
}

export function fluxUpdateMethod(
  wanted: KubernetesObject,
  stored: KubernetesObject,
  declaration?: KubernetesObject,
): UpdateMethod {
  const group = fluxAnnotationGroupOf(declaration);
  if (isNeverUpdated(wanted, declaration) || isIgnoredByFlux(stored, group)) return SKIP;
  if ([wanted, stored].some((object) => hasFluxMark(object, `${group}/force`, 'enabled'))) {
    return { is: 'force', by: FLUX, setting: `the mark ${group}/force` };
  }
  return fieldOf(declaration, 'spec.force') === true
    ? { is: 'force', by: FLUX, setting: "the Kustomization's spec.force" }
    : APPLY;
}

export interface ReleaseTarget {
  readonly declaration: KubernetesObject;
  readonly release: string;
  readonly namespace: string;
  readonly chartName?: string | undefined;
}

export interface TargetChange {
  readonly what: 'release name' | 'target namespace' | 'storage namespace' | 'chart name';
  readonly from: string;
  readonly to: string;
}

/**
 * Returns the change, such as a new release name, that makes the helm-controller uninstall the
 * release before it installs the new one.
 */
export function targetChangeOf(old: ReleaseTarget, next: ReleaseTarget): TargetChange | undefined {
  const storageOf = ({ declaration }: ReleaseTarget) => {
    const given = fieldOf(declaration, 'spec.storageNamespace');
    return typeof given === 'string' && given !== '' ? given : namespaceOf(declaration);
  };
  const strategy = fieldOf(next.declaration, 'spec.upgrade.chartNameChangeStrategy');
  const targets: [TargetChange['what'], string | undefined, string | undefined][] = [
    ['storage namespace', storageOf(old), storageOf(next)],
    ['target namespace', old.namespace, next.namespace],
    ['release name', old.release, next.release],
    ['chart name', old.chartName, strategy === 'InPlaceUpdate' ? undefined : next.chartName],
  ];
  return targets.flatMap(([what, from, to]) =>
    from && to && from !== to ? { what, from, to } : [],
  )[0];
}

/** Whether the helm-controller uninstalls the release when an upgrade fails. */
export function remediatesByUninstalling(release: KubernetesObject | undefined): boolean {
  const field = (name: string) => fieldOf(release, `spec.upgrade.remediation.${name}`);
  return (
    field('strategy') === 'uninstall' &&
    fieldOf(release, 'spec.upgrade.strategy.name') !== 'RetryOnFailure' &&
    ((field('retries') ?? 0) !== 0 || field('remediateLastFailure') === true)
  );
}
