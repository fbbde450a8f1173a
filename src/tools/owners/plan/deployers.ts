// What Helm, Flux and Argo CD do to an object that they no longer want, according to its labels and
// annotations (its marks).
import { hookEventsOf } from '../../../core/api/helm-hooks.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';

export type DeletionOutcome =
  | { readonly is: 'kept' }
  /**
   * `condition` is set if the deletion needs a confirmation or is uncertain. It is a clause that
   * can follow "deletes it".
   */
  | { readonly is: 'deleted'; readonly condition?: string | undefined };

export const KEPT: DeletionOutcome = { is: 'kept' };
export const DELETED: DeletionOutcome = { is: 'deleted' };

const HELM_POLICY = 'helm.sh/resource-policy';
export const HELM_KEEP = { [HELM_POLICY]: 'keep' };

/**
 * Whether `helm upgrade` keeps the object. It requires exactly `keep` in the annotation, whereas
 * `helm uninstall` ignores case and spaces.
 */
export const helmKeepsOnUpgrade = ({ metadata }: KubernetesObject) =>
  metadata.annotations?.[HELM_POLICY] === 'keep';

export const helmKeepsOnUninstall = ({ metadata }: KubernetesObject) =>
  metadata.annotations?.[HELM_POLICY]?.trim().toLowerCase() === 'keep';

/**
 * The kinds of Flux that apply objects: their API group, and the prefix of the labels that name
 * the owner. A ResourceSet belongs to the Flux Operator.
 */
export const FLUX_KINDS = {
  Kustomization: { group: 'kustomize.toolkit.fluxcd.io', labels: 'kustomize.toolkit.fluxcd.io' },
  HelmRelease: { group: 'helm.toolkit.fluxcd.io', labels: 'helm.toolkit.fluxcd.io' },
  ResourceSet: { group: 'fluxcd.controlplane.io', labels: 'resourceset.fluxcd.controlplane.io' },
} as const;

type Declaration = Pick<KubernetesObject, 'kind'>;

/** A ResourceSet has the same marks as a Kustomization, in its own group. */
export const fluxAnnotationGroupOf = (declaration?: Declaration) =>
  FLUX_KINDS[declaration?.kind === 'ResourceSet' ? 'ResourceSet' : 'Kustomization'].group;

/** Flux takes a label as well as an annotation, and ignores the case of its value. */
export function hasFluxMark({ metadata }: KubernetesObject, key: string, value: string): boolean {
  return [metadata.labels, metadata.annotations].some(
    (marks) => String(marks?.[key]).toLowerCase() === value,
  );
}

export const isIgnoredByFlux = (object: KubernetesObject, group: string) =>
  hasFluxMark(object, `${group}/reconcile`, 'disabled') ||
  hasFluxMark(object, `${group}/ssa`, 'ignore');

/**
 * Whether Flux keeps or deletes the object. The same marks apply when the object is pruned and when
 * its Kustomization is deleted.
 */
export function fluxFate(object: KubernetesObject, declaration?: Declaration): DeletionOutcome {
  const group = fluxAnnotationGroupOf(declaration);
  if (hasFluxMark(object, `${group}/prune`, 'disabled')) return KEPT;
  // The deletion is conditional: Flux reads the live object's annotations, and never applies a
  // manifest that is marked as ignored, so the live object may lack that mark.
  const condition = 'if Flux created it, and the mark to ignore it was not also set in the cluster';
  return isIgnoredByFlux(object, group) ? { is: 'deleted', condition } : DELETED;
}

export const SYNC_OPTIONS = 'argocd.argoproj.io/sync-options';

/** The items of an annotation that is a list with commas. */
export function annotationItemsOf({ metadata }: KubernetesObject, annotation: string): string[] {
  const text: unknown = metadata.annotations?.[annotation];
  return typeof text === 'string' ? text.split(',').map((part) => part.trim()) : [];
}

export function syncOptionsOf(application: KubernetesObject | undefined): string[] {
  const { spec } = (application ?? {}) as { spec?: { syncPolicy?: { syncOptions?: unknown } } };
  const options = spec?.syncPolicy?.syncOptions;
  return Array.isArray(options) ? options.filter((option) => typeof option === 'string') : [];
}

/** An object's own option takes precedence over that of its Application. */
function optionOf(name: string, object: KubernetesObject, application?: KubernetesObject) {
  const options = [...annotationItemsOf(object, SYNC_OPTIONS), ...syncOptionsOf(application)];
  return options.find((option) => option.startsWith(`${name}=`))?.slice(name.length + 1);
}

/** Argo CD cannot tell an installation from an upgrade, so it runs the hooks of both each time. */
const PHASES_OF_HELM: Readonly<Record<string, string>> = {
  'pre-install': 'PreSync',
  'pre-upgrade': 'PreSync',
  'post-install': 'PostSync',
  'post-upgrade': 'PostSync',
};

/** The phases of a sync in which Argo CD runs the object as a hook. */
export function argoPhasesOf(object: KubernetesObject): string[] {
  const own = annotationItemsOf(object, 'argocd.argoproj.io/hook');
  const ofHelm = hookEventsOf(object).filter((event) => event !== 'crd-install');
  return own.length > 0 ? own : ofHelm.map((event) => PHASES_OF_HELM[event] ?? 'Skip');
}

export const isArgoHook = (object: KubernetesObject) => argoPhasesOf(object).length > 0;

const CONFIRMED: DeletionOutcome = { is: 'deleted', condition: 'once somebody confirms that' };

/**
 * Whether Argo CD keeps or deletes the object in a sync with pruning. Neither Helm's `keep`
 * annotation nor `Delete=false` prevents pruning.
 */
export function argoFateOnPrune(
  object: KubernetesObject,
  application?: KubernetesObject,
): DeletionOutcome {
  const option = optionOf('Prune', object, application);
  if (option === 'false' || isArgoHook(object)) return KEPT;
  return option === 'confirm' ? CONFIRMED : DELETED;
}

/**
 * Whether Argo CD keeps or deletes the object when its Application is deleted with the resources
 * finalizer. `Prune=false` does not prevent that deletion.
 */
export function argoFateOnDeletion(
  object: KubernetesObject,
  application?: KubernetesObject,
): DeletionOutcome {
  const option = optionOf('Delete', object, application);
  const isKept =
    option === 'false' ||
    object.kind === 'CustomResourceDefinition' ||
    annotationItemsOf(object, HELM_POLICY).includes('keep');
  if (isKept) return KEPT;
  return option === 'confirm' ? CONFIRMED : DELETED;
}
